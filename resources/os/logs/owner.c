#include "resources/os/logs/owner.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "resources/os/logs/rotate.h"

char *log_sidecar_path(const char *path, const char *ending)
{
    const char *slash = strrchr(path, '/');
    int dir_len = slash != NULL ? (int)(slash + 1 - path) : 0;

    return xasprintf("%.*s.%s%s", dir_len, path, path + dir_len, ending);
}

bool log_has_sidecar(const char *path, const char *ending)
{
    char *beside = log_sidecar_path(path, ending);
    struct stat st;
    bool there = lstat(beside, &st) == 0;

    free(beside);
    return there;
}

uint64_t log_owner_resource_id(const char *path)
{
    char *link = log_sidecar_path(path, ".id"), id[24];
    ssize_t len = readlink(link, id, sizeof id - 1);

    free(link);
    if (len < 0)
        return 0;
    id[len] = '\0';
    return strtoull(id, NULL, 10);
}

bool log_belongs_to(const char *path, uint64_t id)
{
    uint64_t owner = log_owner_resource_id(path);

    return owner == id || owner == 0 || id == 0;
}

ino_t log_inode(const char *path)
{
    struct stat st;

    return lstat(path, &st) == 0 ? st.st_ino : 0;
}

static void unlink_and_free(char *path)
{
    unlink(path);
    free(path);
}

static void remove_log_data_files(const char *path)
{
    unlink_and_free(xasprintf("%s" LOG_ROTATED, path));
    unlink(path);
    unlink_and_free(log_sidecar_path(path, LOG_FINGERPRINTS));
    unlink_and_free(log_sidecar_path(path, LOG_CUT));
}

void log_assign_owner(const char *path, uint64_t id)
{
    char *link = log_sidecar_path(path, ".id"), text[24];

    if (!log_belongs_to(path, id))
        remove_log_data_files(path);
    snprintf(text, sizeof text, "%" PRIu64, id);
    while (id != 0 && symlink(text, link) != 0 && errno == EEXIST &&
           log_owner_resource_id(path) != id && unlink(link) == 0)
        continue;
    free(link);
}

/* Remove the link with the service's name last: as long as this link exists, the daemon's next
 * search for old logs finds the remaining files (node/services/executor/service_logs.c). */
void log_remove(const char *path)
{
    remove_log_data_files(path);
    unlink_and_free(log_sidecar_path(path, ".id"));
    unlink_and_free(log_sidecar_path(path, ""));
}
