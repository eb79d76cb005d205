/* Preloaded into tgtd, which answers each flush with fdatasync(): appends a byte to `flushes`. */
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int fd)
{
    int count = open("flushes", O_WRONLY | O_APPEND | O_CLOEXEC);

    (void)!write(count, ".", 1);
    close(count);
    return (int)syscall(SYS_fdatasync, fd);
}
