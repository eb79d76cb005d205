/* A real monitor suspends real processes at lease expiry, and resumes or kills them. */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/os/process.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/os/cgroup.h"
#include "tests/unit/resources/world.h"

enum { APP = 7, OTHER = 8, GROUP = 3, INCARNATION = 42, LONG_MS = 600000 };

#define BEATS "echo $$ >pid; while :; do echo >>beats; sleep 0.01; done"

static struct world w;
static long pid;
static char cgroup[512];

static void lease(uint64_t incarnation, uint64_t until_ms)
{
    monitor_set_lease(w.link.monitor, incarnation, clock_boot_ms(), until_ms);
}

/* The lease gets no deadline, so that expire() can follow at any time. */
static void renew(void)
{
    lease(INCARNATION, 0);
}

static void expire(void)
{
    lease(INCARNATION, clock_boot_ms() - 1);
}

static void setup(void)
{
    char *own = cgroup_own();
    struct arena a = {0};

    if (own == NULL)
        cr_skip_test("no cgroup can be made here");
    free(own);
    if (mount_table_find_shared_storage(getpid(), &a) != NULL)
        cr_skip_test("this machine mounts a network file system");
    arena_release(&a);
    world_setup(&w);
    renew();
}

static struct monitor_order order_for(uint64_t id, const char *type)
{
    struct monitor_order order = world_default_order(&w, id, type);

    order.suspension = (struct monitor_suspension){.group = GROUP, .limit_ms = LONG_MS};
    return order;
}

/* A guardian kills at lease expiry until it has read the order that allows a suspension. */
static bool guardian_is_idle(void *unused)
{
    struct process_stat service;
    char path[64], status[512] = "";

    (void)unused;
    cr_assert(process_stat((pid_t)pid, &service));
    snprintf(path, sizeof path, "/proc/%d/status", (int)service.parent);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    cr_assert(fd >= 0 && read(fd, status, sizeof status - 1) > 0);
    close(fd);
    return strstr(status, "State:\tS") != NULL;
}

/* `name` and `value` are one more property, or NULL. */
static void start_with(struct monitor_order order, const char *command, const char *name,
                       const char *value)
{
    world_order(&w, order, "CommandLine", command, "CurrentDirectory", w.dir, name, value, NULL);
    world_wait_state(&w, APP, MONITOR_ONLINE);
    pid = world_read_pid(&w, "pid");
    world_wait_file(&w, "beats", "\n");
    world_settle(&w);
    world_wait(&w, guardian_is_idle, NULL, "an idle guardian");
    char *top = cgroup_mount_point(), *path = cgroup_path_of((pid_t)pid);
    snprintf(cgroup, sizeof cgroup, "%s%s", top, path);
    free(top);
    free(path);
}

static void start(void)
{
    start_with(order_for(APP, "process"), BEATS, NULL, NULL);
}

static off_t beats(void)
{
    struct stat file;

    cr_assert_eq(stat(world_path(&w, "beats"), &file), 0);
    return file.st_size;
}

static bool is_frozen(void *unused)
{
    char events[256];

    (void)unused;
    cr_assert(cgroup_read(cgroup, "cgroup.events", events, sizeof events), "it was killed");
    return strstr(events, "frozen 1") != NULL;
}

static bool is_suspended(void *unused)
{
    return is_frozen(unused) && world_resource(&w, APP)->suspended;
}

/* Returns the number of beats so far. */
static off_t suspend(void)
{
    expire();
    world_wait(&w, is_suspended, NULL, "the suspension");
    return beats();
}

static bool has_resumed(void *before)
{
    const struct monitor_resource *r = world_resource(&w, APP);

    cr_assert_eq(r->state, MONITOR_ONLINE, "%s", r->text);
    return !r->suspended && r->suspended_ms > 0 && beats() > *(off_t *)before;
}

static void resume(void)
{
    off_t before = beats();

    renew();
    world_wait(&w, has_resumed, &before, "the resumption");
    cr_assert(process_lives(pid));
}

static void expect_kill(const char *words)
{
    world_wait_state(&w, APP, MONITOR_FAILED);
    const struct monitor_resource *r = world_resource(&w, APP);

    cr_assert_eq(r->code, ERROR_CLUSTER_NODE_DOWN, "%s", r->text);
    cr_assert_not_null(strstr(r->text, words), "%s", r->text);
    cr_assert_not(r->suspended || process_lives(pid));
}

