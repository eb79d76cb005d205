#include "resources/driver/standby_service.h"

#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/os/environment_file.h"

enum { GROUPS_MAX = 1024 };

static bool is_set(const char *text)
{
    return text != NULL && text[0] != '\0';
}

/* The group's write bit also stands for the entries of an ACL. */
static bool only_root_may_change(const char *path)
{
    struct stat file;

    return lstat(path, &file) == 0 && file.st_uid == 0 &&
           ((file.st_mode & (S_IWGRP | S_IWOTH)) == 0 ||
            (S_ISDIR(file.st_mode) && (file.st_mode & S_ISVTX) != 0));
}

bool standby_may_run_as(uid_t uid, const char *real_path)
{
    char path[PATH_MAX];

    if (uid != 0)
        return true;
    snprintf(path, sizeof path, "%s", real_path);
    for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0')
        if (!only_root_may_change(path))
            return false;
    return true;
}

static bool join_groups(const char *const *names)
{
    gid_t groups[GROUPS_MAX];

    if (names == NULL || *names == NULL)
        return true;
    int count = getgroups(GROUPS_MAX, groups);

    for (; *names != NULL; names++) {
        const struct group *named = getgrnam(*names);

        if (named == NULL || count < 0 || count == GROUPS_MAX)
            return false;
        groups[count++] = named->gr_gid;
    }
    return setgroups((size_t)count, groups) == 0;
}

bool standby_become_service_user(const struct standby_service *s)
{
    const struct passwd *account = is_set(s->user) ? getpwnam(s->user) : NULL;
    const struct group *named = is_set(s->group) ? getgrnam(s->group) : NULL;

    if (account == NULL || (geteuid() != 0 && account->pw_uid == geteuid()))
        return !is_set(s->user) || account != NULL;
    uid_t uid = account->pw_uid;
    gid_t gid = named != NULL ? named->gr_gid : account->pw_gid;
    return initgroups(s->user, gid) == 0 && join_groups(s->supplementary_groups) &&
           setgid(gid) == 0 && setuid(uid) == 0;
}

void standby_load_service_environment(const struct standby_service *s)
{
    char problem[200];

    for (const char *const *entry = s->environment; entry != NULL && *entry != NULL; entry++)
        putenv((char *)(uintptr_t)*entry);
    for (const char *const *file = s->environment_files; file != NULL && *file != NULL; file++) {
        const char *path = *file + (**file == '-');
        struct stat kind;

        /* Reading a named pipe would block, or take what was meant for a start. */
        if (stat(path, &kind) == 0 && S_ISREG(kind.st_mode))
            environment_file_load(path, problem, sizeof problem);
    }
}
