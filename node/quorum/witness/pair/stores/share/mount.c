#include "node/quorum/witness/pair/stores/share/mount.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mount_options.h"

static const char *find_unsafe_option(const char *options)
{
    static const char *const unsafe[] = {
        "softreval",          /* NFS answers from its cache if the server does not. */
        "cache=ro",           /* SMB assumes that nothing changes. */
        "cache=singleclient", /* SMB assumes that no other client changes anything. */
        "nostrictsync",       /* SMB does not ask the server to sync. */
    };

    /* The kernel adds softreval to softerr, so the user has given only the latter. */
    if (list_has(options, "softerr") && list_has(options, "softreval"))
        return "softerr";
    for (size_t i = 0; i < sizeof unsafe / sizeof unsafe[0]; i++)
        if (list_has(options, unsafe[i]))
            return unsafe[i];
    return NULL;
}

/* `fields` is the end of a line of mountinfo: TYPE SOURCE OPTIONS. */
static struct share_mount parse_mount(const char *fields)
{
    struct share_mount m = {0};
    const char *options = strrchr(fields, ' ');

    (void)snprintf(m.type, sizeof m.type, "%.*s", (int)strcspn(fields, " "), fields);
    m.is_nfs = list_has("nfs,nfs4", m.type);
    m.is_smb = list_has("cifs,smb3", m.type);
    if (options == NULL || (!m.is_nfs && !m.is_smb))
        return m;
    m.unsafe_option = find_unsafe_option(options + 1);
    const char *address = strstr(options, ",addr=");
    if (address != NULL) {
        address += strlen(",addr=");
        (void)snprintf(m.server, sizeof m.server, "%.*s", (int)strcspn(address, ",%"), address);
    }
    return m;
}

/* `fields` is a line of mountinfo without its id: PARENT DEVICE ROOT POINT and more. The kernel
 * writes a space, a tab, a newline or a backslash as three octal digits behind a backslash. */
static void parse_point(const char *fields, char ret[PATH_MAX])
{
    size_t len = 0;

    for (unsigned spaces = 0; spaces < 3 && *fields != '\0'; fields++)
        spaces += *fields == ' ';
    for (; *fields != ' ' && *fields != '\0' && len < PATH_MAX - 1; fields++) {
        ret[len++] = *fields;
        if (*fields == '\\' && strspn(fields + 1, "01234567") >= 3) {
            ret[len - 1] =
                (char)((fields[1] - '0') << 6 | (fields[2] - '0') << 3 | (fields[3] - '0'));
            fields += 3;
        }
    }
    ret[len] = '\0';
}

struct share_mount share_mount_of(int fd)
{
    char path[48], id[32], prefix[32], line[16384];

    (void)snprintf(path, sizeof path, "/proc/self/fdinfo/%d", fd);
    if (!file_find_line(path, "mnt_id:", id, sizeof id))
        return (struct share_mount){0};
    (void)snprintf(prefix, sizeof prefix, "%lu ", strtoul(id, NULL, 10));
    if (!file_find_line("/proc/self/mountinfo", prefix, line, sizeof line))
        return (struct share_mount){0};
    const char *separator = strstr(line, " - ");
    if (separator == NULL)
        return (struct share_mount){0};
    struct share_mount m = parse_mount(separator + strlen(" - "));
    parse_point(line, m.point);
    return m;
}
