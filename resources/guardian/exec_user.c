/* Changes the user and group of a process. Drivers link this part of exec.h, too. */
#include <endian.h>
#include <errno.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/array.h"
#include "resources/guardian/exec.h"

#define ACL_ATTRIBUTE "system.posix_acl_access"
#define NO_USER ((uid_t) - 1)

bool exec_find_group(const char *group, gid_t *ret)
{
    const struct group *found;

    errno = 0;
    found = getgrnam(group);
    if (found != NULL)
        *ret = found->gr_gid;
    else if (errno == 0)
        errno = ENOENT;
    return found != NULL;
}

static struct posix_acl_xattr_entry acl_entry(uint16_t tag, mode_t permissions, uid_t id)
{
    return (struct posix_acl_xattr_entry){htole16(tag), htole16((uint16_t)(permissions & 7)),
                                          htole32(id)};
}

/* The ACL of a log has the owner, one or two writers, the group, the mask and the others. */
enum { WRITERS_MAX = 2, FIXED_ENTRIES = 4 };

struct log_acl {
    struct posix_acl_xattr_header header;
    struct posix_acl_xattr_entry entries[FIXED_ENTRIES + WRITERS_MAX];
};

/* Read the log's ACL, or make the one that its mode stands for. Returns the number of writers, or
 * -1 if the ACL is an administrator's own. */
static int read_log_acl(const struct stat *log, struct log_acl *acl)
{
    ssize_t len = fgetxattr(STDERR_FILENO, ACL_ATTRIBUTE, acl, sizeof *acl);

    if (len < 0 && errno == ENODATA) {
        *acl = (struct log_acl){{htole32(POSIX_ACL_XATTR_VERSION)},
                                {acl_entry(ACL_USER_OBJ, log->st_mode >> 6, 0),
                                 acl_entry(ACL_GROUP_OBJ, log->st_mode >> 3, 0),
                                 acl_entry(ACL_MASK, (log->st_mode >> 3) | ACL_WRITE, 0),
                                 acl_entry(ACL_OTHER, log->st_mode, 0)}};
        return 0;
    }
    int writers = (int)(len / (ssize_t)sizeof acl->entries[0]) - FIXED_ENTRIES;

    for (int i = 1; i <= writers; i++)
        if (le16toh(acl->entries[i].e_tag) != ACL_USER ||
            le16toh(acl->entries[i].e_perm) != ACL_WRITE)
            return -1;
    return writers > 0 ? writers : -1;
}

/* Opening /dev/stdout or /dev/stderr checks the permissions of the log. An ACL lets `user` write,
 * but not read what earlier runs have logged. Of the former writers, only `kept` stays one. */
static void grant_log_write_access(uid_t user, uid_t kept)
{
    struct log_acl acl;
    struct stat log;

    if (fstat(STDERR_FILENO, &log) != 0 || !S_ISREG(log.st_mode) || log.st_uid == user)
        return;
    int writers = read_log_acl(&log, &acl);
    bool keeps = false;

    if (writers < 0)
        return;
    for (int i = 1; i <= writers; i++) {
        if (le32toh(acl.entries[i].e_id) == user)
            return;
        keeps |= le32toh(acl.entries[i].e_id) == kept;
    }
    struct log_acl next = {acl.header, {acl.entries[0]}};
    size_t count = 1;

    if (keeps)
        next.entries[count++] = acl_entry(ACL_USER, ACL_WRITE, kept);
    next.entries[count++] = acl_entry(ACL_USER, ACL_WRITE, user);
    for (int i = 1; i < FIXED_ENTRIES; i++)
        next.entries[count++] = acl.entries[writers + i];
    fsetxattr(STDERR_FILENO, ACL_ATTRIBUTE, &next,
              sizeof next.header + count * sizeof *next.entries, 0);
}

static bool become_user(const char *user, const gid_t *group, uid_t other_writer)
{
    const struct passwd *account;
    gid_t gid;

    errno = 0;
    account = getpwnam(user);
    if (account == NULL) {
        if (errno == 0)
            errno = ENOENT;
        return false;
    }
    gid = group != NULL ? *group : account->pw_gid;
    grant_log_write_access(account->pw_uid, other_writer);
    /* Without root, a process cannot change its user. */
    bool is_already = account->pw_uid == geteuid() && geteuid() != 0;
    if (!is_already && (initgroups(account->pw_name, gid) != 0 || setgid(gid) != 0 ||
                        setuid(account->pw_uid) != 0))
        return false;
    setenv("USER", account->pw_name, 0);
    setenv("LOGNAME", account->pw_name, 0);
    setenv("HOME", account->pw_dir, 0);
    return true;
}

bool exec_become_user_and_group(const char *user, const gid_t *group)
{
    return become_user(user, group, NO_USER);
}

bool exec_become_check_user(const char *user, const char *service_user)
{
    static const char *const of_user[] = {EXEC_USER_VARIABLES};
    const struct passwd *service = service_user[0] != '\0' ? getpwnam(service_user) : NULL;

    for (size_t i = 0; strcmp(user, service_user) != 0 && i < COUNT(of_user); i++)
        unsetenv(of_user[i]);
    return become_user(user, NULL, service != NULL ? service->pw_uid : NO_USER);
}

bool exec_become_user(const char *user)
{
    return exec_become_user_and_group(user, NULL);
}