Test(suspension, only_a_valid_lease_thaws)
{
    world_share_mounts(); /* For a PID namespace, where that is permitted. */
    setup();
    start();
    for (unsigned i = 0; i < 3; i++) {
        off_t before = suspend();

        kill((pid_t)-pid, SIGCONT);
        expire(); /* A renewal that has come too late. */
        world_run_for(&w, 100);
        cr_assert_eq(beats(), before);
        resume();
    }
    world_teardown(&w);
}

/* runuser and nsenter stop themselves when they find that their child has stopped. Whether they
 * find it is a race, so this wrapper always does. */
Test(suspension, a_wrapper_that_stops_with_its_child_goes_on)
{
    setup();
    start_with(order_for(APP, "process"),
               "trap 'trap - CONT; kill -STOP $$; echo on >wrapper' CONT; (" BEATS ") & wait; wait",
               NULL, NULL);
    suspend();
    resume();
    world_wait_file(&w, "wrapper", "on");
    world_teardown(&w);
}

Test(suspension, the_lease_of_another_incarnation_kills)
{
    setup();
    start();
    off_t before = suspend();
    lease(INCARNATION + 1, 0);
    expect_kill("declared down");
    cr_assert_eq(beats(), before);
    world_teardown(&w);
}

Test(suspension, the_shortest_limit_kills_the_whole_group)
{
    setup();
    struct monitor_order other = order_for(OTHER, "dummy");

    other.suspension.limit_ms = 100;
    world_order(&w, other, NULL);
    world_wait_state(&w, OTHER, MONITOR_ONLINE);
    start();
    expire();
    expect_kill("another resource of its group");
    world_wait_state(&w, OTHER, MONITOR_FAILED);
    cr_assert_not_null(strstr(world_resource(&w, OTHER)->text, "SuspendTimeout"));
    world_teardown(&w);
}

Test(suspension, a_starting_resource_has_only_its_own_group_stopped)
{
    setup();
    struct monitor_order stranger = order_for(OTHER, "dummy");

    stranger.suspension.group++;
    world_order(&w, stranger, "HangOnline", "1", NULL);
    start();
    suspend();
    world_wait_state(&w, OTHER, MONITOR_FAILED);
    resume();
    world_order(&w, order_for(OTHER, "dummy"), "HangOnline", "1", NULL);
    world_wait_state(&w, OTHER, MONITOR_ONLINE_PENDING);
    expire();
    expect_kill("lease expired");
    world_teardown(&w);
}

/* If this process is slow, the monitor acts before it is frozen, with the same result. */
static long expire_without_monitor(void)
{
    long monitor = world_monitor_pid(&w);

    lease(INCARNATION, clock_boot_ms() + 500);
    world_settle(&w);
    process_freeze(monitor);
    return monitor;
}

Test(suspension, the_guardian_of_a_frozen_monitor_freezes)
{
    setup();
    start();
    long monitor = expire_without_monitor();
    world_wait(&w, is_frozen, NULL, "the freeze");
    process_thaw(monitor);
    resume();
    world_teardown(&w);
}

Test(suspension, the_guardian_of_a_frozen_monitor_keeps_the_limit)
{
    setup();
    struct monitor_order order = order_for(APP, "process");

    order.suspension.limit_ms = 100;
    start_with(order, BEATS, NULL, NULL);
    long monitor = expire_without_monitor();
    world_wait_dead(&w, pid);
    process_thaw(monitor);
    expect_kill("SuspendTimeout");
    world_teardown(&w);
}

Test(suspension, an_old_order_to_resume_thaws_nothing)
{
    setup();
    start();
    off_t before = suspend();
    long guardian = process_parent(pid);

    process_freeze(guardian);
    lease(INCARNATION, clock_boot_ms() + 500);
    world_settle(&w);
    world_settle(&w);
    process_freeze(world_monitor_pid(&w));
    world_run_for(&w, 600);
    process_thaw(guardian);
    world_run_for(&w, 100);
    cr_assert_eq(beats(), before);
    process_thaw(world_monitor_pid(&w));
    resume();
    world_teardown(&w);
}

Test(suspension, a_killed_monitor_takes_the_frozen_service_along)
{
    setup();
    start();
    off_t before = suspend();
    long monitor = world_monitor_pid(&w);

    world_link_close(&w, &w.link);
    kill((pid_t)monitor, SIGKILL);
    world_wait_dead(&w, pid);
    cr_assert_eq(beats(), before);
    world_link_open(&w, &w.link);
    world_teardown(&w);
}

