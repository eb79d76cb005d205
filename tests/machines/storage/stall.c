/* Preloaded in a guest: stalls a start before one of its steps, so that a test can pause the guest
 * exactly there. The test asks for that with the file stall-STEP. The process renames the file to
 * "stalled", and continues when the test has removed it. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SHARED "/var/log/lab/"

enum { RESERVE_OUT = 0x5f, PREEMPT = 4, PREEMPT_AND_ABORT = 5, REGISTER_AND_IGNORE = 6 };

static void stall(const char *request)
{
    if (rename(request, SHARED "stalled") != 0)
        return;
    while (access(SHARED "stalled", F_OK) == 0)
        usleep(5000);
}

int ioctl(int fd, unsigned long request, ...)
{
    va_list arguments;

    va_start(arguments, request);
    struct sg_io_hdr *io = va_arg(arguments, void *);
    va_end(arguments);
    if (request == SG_IO && io->interface_id == 'S' && io->cmdp[0] == RESERVE_OUT) {
        if (io->cmdp[1] == REGISTER_AND_IGNORE)
            stall(SHARED "stall-register");
        if (io->cmdp[1] == PREEMPT || io->cmdp[1] == PREEMPT_AND_ABORT)
            stall(SHARED "stall-preempt");
    }
    return (int)syscall(SYS_ioctl, fd, request, io);
}

int mount(const char *special_file, const char *dir, const char *fstype, unsigned long rwflag,
          const void *data)
{
    if (fstype != NULL && strcmp(fstype, "ext4") == 0)
        stall(SHARED "stall-mount");
    return (int)syscall(SYS_mount, special_file, dir, fstype, rwflag, data);
}
