/* The table of holds, and the ending of processes and cgroups that it names. */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/memory.h"
#include "resources/guardian/cleanup/process.h"
#include "resources/os/cgroup.h"

TestSuite(holds, .timeout = 60);

static int table_new(void)
{
    char path[64];
    int fd;

    snprintf(path, sizeof path, "/tmp/holdfast-holds-test-%d", (int)getpid());
    fd = holds_create_file(path);
    cr_assert_geq(fd, 0);
    cr_assert(holds_create_file(path) < 0 && errno == EEXIST, "a table is never recreated");
    unlink(path);
    return fd;
}

static void take(int fd, uint32_t kind, const char *path)
{
    struct hold hold;

    memset(&hold, 0, sizeof hold);
    hold.kind = kind;
    snprintf(hold.path, sizeof hold.path, "%s", path);
    cr_assert(holds_add(fd, &hold));
}

/* The child is the leader of a process group. */
static pid_t sleeper(void)
{
    pid_t pid = fork();

    if (pid == 0) {
        for (;;)
            pause();
    }
    cr_assert_eq(setpgid(pid, pid), 0);
    return pid;
}

static int end_signal(pid_t pid)
{
    int status;

    kill(pid, SIGUSR1);
    cr_assert_eq(waitpid(pid, &status, 0), pid);
    return WTERMSIG(status);
}

Test(holds, an_equal_one_is_taken_once_and_a_full_table_refuses)
{
    int fd = table_new();

    for (unsigned i = 0; i < 2 * HOLDS_MAX; i++)
        take(fd, HOLD_UNDO, (char[]){(char)('a' + i / 2), '\0'});
    cr_expect(!holds_add(fd, &(struct hold){.kind = HOLD_PERMIT}) && errno == ENOSPC);
    holds_drop(fd, HOLD_PERMIT);
    cr_expect_not(holds_are_empty(fd));
    holds_drop(fd, HOLD_UNDO);
    cr_expect(holds_are_empty(fd));
}

Test(holds, stay_until_they_are_dropped_and_undo_is_left_to_the_driver)
{
    char permit[] = "/tmp/holdfast-permit-XXXXXX", text[128];
    int fd = table_new();

    close(mkstemp(permit));
    take(fd, HOLD_UNDO, "");
    take(fd, HOLD_PERMIT, permit);
    cr_expect(holds_run_all_cleanups(fd, false));
    cr_expect_neq(access(permit, F_OK), 0);
    describe_pending_cleanup(fd, text, sizeof text);
    cr_expect_not_null(strstr(text, permit));
    cr_expect(holds_run_all_cleanups(fd, true));
    cr_expect_not(holds_find(fd, HOLD_PERMIT, NULL));
    cr_expect(holds_find(fd, HOLD_UNDO, NULL));
}

Test(holds, one_that_cannot_be_ended_is_kept)
{
    int fd = table_new();

    take(fd, HOLD_PERMIT, "/tmp"); /* unlink() removes no directory. */
    cr_expect_not(holds_run_all_cleanups(fd, true));
    cr_expect(holds_find(fd, HOLD_PERMIT, NULL));
}

Test(holds, one_of_a_newer_driver_counts)
{
    int fd = table_new();
    char text[128];

    take(fd, HOLD_KIND_COUNT + 5, "");
    cr_expect(holds_run_all_cleanups(fd, true));
    cr_expect_not(holds_are_empty(fd));
    describe_pending_cleanup(fd, text, sizeof text);
    cr_expect_not_null(strstr(text, "newer version of the driver"));
}

Test(holds, orders_are_read_back_unless_they_are_cut_short)
{
    struct bytes order = BYTES_INIT, read = BYTES_INIT;
    int fd = table_new();
    uint64_t second;

    bytes_append(&order, "stop", 4);
    cr_expect_eq(holds_append_request(fd, &order), HOLDS_FIRST_ORDER);
    second = holds_append_request(fd, &order);
    cr_assert(holds_read_request(fd, second, &read));
    cr_expect(read.len == 4 && memcmp(read.data, "stop", 4) == 0);
    cr_assert_eq(ftruncate(fd, lseek(fd, 0, SEEK_END) - 1), 0);
    cr_expect_not(holds_read_request(fd, second, &read));
    cr_expect(holds_are_empty(fd));
    bytes_release(&order);
    bytes_release(&read);
}

Test(holds, a_monitor_finds_only_the_files_of_its_folder)
{
    char *dir = xasprintf("/test/%d", (int)getpid()), *path = holds_file_path(dir, 7), **own,
         **other;

    close(holds_create_file(path));
    own = holds_list_leftover_files(dir);
    other = holds_list_leftover_files("/test/other");
    unlink(path);
    cr_expect_str_eq(own[0], path);
    cr_expect(own[1] == NULL && other[0] == NULL);
    free(own[0]);
    free(own);
    free(other);
    free(path);
    free(dir);
}

Test(holds, a_process_is_killed_and_need_not_be_reaped)
{
    pid_t pid = sleeper();
    struct hold hold;

    cr_assert(hold_process_init(&hold, pid));
    while (!hold_process_kill(&hold))
        usleep(1000);
    cr_expect_eq(end_signal(pid), SIGKILL);
    cr_expect(hold_process_kill(&hold));
    cr_expect_not(hold_process_init(&hold, pid));
    cr_expect_not(hold_process_init(&hold, 1));
}

Test(holds, a_later_process_with_the_same_id_is_spared)
{
    pid_t pid = sleeper();
    struct hold hold;

    cr_assert(hold_process_init(&hold, pid));
    hold.process.start_ticks--;
    cr_expect(hold_process_kill(&hold));
    cr_expect_eq(end_signal(pid), SIGUSR1);
}

Test(holds, a_program_is_killed_only_while_it_is_noted)
{
    pid_t done = sleeper(), running = sleeper();
    int fd = table_new();

    holds_record_program(fd, done);
    holds_record_program(fd, 0);
    holds_kill_program(fd);
    cr_expect_eq(end_signal(done), SIGUSR1);
    holds_record_program(fd, running);
    holds_kill_program(fd);
    cr_expect_eq(end_signal(running), SIGKILL);
}

Test(holds, a_cgroup_is_emptied)
{
    struct hold hold = {.kind = HOLD_CGROUP};
    char *own = cgroup_own(), number[16];
    pid_t pid;

    if (own == NULL)
        cr_skip_test("no cgroups can be made here");
    snprintf(hold.path, sizeof hold.path, "%s/holdfast-test-%d", own, (int)getpid());
    free(own);
    cr_expect(hold_cgroup_kill(&hold), "one that is missing is empty");
    cr_assert(cgroup_make(hold.path));
    pid = sleeper();
    snprintf(number, sizeof number, "%d", (int)pid);
    cr_expect(cgroup_write(hold.path, "cgroup.procs", number));
    while (!hold_cgroup_kill(&hold))
        usleep(1000);
    cr_expect_eq(end_signal(pid), SIGKILL);
    cr_expect(cgroup_remove(hold.path));
}
