#include "node/report/properties.h"

#include <string.h>

#include "base/secret.h"
#include "base/text.h"
#include "groupmgr/properties.h"
#include "resources/schema/types.h"

#define PROGRAM_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./+-"

/* These hold names, paths and addresses. patterns.c masks the logins and paths of their URLs. */
static const char harmless[] =
    /* Definition files. */
    "agent copies needs needs-here possible preferred starts-after state subnet type fence.1 "
    "fence.2 fence.3 fence.4 fence.5 fence.6 fence.7 fence.8 fence.9 "
    /* The built-in types. The daemon has masked the values of Secrets. */
    "Address CannotOnlineOn CheckHttp CheckTcp ContainerName ControlActions CurrentDirectory "
    "Device Directory DiskFencing Domain EnvironmentFiles FailPromoteOn Group Image Interface "
    "Limits MigrationDataUri MigrationUri Network Of Ports ReadyHttp ReadyTcp RecordFile Secrets "
    "ServiceName Socket StatePath SubnetMask Uri User Volumes "
    "BinDirectory DataDirectory Replication WalDirectory "
    /* Common OCF agents. */
    "binary cidr_netmask config configfile datadir drbd_resource fstype nic pgdata vgname ";

/* A container's Command is not here: its first word may be an argument of the entry point. */
static const char commands[] =
    "CheckCommand CommandLine ControlCommand ReadyCommand ScriptFilepath StopCommand ";

static bool is_listed(const char *list, const char *name)
{
    for (size_t len; *list != '\0'; list += len + 1) {
        len = strcspn(list, " ");
        if (strlen(name) == len && strncasecmp(list, name, len) == 0)
            return true;
    }
    return false;
}

/* A definition writes numbers as text, such as "30s" or "high". */
static bool is_numeric_property(const char *name)
{
    for (unsigned i = 0; i < type_count(); i++) {
        const struct type_property *p = type_find_property(type_at(i), name);

        if (p != NULL && p->kind == TYPE_DWORD)
            return true;
    }
    for (unsigned i = 0; fence_property(i) != NULL; i++)
        if (name_equal(fence_property(i)->name, name))
            return true;
    return false;
}

static bool is_common_property(const char *name)
{
    static const enum object_kind objects[] = {OBJECT_CLUSTER, OBJECT_NODE, OBJECT_GROUP,
                                               OBJECT_RESOURCE, OBJECT_NETWORK};

    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++)
        if (common_property_by_name(objects[i], name) != NULL)
            return !name_equal(name, "Description");
    return false;
}

/* Only a plain first word is certain to be a program, unlike PASSWORD=x. */
static size_t shown_program_len(const char *command)
{
    const char *program = command + (strncmp(command, "exec ", 5) == 0 ? 5 : 0);
    const char *end = program + strspn(program, PROGRAM_CHARS);

    if (program[0] == '-' || (*end != '\0' && *end != ' '))
        return 0;
    return (size_t)(end - command) + (*end == ' ');
}

/* patterns.c finds a login only in a URL, which for it ends at a space or quotation mark. The
 * source of a FUSE mount may be USER:PASSWORD@HOST, and an image NAME:TAG@sha256:DIGEST. */
static size_t shown_address_len(const char *value)
{
    const char *url = strstr(value, "://"), *colon = strchr(value, ':'), *at = strrchr(value, '@');

    if (url != NULL)
        return strpbrk(url, " \t\r\n\"'") != NULL ? (size_t)(url - value) + 3 : strlen(value);
    if (colon != NULL && at != NULL && colon < at && strncmp(at, "@sha256:", 8) != 0)
        return (size_t)(colon - value) + 1;
    return strlen(value);
}

size_t property_shown_len(const char *name, const char *value)
{
    bool is_harmless = is_listed(harmless, name) || secret_may_show(name);

    /* Samba takes USER%PASSWORD for a user, and Oracle USER/PASSWORD. */
    if (is_harmless && strcasestr(name, "user") != NULL && strpbrk(value, "%/") != NULL)
        return strcspn(value, "%/:") + 1;
    if (is_harmless)
        return shown_address_len(value);
    /* A sentence or an SQLite URI may begin like the name of a secret's file. */
    if (is_common_property(name) || is_numeric_property(name) ||
        (secret_path(value) != NULL && strpbrk(value, " \t\n?;") == NULL))
        return strlen(value);
    if (name_equal(name, "Environment") && strchr(value, '=') != NULL)
        return strcspn(value, "=") + 1;
    return is_listed(commands, name) ? shown_program_len(value) : 0;
}
