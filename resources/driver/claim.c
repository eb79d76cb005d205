#include "resources/driver/claim.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/memory.h"
#include "resources/guardian/cleanup/holds.h"

/* Get which byte of the lock file stands for the object `name`. It depends on the network
 * namespace, so that nodes which share /run do not block each other. */
static off_t lock_offset(const char *name)
{
    struct stat network = {0};

    stat("/proc/self/ns/net", &network);
    return (off_t)((digest_bytes(name, strlen(name)) ^ network.st_ino << 8) >> 2);
}

static int open_claim_lock_file(void)
{
    char *dir = ensure_holds_directory(), *path;
    int fd;

    if (dir == NULL)
        return -1;
    path = xasprintf("%s/claims", dir);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    free(path);
    free(dir);
    return fd;
}

bool claim_try_lock(const char *name)
{
    struct flock lock = {.l_type = F_WRLCK, .l_start = lock_offset(name), .l_len = 1};
    int fd = open_claim_lock_file();
    int error = fd < 0 || fcntl(fd, F_OFD_SETLK, &lock) != 0 ? errno : 0;

    if (fd >= 0 && error != 0)
        close(fd);
    errno = error;
    return error == 0;
}

bool claim_is_locked(const char *name)
{
    struct flock lock = {.l_type = F_WRLCK, .l_start = lock_offset(name), .l_len = 1};
    int fd = open_claim_lock_file();
    bool taken = fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0)
        close(fd);
    return taken;
}

bool file_is_on_claimed_mount(const char *file, struct arena *a)
{
    char *path = realpath(file, NULL), *slash;
    bool found = false;

    while (!found && path != NULL && (slash = strrchr(path, '/')) != NULL) {
        *slash = '\0';
        found = claim_is_locked(arena_printf(a, CLAIM_MOUNT, path));
    }
    free(path);
    return found;
}
