#include "resources/types/filesystem/protection.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <unistd.h>

#include "base/error.h"

static int device_ioctl(const char *node, unsigned long request, int *flag)
{
    int fd = open(node, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    int error = fd < 0 || ioctl(fd, request, flag) != 0 ? errno : 0;

    if (fd >= 0)
        close(fd);
    return error;
}

enum driver_outcome protection_set_read_only(struct driver *d, const char *node)
{
    int is_protected = 0, error = device_ioctl(node, BLKROGET, &is_protected);
    struct hold hold;

    memset(&hold, 0, sizeof hold);
    hold.kind = HOLD_UNDO;
    snprintf(hold.path, sizeof hold.path, "%s", node);
    if (error == 0 && !is_protected)
        error = holds_add(d->holds, &hold) ? device_ioctl(node, BLKROSET, &(int){1}) : errno;
    if (error == 0)
        return DRIVER_DONE;
    return driver_fail(error_from_errno(error), "cannot write-protect %s: %s", node,
                       strerror(error));
}

void protection_clear_read_only(struct driver *d)
{
    struct hold hold;

    if (!holds_find(d->holds, HOLD_UNDO, &hold))
        return;
    device_ioctl(hold.path, BLKROSET, &(int){0});
    holds_drop(d->holds, HOLD_UNDO);
}
