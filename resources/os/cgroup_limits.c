#include "resources/os/cgroup_limits.h"

#include <errno.h>
#include <inttypes.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "resources/os/cgroup.h"

enum { CPU_PERIOD_US = 100000 }; /* The kernel's default. */

const char *cgroup_limit_controller(enum cgroup_limit limit)
{
    static const char *const names[LIMIT_COUNT] = {"memory", "pids", "cpu"};

    return names[limit];
}

/* Return whether `word` is in a comma- or space-separated list. Stops at the first colon. */
static bool list_has_word(const char *list, const char *word)
{
    while (*list != '\0' && *list != ':') {
        size_t len = strcspn(list, ", \n:");

        if (len == strlen(word) && strncmp(list, word, len) == 0)
            return true;
        list += len + strspn(list + len, ", \n");
    }
    return false;
}

static bool cgroup_enables_controller(const char *dir, const char *controller)
{
    char text[256];

    return cgroup_read(dir, "cgroup.subtree_control", text, sizeof text) &&
           list_has_word(text, controller);
}

/* Get this process's path in the cgroup v1 hierarchy of `controller`. The caller frees it. */
static char *own_cgroup_v1_path(const char *controller)
{
    FILE *f = fopen("/proc/self/cgroup", "re");
    char line[4096], *path = NULL;

    while (f != NULL && path == NULL && fgets(line, sizeof line, f) != NULL) {
        const char *names = strchr(line, ':'), *at = names != NULL ? strchr(names + 1, ':') : NULL;

        if (at != NULL && list_has_word(names + 1, controller))
            path = xstrndup(at + 1, strcspn(at + 1, "\n"));
    }
    if (f != NULL)
        fclose(f);
    return path;
}

static char *own_cgroup_v1_directory(const char *controller)
{
    char *path = own_cgroup_v1_path(controller), *home = NULL, buffer[4096];
    FILE *f = path != NULL ? setmntent("/proc/self/mounts", "re") : NULL;
    struct mntent entry;

    while (f != NULL && home == NULL && getmntent_r(f, &entry, buffer, sizeof buffer) != NULL)
        if (strcmp(entry.mnt_type, "cgroup") == 0 && list_has_word(entry.mnt_opts, controller))
            home = xasprintf("%s%s", entry.mnt_dir, path);
    if (f != NULL)
        endmntent(f);
    free(path);
    return home;
}

static char *parent_of(const char *path)
{
    return xstrndup(path, (size_t)(strrchr(path, '/') - path));
}

char *cgroup_limits_parent_dir(const char *own, enum cgroup_limit limit)
{
    const char *controller = cgroup_limit_controller(limit);
    char *parent;

    if (cgroup_enables_controller(own, controller))
        return xstrdup(own);
    parent = parent_of(own);
    if (cgroup_enables_controller(parent, controller))
        return parent;
    free(parent);
    return own_cgroup_v1_directory(controller);
}

/* Get the service's cgroup directory for a limit; the caller frees it. NULL: there can be none. */
static char *service_cgroup_directory(const char *cgroup, enum cgroup_limit limit)
{
    char *own = parent_of(cgroup), *home = cgroup_limits_parent_dir(own, limit);
    char *dir = home != NULL ? xasprintf("%s%s", home, strrchr(cgroup, '/')) : NULL;

    free(home);
    free(own);
    return dir;
}

static bool is_cgroup_v2(const char *dir)
{
    char text[256];

    return cgroup_read(dir, "cgroup.controllers", text, sizeof text);
}

static bool write_limit(const char *dir, enum cgroup_limit limit, uint32_t value)
{
    static const struct {
        const char *unified, *legacy;
        uint64_t factor;
    } files[LIMIT_COUNT] = {
        [LIMIT_MEMORY] = {"memory.max", "memory.limit_in_bytes", 1 << 20},
        [LIMIT_TASKS] = {"pids.max", "pids.max", 1},
        [LIMIT_CPU] = {"cpu.max", "cpu.cfs_quota_us", CPU_PERIOD_US / 100},
    };
    char text[32];

    snprintf(text, sizeof text, "%" PRIu64, value * files[limit].factor);
    return cgroup_write(dir, is_cgroup_v2(dir) ? files[limit].unified : files[limit].legacy, text);
}

bool cgroup_limits_add(struct cgroup_limits *l, const char *cgroup, enum cgroup_limit limit,
                       uint32_t value)
{
    char *dir = cgroup != NULL ? service_cgroup_directory(cgroup, limit) : NULL;

    l->dirs[limit] = dir;
    errno = ENOTSUP;
    if (dir == NULL || !cgroup_make(dir))
        return false;
    if (is_cgroup_v2(dir))
        l->unified = dir;
    return write_limit(dir, limit, value);
}

bool cgroup_limits_enter(const struct cgroup_limits *l, enum cgroup_limit limit)
{
    return l->dirs[limit] == NULL || cgroup_enter(l->dirs[limit]);
}

bool cgroup_limits_were_hit(const struct cgroup_limits *l, enum cgroup_limit limit)
{
    const char *dir = l->dirs[limit], *file = "pids.events", *key = "max ", *at;
    char text[512];

    if (dir == NULL || limit == LIMIT_CPU)
        return false;
    if (limit == LIMIT_MEMORY) {
        file = is_cgroup_v2(dir) ? "memory.events" : "memory.oom_control";
        key = "oom_kill ";
    }
    at = cgroup_read(dir, file, text, sizeof text) ? strstr(text, key) : NULL;
    return at != NULL && at[strlen(key)] != '0';
}

void cgroup_limits_lift_cpu(const struct cgroup_limits *l)
{
    const char *dir = l->dirs[LIMIT_CPU];

    if (dir != NULL && !cgroup_write(dir, "cpu.max", "max"))
        cgroup_write(dir, "cpu.cfs_quota_us", "-1");
}

bool cgroup_limits_remove(struct cgroup_limits *l)
{
    for (unsigned i = 0; i < LIMIT_COUNT; i++)
        if (l->dirs[i] != NULL && !cgroup_remove(l->dirs[i]))
            return false;
    for (unsigned i = 0; i < LIMIT_COUNT; i++)
        free(l->dirs[i]);
    *l = (struct cgroup_limits){0};
    return true;
}

void cgroup_limits_remove_orphaned(const char *cgroup)
{
    for (unsigned i = 0; i < LIMIT_COUNT; i++) {
        char *dir = service_cgroup_directory(cgroup, (enum cgroup_limit)i);

        if (dir != NULL)
            cgroup_remove(dir);
        free(dir);
    }
}
