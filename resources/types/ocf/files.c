#include "resources/types/ocf/files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/orphans.h"

const char *make_run_dir(const char *name, struct arena *a)
{
    char *top = ensure_holds_directory();
    const char *dir;

    if (top == NULL)
        return NULL;
    dir = arena_printf(a, "%s/%s", top, name);
    free(top);
    return mkdir(dir, 0700) == 0 || errno == EEXIST ? dir : NULL;
}

const char *make_node_run_dir(const char *name, struct arena *a)
{
    const char *own = getenv(ORPHANS_VARIABLE);

    if (own == NULL) {
        errno = EINVAL;
        return NULL;
    }
    return make_run_dir(arena_printf(a, "%s-%016" PRIx64, name, digest_bytes(own, strlen(own))), a);
}

const char *file_read_fd(int fd, struct arena *a)
{
    struct stat s;
    char *text;

    if (fstat(fd, &s) != 0)
        return NULL;
    if (s.st_size > FILE_BYTES_MAX) {
        errno = EFBIG;
        return NULL;
    }
    text = arena_alloc(a, (size_t)s.st_size + 1);
    return pread(fd, text, (size_t)s.st_size, 0) >= 0 ? text : NULL;
}

const char *file_read(const char *path, struct arena *a)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    const char *text;

    if (fd < 0)
        return NULL;
    text = file_read_fd(fd, a);
    close(fd);
    return text;
}
