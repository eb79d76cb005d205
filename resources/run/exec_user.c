/* Changes user and group: the part of exec.h that drivers link, too. */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

#include "resources/run/exec.h"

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

bool exec_become(const char *user, const gid_t *group)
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
    /* Without root, a process can only stay the user that it is. */
    bool is_already = account->pw_uid == geteuid() && geteuid() != 0;
    if (!is_already && (initgroups(account->pw_name, gid) != 0 || setgid(gid) != 0 ||
                        setuid(account->pw_uid) != 0))
        return false;
    setenv("USER", account->pw_name, 1);
    setenv("LOGNAME", account->pw_name, 1);
    setenv("HOME", account->pw_dir, 1);
    return true;
}

bool exec_become_user(const char *user)
{
    return exec_become(user, NULL);
}
