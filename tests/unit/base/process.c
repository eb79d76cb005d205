#include "base/os/process.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static int file_with(const char *text)
{
    int fd = memfd_create("text", 0);

    cr_assert_eq(pwrite(fd, text, strlen(text), 0), (ssize_t)strlen(text));
    return fd;
}

Test(process, a_name_does_not_shift_the_fields)
{
    int fd =
        file_with("1 (a) Z\n9 ) S 4 5 6 7 -8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24\n");
    struct process_stat s;
    char path[32];

    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    cr_assert(process_read_stat_file(path, &s));
    cr_expect(!s.is_zombie && s.parent == 4 && s.group == 5 && s.threads == 20);
    cr_expect(s.start_ticks == 22 && s.virtual_bytes == 23 && s.resident_pages == 24);
    cr_expect(!process_stat(0, &s) && errno == ESRCH);
    close(fd);
}
