/* Services in a PID namespace: none outlives Holdfast, and they notice little of it. */
#include <criterion/criterion.h>
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "resources/guardian/pid_namespace.h"
#include "tests/unit/resources/world.h"

enum { RES = 7 };

/* In the test's directory; `more`: another property. */
static uint64_t serve(struct world *w, uint64_t id, const char *command, const char *more,
                      const char *value)
{
    char *mark = xasprintf("TEST_DIR=%s", w->dir);
    uint64_t operation =
        world_online(w, id, "process", "CommandLine", command, "CurrentDirectory", w->dir,
                     "Environment", mark, more == NULL ? NULL : more, value, NULL);

    free(mark);
    return operation;
}

static void setup(struct world *w)
{
    if (geteuid() != 0 || !world_share_mounts())
        cr_skip_test("needs root and mounts of its own");
    world_setup(w);
    cr_assert_null(monitor_exposed(w->link.monitor));
    cr_assert_neq(world_init_pid(w), 0);
}

static void stop(struct world *w, uint64_t id)
{
    world_offline(w, id);
    world_wait_state(w, id, MONITOR_OFFLINE);
}

#define ESCAPE "(setsid sh -c 'trap \"\" TERM HUP; echo $$ > escaped; exec sleep 1000' &); "

static bool was_gone(void *data)
{
    return ((struct world_link *)data)->gone > 0;
}

static bool was_ready_twice(void *data)
{
    return ((struct world_link *)data)->ready > 1;
}

/* All but this process, which is in the daemon's place; at once: stopped first, none of them
 * cleans up after another. */
static void kill_all_of_holdfast(struct world *w, long pid)
{
    const long all[] = {process_parent(pid), world_monitor_pid(w), world_init_pid(w)};
    const int signals[] = {SIGSTOP, SIGKILL};

    for (unsigned i = 0; i < 6; i++) {
        if (all[i % 3] != 0)
            kill((pid_t)all[i % 3], signals[i / 3]);
    }
}

static ino_t namespace_of(long pid, const char *name)
{
    char path[64];
    struct stat st;

    snprintf(path, sizeof path, "/proc/%ld/ns/%s", pid, name);
    cr_assert_eq(stat(path, &st), 0);
    return st.st_ino;
}

/* Otherwise the kernel cannot give the monitor a thread for libuv's io_uring, and libuv aborts. */
Test(pid_namespace, the_monitor_aims_at_it_only_for_a_fork)
{
    struct world w;

    setup(&w);
    world_online(&w, 1, "process", "CommandLine", "exec sleep 1000", NULL);
    world_wait_state(&w, 1, MONITOR_ONLINE);
    long monitor = world_monitor_pid(&w);
    cr_expect_eq(namespace_of(monitor, "pid_for_children"), namespace_of(monitor, "pid"));
    world_teardown(&w);
}

