#include "node/calls/report/properties.h"

#include <string.h>

#include "base/secret.h"
#include "base/text.h"
#include "groupmgr/state/settings/properties.h"
#include "resources/schema/types.h"

#define PROGRAM_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./+-"

/* Properties that hold names, paths and addresses. patterns.c masks logins and paths in URLs. */
static const char harmless[] =
    /* Keys of cluster definition files. */
    "agent copies needs needs-here possible preferred starts-after state subnet type fence.1 "
    "fence.2 fence.3 fence.4 fence.5 fence.6 fence.7 fence.8 fence.9 "
    /* Properties of the built-in types. The daemon has already masked Secrets. */
    "Address CannotOnlineOn CheckHttp CheckTcp ContainerName ControlActions CurrentDirectory "
    "Device Directory DiskFencing Domain EnvironmentFiles FailPromoteOn Group Image Interface "
    "Limits MigrationDataUri MigrationUri Network Of Ports ReadyHttp ReadyTcp RecordFile Secrets "
    "HostName ServiceName Socket StatePath SubnetMask Uri User Volumes "
    "BinDirectory DataDirectory Replication WalDirectory "
    /* Common OCF agents. */
    "binary cidr_netmask config configfile datadir drbd_resource fstype nic pgdata vgname ";

/* Properties with a command line. Not a container's Command, which may begin with an argument. */
static const char commands[] =
    "CheckCommand CommandLine ConfigTestCommand ControlCommand ReadyCommand ScriptFilepath "
    "StopCommand ";

/* A cluster definition file writes numeric properties as text, such as "30s" or "high". */
static bool name_is_numeric_property(const char *name)
{
    for (unsigned i = 0; i < type_count(); i++) {
        const struct type_property *p = type_find_property(type_at(i), name);

        if (p != NULL && p->kind == TYPE_DWORD)
            return true;
    }
    for (unsigned i = 0; fence_property_at(i) != NULL; i++)
        if (name_equal(fence_property_at(i)->name, name))
            return true;
    return false;
}

static bool name_is_harmless_common_property(const char *name)
{
    static const enum object_kind objects[] = {OBJECT_CLUSTER, OBJECT_NODE, OBJECT_GROUP,
                                               OBJECT_RESOURCE, OBJECT_NETWORK};

    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++)
        if (common_property_by_name(objects[i], name) != NULL)
            return !name_equal(name, "Description");
    return false;
}

/* Show a command's first word only if it is plainly a program, unlike PASSWORD=x. */
static size_t get_safe_command_prefix_length(const char *command)
{
    const char *program = command + (strncmp(command, "exec ", 5) == 0 ? 5 : 0);
    const char *end = program + strspn(program, PROGRAM_CHARS);

    if (program[0] == '-' || (*end != '\0' && *end != ' '))
        return 0;
    return (size_t)(end - command) + (*end == ' ');
}

/* Hide the logins that patterns.c misses: it finds them only in URLs without spaces or quotes. The
 * source of a FUSE mount may be USER:PASSWORD@HOST, but an image is NAME:TAG@sha256:DIGEST. */
static size_t get_safe_address_prefix_length(const char *value)
{
    const char *url = strstr(value, "://"), *colon = strchr(value, ':'), *at = strrchr(value, '@');

    if (url != NULL)
        return strpbrk(url, " \t\r\n\"'") != NULL ? (size_t)(url - value) + 3 : strlen(value);
    if (colon != NULL && at != NULL && colon < at && strncmp(at, "@sha256:", 8) != 0)
        return (size_t)(colon - value) + 1;
    return strlen(value);
}

size_t get_safe_property_prefix_length(const char *name, const char *value)
{
    bool is_harmless = name_is_in_list(name, harmless) || secret_may_show(name);

    /* A user name may hold a password: USER%PASSWORD for Samba, USER/PASSWORD for Oracle. */
    if (is_harmless && strcasestr(name, "user") != NULL && strpbrk(value, "%/") != NULL)
        return strcspn(value, "%/:") + 1;
    if (is_harmless)
        return get_safe_address_prefix_length(value);
    /* Show a secret's "file:PATH", but not a sentence or SQLite URI that begins the same way. */
    if (name_is_harmless_common_property(name) || name_is_numeric_property(name) ||
        (secret_path(value) != NULL && strpbrk(value, " \t\n?;") == NULL))
        return strlen(value);
    if (name_equal(name, "Environment") && strchr(value, '=') != NULL)
        return strcspn(value, "=") + 1;
    return name_is_in_list(name, commands) ? get_safe_command_prefix_length(value) : 0;
}
