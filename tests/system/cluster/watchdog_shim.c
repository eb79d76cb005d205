/* The driver of a watchdog, preloaded into a node's processes (LD_PRELOAD): the device is a pipe
 * that the test reads, and has one time-out, WATCHDOG_S. And the boot that the node's machine is
 * in, which stands in the file WATCHDOG_BOOT. */
#undef _FILE_OFFSET_BITS /* It would make one of fopen() and fopen64(). */
#include <dlfcn.h>
#include <linux/watchdog.h>
#include <stdarg.h>
#include <stdio.h>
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

static FILE *open_with(const char *name, const char *path, const char *mode)
{
    FILE *(*next)(const char *, const char *);

    *(void **)&next = dlsym(RTLD_NEXT, name);
    return next(strcmp(path, "/proc/sys/kernel/random/boot_id") == 0 ? setting("WATCHDOG_BOOT")
                                                                     : path,
                mode);
}

FILE *fopen(const char *path, const char *mode)
{
    return open_with("fopen", path, mode);
}

FILE *fopen64(const char *path, const char *mode)
{
    return open_with("fopen64", path, mode);
}
