/* Changes the user and group of a process. Drivers link this part of exec.h, too. */
#include <endian.h>
#include <errno.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "resources/guardian/exec.h"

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

/* Opening /dev/stdout or /dev/stderr checks the permissions of the log. An ACL lets `user` write,
 * but not read what earlier runs have logged. An administrator's own ACL is left alone. */
static void grant_log_write_access(uid_t user)
{
    static const char name[] = "system.posix_acl_access";
    const struct posix_acl_xattr_entry writer = acl_entry(ACL_USER, ACL_WRITE, user);
    struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry owner, writer, group, mask, other;
    } acl = {.header = {htole32(POSIX_ACL_XATTR_VERSION)}};
    struct stat log;

    if (fstat(STDERR_FILENO, &log) != 0 || !S_ISREG(log.st_mode) || log.st_uid == user)
        return;
    if (fgetxattr(STDERR_FILENO, name, &acl, sizeof acl) < 0 && errno == ENODATA) {
        acl.owner = acl_entry(ACL_USER_OBJ, log.st_mode >> 6, 0);
        acl.group = acl_entry(ACL_GROUP_OBJ, log.st_mode >> 3, 0);
        acl.mask = acl_entry(ACL_MASK, (log.st_mode >> 3) | ACL_WRITE, 0);
        acl.other = acl_entry(ACL_OTHER, log.st_mode, 0);
    } else if (acl.writer.e_tag != writer.e_tag || acl.writer.e_perm != writer.e_perm ||
               acl.writer.e_id == writer.e_id) {
        return;
    }
    acl.writer = writer;
    fsetxattr(STDERR_FILENO, name, &acl, sizeof acl, 0);
}

bool exec_become_user_and_group(const char *user, const gid_t *group)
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
    grant_log_write_access(account->pw_uid);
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

bool exec_become_user(const char *user)
{
    return exec_become_user_and_group(user, NULL);
}
