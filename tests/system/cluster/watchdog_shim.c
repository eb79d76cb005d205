/* The driver of a watchdog, preloaded into a node's processes (LD_PRELOAD): the device is a pipe
 * that the test reads, and has one time-out, WATCHDOG_S. And the boot that the node's machine is
 * in, which stands in the file WATCHDOG_BOOT. */
#undef _FILE_OFFSET_BITS /* It would make one of open() and open64(). */
#undef _FORTIFY_SOURCE   /* It would define open() itself. */
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static const char *setting(const char *name)
{
    const char *value = getenv(name);

    return value != NULL ? value : "";
}

int ioctl(int fd, unsigned long request, ...)
{
    void *argument;
    va_list rest;

    va_start(rest, request);
    argument = va_arg(rest, void *);
    va_end(rest);
    if (request == WDIOC_GETSUPPORT) {
        memset(argument, 0, sizeof(struct watchdog_info));
        return 0;
    }
    if (request == WDIOC_SETTIMEOUT || request == WDIOC_GETTIMEOUT) {
        *(int *)argument = atoi(setting("WATCHDOG_S"));
        return 0;
    }
    return (int)syscall(SYS_ioctl, fd, request, argument);
}

int open64(const char *path, int flags, ...)
{
    mode_t mode = 0;
    va_list rest;

    va_start(rest, flags);
    if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE)
        mode = va_arg(rest, mode_t);
    va_end(rest);
    if (strcmp(path, "/proc/sys/kernel/random/boot_id") == 0)
        path = setting("WATCHDOG_BOOT");
    return openat64(AT_FDCWD, path, flags, mode);
}

int open(const char *path, int flags, ...) __attribute__((alias("open64")));
