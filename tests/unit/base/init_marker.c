#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/init_marker.h"

/* It holds when the directory is moved, and not in a copy of it. */
static void expect_only_in_its_folder(const char *dir)
{
    char copy[] = "/tmp/holdfast-mark-XXXXXX", moved[64], link[64], text[256];

    cr_assert_not_null(mkdtemp(copy));
    snprintf(link, sizeof link, "%s/monitor.init", dir);
    ssize_t n = readlink(link, text, sizeof text - 1);
    cr_assert_gt(n, 0);
    text[n] = '\0';
    snprintf(link, sizeof link, "%s/monitor.init", copy);
    cr_assert_eq(symlink(text, link), 0);
    cr_assert(!init_namespace_has_processes(copy));
    init_marker_clear(copy);
    cr_assert_eq(rmdir(copy), 0);
    snprintf(moved, sizeof moved, "%s-moved", dir);
    cr_assert_eq(rename(dir, moved), 0);
    cr_assert(init_namespace_has_processes(moved));
    cr_assert_eq(rename(moved, dir), 0);
}

Test(init_marker, holds_until_that_very_process_is_gone)
{
    char dir[] = "/tmp/holdfast-mark-XXXXXX";
    pid_t child;

    cr_assert_not_null(mkdtemp(dir));
    cr_assert(!init_namespace_has_processes(dir));
    child = fork();
    if (child == 0) {
        pause();
        _exit(0);
    }
    cr_assert_eq(init_marker_record_pid(dir, child), 0);
    cr_assert(init_namespace_has_processes(dir)); /* This one lives in the same namespace. */
    expect_only_in_its_folder(dir);
    kill(child, SIGKILL);
    cr_assert_eq(waitid(P_PID, (id_t)child, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
    cr_assert(!init_namespace_has_processes(dir)); /* Dead, though not reaped. */
    waitpid(child, NULL, 0);
    cr_assert(!init_namespace_has_processes(dir));
    init_marker_clear(dir);
    cr_assert_eq(rmdir(dir), 0);
}
