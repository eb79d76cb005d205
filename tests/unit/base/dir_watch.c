#include "base/os/dir_watch.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static void make_quiet(struct dir_watch *w)
{
    dir_watch_renew(w, ".", "sub");
    cr_assert_not(dir_watch_is_unchanged(w), "the last change may be recent");
    dir_watch_renew(w, ".", "sub");
    cr_assert_neq(w->quiet_until_ms, 0);
    w->quiet_until_ms = UINT64_MAX;
    cr_assert(dir_watch_is_unchanged(w));
}

/* Wait until the file system gives a change a later time than all changes so far. */
static void wait_for_tick(int fd)
{
    struct stat first, now;

    cr_assert(futimens(fd, NULL) == 0 && fstat(fd, &first) == 0);
    do
        cr_assert(futimens(fd, NULL) == 0 && fstat(fd, &now) == 0);
    while (now.st_ctim.tv_nsec == first.st_ctim.tv_nsec && now.st_ctime == first.st_ctime);
}

Test(dir_watch, is_quiet_until_a_name_goes_in_either_directory)
{
    const char *const files[] = {"file", "sub/file"};
    char dir[] = "/tmp/holdfast-watch-XXXXXX";
    struct dir_watch w = {0};

    cr_assert(mkdtemp(dir) != NULL && chdir(dir) == 0 && mkdir("sub", 0700) == 0);
    cr_assert_not(dir_watch_is_unchanged(&w));
    for (unsigned i = 0; i < 2; i++) {
        int fd = creat(files[i], 0600);

        wait_for_tick(fd);
        close(fd);
        make_quiet(&w);
        cr_assert_eq(unlink(files[i]), 0);
        cr_expect_not(dir_watch_is_unchanged(&w), "%s", files[i]);
    }
    cr_assert_eq(rmdir("sub"), 0);
    dir_watch_renew(&w, ".", "sub");
    dir_watch_renew(&w, ".", "sub");
    cr_expect_not(dir_watch_is_unchanged(&w), "a directory is missing");
    dir_watch_release(&w);
    cr_assert_eq(rmdir(dir), 0);
}
