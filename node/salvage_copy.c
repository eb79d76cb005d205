/* Copies a node's data before its Raft log is truncated. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/value.h"
#include "node/host/small_file.h"
#include "node/salvage_private.h"

enum { STEP_BYTES = 1 << 24 };

/* Copy a regular file durably. Returns 0, also if `from` is no such file, or an error code. */
static uint32_t copy_file(const char *from, const char *to)
{
    struct stat st;
    ssize_t n = -1;

    if (stat(from, &st) != 0)
        return errno == ENOENT ? 0 : error_from_errno(errno);
    if (!S_ISREG(st.st_mode))
        return 0;
    int in = open(from, O_RDONLY | O_CLOEXEC);
    int out = in >= 0 ? open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    while (out >= 0 && (n = sendfile(out, in, NULL, STEP_BYTES)) > 0)
        continue;
    uint32_t code = n == 0 && fsync(out) == 0 ? 0 : error_from_errno(errno);
    if (out >= 0)
        close(out);
    if (in >= 0)
        close(in);
    return code;
}

/* Copy the files in directory `from`, if there is one, to the new directory `to`. */
static uint32_t copy_dir(struct arena *a, const char *from, const char *to)
{
    struct dirent **names;
    int count = scandir(from, &names, NULL, NULL);

    if (count < 0)
        return errno == ENOENT ? 0 : error_from_errno(errno);
    uint32_t code = mkdir(to, 0700) == 0 ? 0 : error_from_errno(errno);
    for (int i = 0; i < count; i++) {
        if (code == 0)
            code = copy_file(arena_printf(a, "%s/%s", from, names[i]->d_name),
                             arena_printf(a, "%s/%s", to, names[i]->d_name));
        free(names[i]);
    }
    free(names);
    return code != 0 ? code : small_file_sync(to);
}

static uint32_t copy_node_data(struct arena *a, const char *from, const char *to)
{
    static const char *const dirs[] = {"raft", "keys"};
    static const char *const files[] = {"identity", "member", "epoch", "marks", "secured", "peers"};
    uint32_t code = 0;

    for (size_t i = 0; code == 0 && i < COUNT(dirs); i++)
        code = copy_dir(a, arena_printf(a, "%s/%s", from, dirs[i]),
                        arena_printf(a, "%s/%s", to, dirs[i]));
    for (size_t i = 0; code == 0 && i < COUNT(files); i++)
        code = copy_file(arena_printf(a, "%s/%s", from, files[i]),
                         arena_printf(a, "%s/%s", to, files[i]));
    return code != 0 ? code : small_file_sync(to);
}

uint32_t salvage_back_up_data(const char *dir, char **ret_text)
{
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};
    time_t now = time(NULL);
    char stamp[32] = "";
    struct tm utc;

    if (gmtime_r(&now, &utc) != NULL)
        strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &utc);
    char *to = xasprintf("%s/before-salvage-%s-XXXXXX", dir, stamp);
    uint32_t code = mkdtemp(to) != NULL ? copy_node_data(&arena, dir, to) : error_from_errno(errno);
    if (code == 0)
        code = small_file_sync(dir);
    *ret_text = code == 0 ? xstrdup(to)
                          : xasprintf("cannot copy the data to %s: %s. Nothing was dropped. Remove "
                                      "that directory, free some space, and try again",
                                      to, error_text(code));
    free(to);
    return code;
}
