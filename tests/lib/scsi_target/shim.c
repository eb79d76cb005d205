/* Preloaded into the programs of a test machine: passes SG_IO on a fake disk to target.py. */
#include <dlfcn.h>
#include <errno.h>
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { CDB_BYTES = 16, WRITE_10 = 0x2a, CHECK_CONDITION = 2, CONFLICT = 0x18, NO_PATH = 0xff };

/* Returns the length of the answer, which is a status and data; -1 if `fd` is no fake disk. */
static ssize_t ask(int fd, const uint8_t *question, size_t len, uint8_t *answer, size_t size)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    struct stat s;
    ssize_t got = -1;

    if (fstat(fd, &s) != 0 || !S_ISBLK(s.st_mode))
        return -1;
    snprintf(to.sun_path, sizeof to.sun_path, "/run/scsi-%llu", (unsigned long long)s.st_rdev);
    int target = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (connect(target, (struct sockaddr *)&to, sizeof to) == 0 &&
        send(target, question, len, MSG_NOSIGNAL) > 0)
        got = TEMP_FAILURE_RETRY(recv(target, answer, size, 0));
    close(target);
    return got > 0 ? got : -1;
}

static int execute(int fd, sg_io_hdr_t *io)
{
    static const uint8_t illegal_request[18] = {0x70, 0, 5, [7] = 10, [12] = 0x24};
    uint8_t question[CDB_BYTES + 24] = {0}, answer[4096];

    memcpy(question, io->cmdp, io->cmd_len);
    if (io->dxfer_direction == SG_DXFER_TO_DEV && io->dxfer_len >= 24)
        memcpy(question + CDB_BYTES, io->dxferp, 24);
    ssize_t got = ask(fd, question, sizeof question, answer, sizeof answer);
    if (got < 0)
        return -1;
    io->status = answer[0] == NO_PATH ? 0 : answer[0];
    io->host_status = answer[0] == NO_PATH;
    io->sb_len_wr = answer[0] == CHECK_CONDITION ? sizeof illegal_request : 0;
    memcpy(io->sbp, illegal_request, io->sb_len_wr);
    if (io->dxfer_direction == SG_DXFER_FROM_DEV) {
        size_t len = (size_t)got - 1 < io->dxfer_len ? (size_t)got - 1 : io->dxfer_len;

        memcpy(io->dxferp, answer + 1, len);
        io->resid = (int)(io->dxfer_len - len);
    }
    return 0;
}

int ioctl(int fd, unsigned long request, ...)
{
    int (*real)(int, unsigned long, ...) = dlsym(RTLD_NEXT, "ioctl");
    va_list args;

    va_start(args, request);
    void *argument = va_arg(args, void *);
    va_end(args);
    return request == SG_IO && execute(fd, argument) == 0 ? 0 : real(fd, request, argument);
}

/* The loop devices of older kernels turn every error into EIO. */
ssize_t pwrite(int fd, const void *data, size_t len, off_t at)
{
    /* Another preloaded library may turn pwrite64() back into this function. */
    ssize_t (*real)(int, const void *, size_t, off_t) = dlsym(RTLD_NEXT, "pwrite");
    ssize_t done = real(fd, data, len, at);
    uint8_t question[CDB_BYTES] = {WRITE_10}, status = 0;

    if (done < 0 && errno == EIO) {
        (void)ask(fd, question, sizeof question, &status, 1);
        errno = status == CONFLICT ? EBADE : EIO;
    }
    return done;
}

/* Every program of the machine loads this library first. AddressSanitizer would refuse that. */
const char *__asan_default_options(void)
{
    return "verify_asan_link_order=0";
}