Test(pid_namespace, nothing_goes_on_when_all_of_holdfast_is_killed_at_once)
{
    struct world w;
    uint64_t since_ms;
    long pid, escaped;

    setup(&w);
    serve(&w, RES, ESCAPE "exec sleep 1000", NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    pid = world_resource(&w, RES)->pid;
    escaped = world_read_pid(&w, "escaped");
    cr_assert(process_lives(escaped));
    since_ms = clock_boot_ms();
    kill_all_of_holdfast(&w, pid);
    while (process_lives(pid) || process_lives(escaped))
        cr_assert_lt(clock_boot_ms() - since_ms, 60000, "a service runs on");
    printf("all was gone after %u ms\n", (unsigned)(clock_boot_ms() - since_ms));
    world_wait(&w, was_gone, &w.link, "gone()"); /* Which asserts that no process is left. */
    world_wait(&w, was_ready_twice, &w.link, "a new monitor");
    world_teardown(&w);
}

/* The daemon was killed, too: nobody hears of it before the next monitor. */
Test(pid_namespace, one_that_wants_the_machines_processes_goes_on_until_the_next_monitor)
{
    struct world w;
    long pid, escaped;
    char command[160], *text;

    setup(&w);
    snprintf(command, sizeof command, ESCAPE "kill -0 %d && exec sleep 1000", (int)getpid());
    serve(&w, RES, command, "HostProcesses", "1");
    world_wait_state(&w, RES, MONITOR_ONLINE);
    pid = world_resource(&w, RES)->pid;
    world_wait_file(&w, "escaped", "\n");
    text = world_read(&w, "escaped");
    escaped = atol(text); /* One number, as it is outside. */
    free(text);
    world_link_close(&w, &w.link);
    kill_all_of_holdfast(&w, pid);
    while (process_lives(pid))
        usleep(1000);
    cr_assert(process_lives(escaped));
    world_link_open(&w, &w.link);
    cr_assert(!process_lives(escaped));
    world_teardown(&w);
}

Test(pid_namespace, the_main_process_has_one_number_inside_and_outside)
{
    struct world w;
    char number[32];

    setup(&w);
    serve(&w, RES,
          "echo $$ $(readlink /proc/self/../$$/comm; cat /proc/$$/comm) > pid; exec sleep 9999",
          NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    snprintf(number, sizeof number, "%ld sh\n", world_resource(&w, RES)->pid);
    world_wait_file(&w, "pid", number);
    stop(&w, RES);
    world_teardown(&w);
}

Test(pid_namespace, services_see_each_other_but_not_the_machine)
{
    struct world w;
    char command[160];

    setup(&w);
    serve(&w, RES, "exec sleep 1000", NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    snprintf(command, sizeof command,
             "kill -0 %ld && test -d /proc/%ld && ! test -d /proc/%d && : > good; exec sleep 1000",
             world_resource(&w, RES)->pid, world_resource(&w, RES)->pid, (int)getpid());
    serve(&w, RES + 1, command, NULL, NULL);
    world_wait_file(&w, "good", "");
    stop(&w, RES);
    stop(&w, RES + 1);
    world_teardown(&w);
}

/* One service mounts a file system, others and the machine use it. */
Test(pid_namespace, mounts_are_shared_with_the_machine)
{
    struct world w;

    setup(&w);
    serve(&w, RES, "mkdir disk && mount -t tmpfs none disk && : > disk/mounted; exec sleep 1000",
          "StopCommand", "umount disk && kill $(pidof sleep)");
    world_wait_file(&w, "disk/mounted", "");
    serve(&w, RES + 1, "cp disk/mounted disk/seen; exec sleep 1000", NULL, NULL);
    world_wait_file(&w, "disk/seen", "");
    stop(&w, RES + 1);
    stop(&w, RES);
    cr_assert_null(world_read(&w, "disk/mounted"));
    world_teardown(&w);
}

Test(pid_namespace, when_its_pid_1_is_killed_services_fail_and_can_start_again)
{
    struct world w;
    uint64_t up;
    long init;

    setup(&w);
    serve(&w, RES, ESCAPE "exec sleep 1000", NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    init = world_init_pid(&w);
    kill((pid_t)init, SIGKILL);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_assert_eq(world_processes(&w), 1);
    up = serve(&w, RES, "exec sleep 1000", NULL, NULL);
    world_wait_life(&w, RES, up, MONITOR_ONLINE);
    cr_assert_neq(world_init_pid(&w), init);
    cr_assert_neq(world_init_pid(&w), 0);
    cr_assert_eq(w.link.gone, 0);
    world_teardown(&w);
}

/* What is wrong with the machine now, not what else might be. */
Test(pid_namespace, a_service_that_gets_no_new_one_fails_and_says_why)
{
    const struct monitor_resource *r;
    struct world w;
    uint64_t up;

    setup(&w);
    serve(&w, RES, "exec sleep 1000", NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    cr_assert_eq(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
    kill((pid_t)world_init_pid(&w), SIGKILL);
    world_wait_state(&w, RES, MONITOR_FAILED);
    up = serve(&w, RES, "exec sleep 1000", NULL, NULL);
    world_wait_life(&w, RES, up, MONITOR_FAILED);
    r = world_resource(&w, RES);
    cr_expect_not_null(strstr(r->text, "mount --make-rshared /"), "%s", r->text);
    cr_assert_eq(mount(NULL, "/", NULL, MS_REC | MS_SHARED, NULL), 0);
    up = serve(&w, RES, "exec sleep 1000", NULL, NULL);
    world_wait_life(&w, RES, up, MONITOR_ONLINE);
    world_teardown(&w);
}

/* Shared mounts alone would not help. */
Test(pid_namespace, an_ordinary_user_with_private_mounts_is_told_that_root_is_needed)
{
    struct pid_namespace *space = NULL;
    char why[400] = "";

    if (geteuid() != 0 || !world_share_mounts() ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
        cr_skip_test("needs root and mounts of its own");
    cr_assert_eq(seteuid(65534), 0);
    cr_expect_eq(pid_namespace_open("/nowhere", -1, &space, why, sizeof why), ERROR_NOT_SUPPORTED);
    cr_assert_eq(seteuid(0), 0);
    cr_expect_not_null(strstr(why, "run holdfastd as root"), "%s", why);
}

/* Not "run holdfastd as root". */
Test(pid_namespace, a_lack_of_files_is_not_taken_for_a_lack_of_rights)
{
    struct pid_namespace *space = NULL;
    struct rlimit limit;
    char why[400] = "";
    int next;

    if (geteuid() != 0 || !world_share_mounts())
        cr_skip_test("needs root and mounts of its own");
    next = dup(STDERR_FILENO);
    close(next);
    cr_assert_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = (rlim_t)next + 2; /* For two files, but not for a pipe after them. */
    cr_assert_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    cr_expect_eq(pid_namespace_open("/nowhere", -1, &space, why, sizeof why),
                 ERROR_TOO_MANY_OPEN_FILES);
    cr_expect_str_eq(why, "holdfastd cannot create a PID namespace: Too many open files");
}

Test(pid_namespace, what_a_killed_guardian_leaves_is_ended_and_nothing_else)
{
    struct world w;
    long escaped;

    setup(&w);
    serve(&w, RES, ESCAPE "exec sleep 1000", NULL, NULL);
    serve(&w, RES + 1, "(setsid sleep 1000 &); exec sleep 1000", NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    world_wait_state(&w, RES + 1, MONITOR_ONLINE);
    escaped = world_read_pid(&w, "escaped");
    kill((pid_t)process_parent(world_resource(&w, RES)->pid), SIGKILL);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_assert(!process_lives(escaped));
    cr_assert_eq(world_resource(&w, RES + 1)->state, MONITOR_ONLINE);
    cr_assert(process_lives(world_resource(&w, RES + 1)->pid));
    world_teardown(&w);
}

/* The monitor's death alone, its guardian frozen: PID 1 sees to the end. */
Test(pid_namespace, a_frozen_guardian_does_not_keep_its_service_from_ending_with_the_monitor)
{
    struct world w;
    long pid;

    setup(&w);
    serve(&w, RES, "exec sleep 1000", NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    pid = world_resource(&w, RES)->pid;
    kill((pid_t)process_parent(pid), SIGSTOP);
    kill((pid_t)world_monitor_pid(&w), SIGKILL);
    world_wait(&w, was_gone, &w.link, "gone()");
    cr_assert(!process_lives(pid));
    world_wait(&w, was_ready_twice, &w.link, "a new monitor");
    world_teardown(&w);
}

Test(pid_namespace, where_there_can_be_none_the_monitor_says_why_and_serves)
{
    struct world w;

    if (geteuid() != 0 || !world_share_mounts() ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
        cr_skip_test("needs root and mounts of its own");
    world_setup(&w);
    cr_assert_eq(world_init_pid(&w), 0);
    cr_assert_not_null(strstr(monitor_exposed(w.link.monitor), "mount --make-rshared /"));
    world_wait_file(&w, "monitor.log", "mount --make-rshared /");
    serve(&w, RES, "exec sleep 1000", NULL, NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    world_teardown(&w);
}