Test(suspension, a_process_outside_the_cgroup_makes_it_a_kill)
{
    char number[24];

    setup();
    start();
    snprintf(number, sizeof number, "%ld", pid);
    cr_assert(cgroup_write(cgroup, "../cgroup.procs", number));
    expire();
    expect_kill("has left its cgroup");
    world_teardown(&w);
}

Test(suspension, a_graceful_stop_waits_for_the_lease)
{
    setup();
    start_with(order_for(APP, "process"), "trap 'echo clean >end; exit' TERM; " BEATS,
               "StopTimeout", "60000");
    suspend();
    world_offline(&w, APP);
    world_wait_state(&w, APP, MONITOR_OFFLINE_PENDING);
    renew();
    world_wait_state(&w, APP, MONITOR_OFFLINE);
    cr_assert_eq(world_resource(&w, APP)->code, 0);
    world_wait_file(&w, "end", "clean");
    world_teardown(&w);
}

static void start_with_stop_command(bool requested)
{
    struct monitor_order order = order_for(APP, "process");

    order.budget_ms = LONG_MS;
    order.suspension.requested = requested;
    start_with(order, BEATS, "StopCommand", "echo ran >stop; exit 1");
}

Test(suspension, a_stop_command_runs_by_default)
{
    setup();
    start_with_stop_command(false);
    expire();
    expect_kill("lease expired");
    world_wait_file(&w, "stop", "ran");
    world_teardown(&w);
}

Test(suspension, no_stop_command_follows_one_on_request)
{
    setup();
    start_with_stop_command(true);
    off_t before = suspend();
    monitor_terminate(w.link.monitor, APP);
    world_wait_state(&w, APP, MONITOR_OFFLINE);
    cr_assert_null(world_read(&w, "stop"));
    cr_assert_eq(beats(), before);
    world_teardown(&w);
}

Test(suspension, a_check_that_was_under_way_is_repeated)
{
    setup();
    struct monitor_order order = order_for(APP, "process");

    order.is_alive_ms = 10;
    start_with(order, BEATS, "CheckCommand", "printf x >>checks; exec sleep 600");
    world_wait_file(&w, "checks", "x");
    suspend();
    resume();
    world_wait_file(&w, "checks", "xx");
    char *log = world_read(&w, "monitor.log");
    cr_assert_null(strstr(log, "CheckCommand"), "%s", log);
    free(log);
    world_teardown(&w);
}

static bool is_unsuspendable(void *unused)
{
    (void)unused;
    return world_resource(&w, APP)->unsuspendable != NULL;
}

/* The mount has no server: only its line in the table counts. */
Test(suspension, a_network_file_system_that_is_mounted_later_prevents_it)
{
    int fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
    char options[80];

    if (fuse < 0 || !world_share_mounts())
        cr_skip_test("nothing can be mounted here");
    setup();
    start();
    snprintf(options, sizeof options, "fd=%d,rootmode=40000,user_id=0,group_id=0", fuse);
    cr_assert_eq(mkdir(world_path(&w, "share"), 0700), 0);
    cr_assert_eq(mount("none", world_path(&w, "share"), "fuse.sshfs", 0, options), 0);
    close(fuse);
    world_wait(&w, is_unsuspendable, NULL, "the new rating");
    expire();
    expect_kill("lease expired");
    cr_assert_eq(umount2(world_path(&w, "share"), MNT_DETACH), 0);
    world_teardown(&w);
}

/* These upload a file when it is closed, so a late kill would overwrite the successor's version. */
Test(suspension, file_systems_that_write_at_close_are_shared_storage)
{
    static const char *const types[] = {"afs", "fuse.s3fs", "fuse.rclone", "fuse.gcsfuse"};

    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        cr_expect(mount_is_shared_storage(&(struct mount_entry){.type = types[i], .source = "x"}),
                  "%s", types[i]);
    cr_expect(mount_is_shared_storage(&(struct mount_entry){.type = "fuse", .source = "http://x"}));
    cr_expect_not(mount_is_shared_storage(&(struct mount_entry){.type = "fuse", .source = "x"}));
    cr_expect_not(
        mount_is_shared_storage(&(struct mount_entry){.type = "fuse.lxcfs", .source = "lxcfs"}));
}
