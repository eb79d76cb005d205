/* A process that is stopped in the place of a disk that hangs. */
#include "resources/monitor/mark_writer.h"

#include <criterion/criterion.h>
#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/os/reset_mark.h"
#include "tests/lib/in_time.h"

enum { SHORT_MS = 5000 };

static char dir[64], lock_path[96];
static int lock;
static struct mark_writer *writer;

static bool has_lock_open(const char *pid)
{
    char path[300], target[300];
    const struct dirent *entry;
    bool found = false;

    snprintf(path, sizeof path, "/proc/%.20s/fd", pid);
    DIR *all = opendir(path);
    while (all != NULL && !found && (entry = readdir(all)) != NULL) {
        ssize_t len = readlinkat(dirfd(all), entry->d_name, target, sizeof target - 1);
        target[len > 0 ? len : 0] = '\0';
        found = strcmp(target, lock_path) == 0;
    }
    if (all != NULL)
        closedir(all);
    return found;
}

static pid_t writer_pid(void)
{
    DIR *proc = opendir("/proc");
    const struct dirent *entry;
    pid_t found = 0;

    while (found == 0 && (entry = readdir(proc)) != NULL)
        if (isdigit((unsigned char)entry->d_name[0]) && atoi(entry->d_name) != getpid() &&
            has_lock_open(entry->d_name))
            found = atoi(entry->d_name);
    closedir(proc);
    return found;
}

static void setup(void)
{
    strcpy(dir, "/tmp/holdfast-mark-XXXXXX");
    cr_assert_not_null(mkdtemp(dir));
    snprintf(lock_path, sizeof lock_path, "%s/monitor.lock", dir);
    lock = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    cr_assert_eq(flock(lock, LOCK_EX), 0);
    writer = mark_writer_open(dir, lock);
}

/* As by the end of the monitor. Waits for whoever comes next. */
static void end(void)
{
    mark_writer_close(writer);
    writer = NULL;
    close(lock);
    lock = open(lock_path, O_RDWR | O_CLOEXEC);
    cr_assert_eq(flock(lock, LOCK_EX), 0);
}

static void teardown(void)
{
    mark_writer_close(writer);
    close(lock);
    unlink(lock_path);
    (void)reset_mark_clear(dir);
    cr_assert_eq(rmdir(dir), 0);
}

TestSuite(mark_writer, .init = setup, .fini = teardown, .timeout = 60);

static void put(bool set)
{
    uint32_t rc;

    while ((rc = mark_writer_set_or_clear(writer, set)) == ERROR_IO_PENDING)
        usleep(1000);
    cr_assert_eq(rc, 0);
}

Test(mark_writer, what_it_says_is_done)
{
    put(true);
    cr_expect(reset_mark_is_set(dir));
    put(true);
    cr_expect(reset_mark_is_set(dir));
    put(false);
    cr_expect_not(reset_mark_is_set(dir));
}

Test(mark_writer, a_mark_that_has_vanished_is_set_again)
{
    put(true);
    cr_assert_eq(reset_mark_clear(dir), 0);
    while (!reset_mark_is_set(dir))
        usleep(1000);
    put(false);
    end();
    cr_expect_not(reset_mark_is_set(dir));
}

Test(mark_writer, nobody_waits_while_the_disk_hangs_and_the_last_word_counts)
{
    uint64_t began_ms = clock_boot_ms();
    pid_t pid = writer_pid();

    cr_assert_eq(kill(pid, SIGSTOP), 0);
    for (unsigned i = 0; i < 20; i++) {
        cr_expect_eq(mark_writer_set_or_clear(writer, true), ERROR_IO_PENDING);
        cr_expect_eq(mark_writer_set_or_clear(writer, false), ERROR_IO_PENDING);
    }
    cr_expect(in_time(began_ms, SHORT_MS));
    kill(pid, SIGCONT);
    put(true);
    cr_expect(reset_mark_is_set(dir));
    put(false);
    cr_expect_not(reset_mark_is_set(dir));
}

/* Invariant: once the lock is free the mark does not change. */
Test(mark_writer, the_next_monitor_waits_until_the_mark_is_cleared)
{
    pid_t pid = writer_pid();

    put(true);
    cr_assert_eq(kill(pid, SIGSTOP), 0);
    cr_expect_eq(mark_writer_set_or_clear(writer, false), ERROR_IO_PENDING);
    mark_writer_close(writer);
    writer = NULL;
    close(lock);
    lock = open(lock_path, O_RDWR | O_CLOEXEC);
    cr_expect_neq(flock(lock, LOCK_EX | LOCK_NB), 0);
    cr_expect(reset_mark_is_set(dir));
    kill(pid, SIGCONT);
    end();
    cr_expect_not(reset_mark_is_set(dir));
}

Test(mark_writer, a_mark_that_the_monitor_did_not_live_to_hear_of_is_cleared)
{
    pid_t pid = writer_pid();

    cr_assert_eq(kill(pid, SIGSTOP), 0);
    cr_expect_eq(mark_writer_set_or_clear(writer, true), ERROR_IO_PENDING);
    mark_writer_close(writer);
    writer = NULL;
    kill(pid, SIGCONT);
    end();
    cr_expect_not(reset_mark_is_set(dir));
}

Test(mark_writer, a_mark_that_was_heard_of_stays_when_the_monitor_dies)
{
    put(true);
    end();
    cr_expect(reset_mark_is_set(dir));
}

Test(mark_writer, one_that_was_killed_is_done_without)
{
    kill(writer_pid(), SIGKILL);
    while (writer_pid() != 0)
        usleep(1000);
    cr_expect_eq(mark_writer_set_or_clear(writer, true), 0);
    cr_expect(reset_mark_is_set(dir));
}
