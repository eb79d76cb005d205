/* Generic Application: its account, files and limits, its stop signal, and one-shot commands. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "resources/os/cgroup.h"
#include "resources/os/cgroup_limits.h"
#include "resources/schema/rlimits.h"
#include "tests/unit/resources/world.h"

enum { RES = 7, LONG_MS = 600000 };

#define SERVICE(w, command, ...)                                                              \
    world_online((w), RES, "process", "CommandLine", (command), "CurrentDirectory", (w)->dir, \
                 __VA_ARGS__, NULL)

static void expect_end(struct world *w, enum monitor_resource_state state, const char *words)
{
    world_wait_state(w, RES, state);
    cr_expect_not_null(strstr(world_resource(w, RES)->text, words), "\"%s\" lacks \"%s\"",
                       world_resource(w, RES)->text, words);
}

static void expect_failure(struct world *w, uint64_t operation, const char *words)
{
    world_wait_life(w, RES, operation, MONITOR_FAILED);
    expect_end(w, MONITOR_FAILED, words);
}

static void expect_file(struct world *w, const char *name, const char *expected)
{
    char *text = world_read(w, name);

    cr_expect_str_eq(text != NULL ? text : "(missing)", expected);
    free(text);
}

/* Returns the path, to free. */
static char *write_file(struct world *w, const char *name, const char *text)
{
    FILE *f = fopen(world_path(w, name), "w");

    fputs(text, f);
    fclose(f);
    return xstrdup(world_path(w, name));
}

Test(process_options, group_replaces_that_of_the_user)
{
    struct world w;

    if (geteuid() != 0)
        cr_skip_test("only root can change its group");
    world_setup(&w);
    chmod(w.dir, 0777);
    expect_failure(&w,
                   SERVICE(&w, "id -un >who; id -Gn >>who", "User", "nobody", "Group", "daemon"),
                   "status 0");
    expect_file(&w, "who", "nobody\ndaemon\n");
    expect_failure(&w, SERVICE(&w, "id -gn >alone", "Group", "daemon"), "status 0");
    expect_file(&w, "alone", "daemon\n");
    expect_failure(&w, SERVICE(&w, "true", "Group", "no-such"), "this node has no group no-such");
    world_teardown(&w);
}

Test(process_options, environment_files_are_read_like_systemds)
{
    struct world w;
    char *path;

    world_setup(&w);
    path = write_file(&w, "variables",
                      "# A=comment\n\n  export A = two words \r\nB=\"x \\\"y\\\" \\n $A \"\n"
                      "if true; then\nC='one\ntwo\\'\nD=joi\\\nned\nE=\nHOLDFAST_TOKEN=1\nF=last");
    expect_failure(
        &w,
        SERVICE(&w, "printf '%s|' \"$A\" \"$B\" \"$C\" $D \"${E-unset}\" $F $HOLDFAST_TOKEN >out",
                "Environment", "A=overridden", "EnvironmentFiles", path),
        "status 0");
    expect_file(&w, "out", "two words|x \"y\" \\n $A |one\ntwo\\|joined||last|7777|");
    expect_failure(&w, SERVICE(&w, "exit 4", "EnvironmentFiles", "-/no/such"), "status 4");
    expect_failure(&w, SERVICE(&w, "true", "EnvironmentFiles", "/no/such"),
                   "the environment file /no/such cannot be read");
    expect_failure(&w, SERVICE(&w, "true", "EnvironmentFiles", "/dev/zero"), "File too large");
    expect_failure(&w, SERVICE(&w, "true", "EnvironmentFiles", "relative"), "begins with /");
    cr_expect_eq(world_resource(&w, RES)->refusal, MONITOR_REFUSES_NODES);
    free(path);
    world_teardown(&w);
}

Test(process_options, a_failure_names_the_flaw_of_a_file)
{
    struct world w;

    world_setup(&w);
    char *open_quote = write_file(&w, "open", "A=1\nB=\"x\nC=2\n");
    char *comment = write_file(&w, "comment", "PORT=1 # first\n");
    char *script = write_file(&w, "script", "#!/bin/sh\r\nexec sleep 1000\r\n");

    cr_assert_eq(chmod(script, 0755), 0);
    expect_failure(&w, SERVICE(&w, "exec sleep 1000", "EnvironmentFiles", open_quote),
                   "line 2: a quote is not closed");
    expect_failure(&w, SERVICE(&w, "exit 3", "EnvironmentFiles", comment), "line 1: the #");
    expect_failure(&w, SERVICE(&w, script, "Environment", "A=1"), "has Windows line endings");
    free(open_quote);
    free(comment);
    free(script);
    world_teardown(&w);
}

Test(process_options, a_command_that_looks_for_other_processes_gets_a_hint)
{
    struct world w;

    world_setup(&w);
    expect_failure(&w, SERVICE(&w, "pgrep -x no-such-one", "HostProcesses", "0"),
                   "set HostProcesses=on if pgrep");
    world_teardown(&w);
}

Test(process_options, a_file_that_hangs_holds_up_nothing_else)
{
    struct world w;

    world_setup(&w);
    cr_assert_eq(mkfifo(world_path(&w, "fifo"), 0600), 0);
    SERVICE(&w, "exec sleep 1000", "EnvironmentFiles", world_path(&w, "fifo"), "StopTimeout", "1");
    world_online(&w, RES + 1, "process", "CommandLine", "exec sleep 1000", NULL);
    world_wait_state(&w, RES + 1, MONITOR_ONLINE);
    cr_expect_eq(world_resource(&w, RES)->state, MONITOR_ONLINE_PENDING);
    world_offline(&w, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    world_teardown(&w);
}

Test(process_options, rlimits_are_read)
{
    static const char *const wrong[] = {
        "files=1",  "nofile",    "nofile=",      "nofile=-1",       "nofile=2:1",
        "nofile=K", "nofile=1X", "nofile=1:2:3", "as=99999999999G", "as=99999999999999999999"};
    struct rlimit_setting s;

    cr_assert_null(rlimit_parse("MEMLOCK=64M:unlimited", &s));
    cr_expect(s.resource == RLIMIT_MEMLOCK && s.limit.rlim_cur == 64 << 20 &&
              s.limit.rlim_max == RLIM_INFINITY);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        cr_expect_not_null(rlimit_parse(wrong[i], &s), "%s", wrong[i]);
}

Test(process_options, rlimits_are_set_or_refused)
{
    struct world w;

    world_setup(&w);
    expect_failure(&w, SERVICE(&w, "echo $(ulimit -Sn; ulimit -Hn) >out", "Limits", "nofile=77:99"),
                   "status 0");
    expect_file(&w, "out", "77 99\n");
    expect_failure(&w, SERVICE(&w, "true", "Limits", "nofile=unlimited"),
                   "the limit nofile=unlimited cannot be set");
    expect_failure(&w, SERVICE(&w, "true", "Limits", "files=1"), "property Limits");
    world_teardown(&w);
}

Test(process_options, stop_signal_comes_instead_of_sigterm)
{
    struct world w;

    world_setup(&w);
    SERVICE(&w, "trap 'echo INT >got; exit' INT; echo up >up; while :; do sleep 0.05; done",
            "StopSignal", "2");
    world_wait_file(&w, "up", "up");
    world_offline(&w, RES);
    expect_end(&w, MONITOR_OFFLINE, "offline");
    expect_file(&w, "got", "INT\n");
    world_teardown(&w);
}

/* ------------------------------------------------------------------- cgroups */

/* Returns where cgroups with that limit are made, to free. */
static char *need_controller(enum cgroup_limit limit)
{
    char *own = cgroup_own(), *home = own != NULL ? cgroup_limits_parent_dir(own, limit) : NULL;
    bool usable = home != NULL && access(home, W_OK) == 0;

    free(own);
    if (!usable) {
        free(home);
        cr_skip_test("the controller %s is not to be had", cgroup_limit_controller(limit));
    }
    return home;
}

Test(process_options, memory_max_is_named_as_the_cause)
{
    struct world w;

    free(need_controller(LIMIT_MEMORY));
    world_setup(&w);
    expect_failure(&w,
                   SERVICE(&w, "head -c 200M /dev/zero | tail -n 1 >/dev/null", "MemoryMax", "16"),
                   "the service ran out of memory (MemoryMax is 16 MiB)");
    world_teardown(&w);
}

Test(process_options, tasks_max_is_named_as_the_cause)
{
    struct world w;

    free(need_controller(LIMIT_TASKS));
    world_setup(&w);
    expect_failure(&w, SERVICE(&w, "for n in 1 2 3 4 5; do sleep 1000 & done", "TasksMax", "4"),
                   "(TasksMax is 4)");
    world_teardown(&w);
}

Test(process_options, cpu_max_is_set_and_its_cgroup_goes_though_the_guardian_is_killed)
{
    char *home = need_controller(LIMIT_CPU), *name, *folder, text[64];
    struct world w;

    world_setup(&w);
    SERVICE(
        &w,
        "grep -E '[:,]cpu[:,]|^0::' /proc/self/cgroup | sed -n '1s|.*/||p' >in; exec sleep 1000",
        "CpuMax", "50");
    world_wait_state(&w, RES, MONITOR_ONLINE);
    world_wait_file(&w, "in", "\n");
    name = world_read(&w, "in");
    folder = xasprintf("%s/%.*s", home, (int)strlen(name) - 1, name);
    cr_assert(cgroup_read(folder, "cpu.max", text, sizeof text) ||
              cgroup_read(folder, "cpu.cfs_quota_us", text, sizeof text));
    cr_expect_eq(atoi(text), 50000);
    kill((pid_t)process_parent(world_resource(&w, RES)->pid), SIGKILL);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_expect_neq(access(folder, F_OK), 0);
    free(folder);
    free(name);
    free(home);
    world_teardown(&w);
}

/* Plain directories stand for the cgroups of version 2 that systemd makes. */
Test(process_options, a_limit_goes_beside_a_cgroup_that_does_not_pass_its_controller_on)
{
    static const char *const files[] = {"s/cgroup.controllers", "s/memory.max", "s/cpu.max",
                                        "unit/cgroup.subtree_control"};
    struct cgroup_limits limits = {0};
    struct world w;
    char *cgroup;

    world_setup_bare(&w);
    mkdir(world_path(&w, "unit"), 0700);
    mkdir(world_path(&w, "s"), 0700);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        free(write_file(&w, files[i], ""));
    free(write_file(&w, "cgroup.subtree_control", "cpuset cpu memory\n"));
    cgroup = xstrdup(world_path(&w, "unit/s"));
    cr_assert(cgroup_limits_add(&limits, cgroup, LIMIT_MEMORY, 4096));
    cr_assert(cgroup_limits_add(&limits, cgroup, LIMIT_CPU, 150));
    cr_expect_str_eq(limits.unified, world_path(&w, "s"));
    expect_file(&w, "s/memory.max", "4294967296");
    expect_file(&w, "s/cpu.max", "150000");
    free(limits.dirs[LIMIT_MEMORY]);
    free(limits.dirs[LIMIT_CPU]);
    free(cgroup);
    world_teardown(&w);
}

/* ------------------------------------------------------------------ one-shot */

static void one_shot(struct world *w, const char *command, const char *stop)
{
    struct monitor_order order = world_default_order(w, RES, "process");

    order.budget_ms = LONG_MS;
    world_order(w, order, "CommandLine", command, "CurrentDirectory", w->dir, "OneShot", "1",
                "StopCommand", stop, NULL);
}

#define UNDO "echo undone >>did"

Test(one_shot, is_online_after_its_exit_and_keeps_what_it_started_until_it_is_undone)
{
    struct world w;
    long pid;

    world_setup(&w);
    one_shot(&w, "sleep 1000 & echo $! >pid; sleep 0.1; echo done >did",
             "kill -0 $(cat pid) && " UNDO);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    expect_file(&w, "did", "done\n");
    pid = world_read_pid(&w, "pid");
    world_offline(&w, RES);
    expect_end(&w, MONITOR_OFFLINE, "offline");
    expect_file(&w, "did", "done\nundone\n");
    cr_expect_not(process_lives(pid));
    world_teardown(&w);
}

Test(one_shot, that_fails_is_undone)
{
    struct world w;

    world_setup(&w);
    one_shot(&w, "exit 3", UNDO);
    expect_end(&w, MONITOR_FAILED, "exited with status 3");
    expect_file(&w, "did", "undone\n");
    world_teardown(&w);
}

Test(one_shot, that_still_runs_is_undone_only_after_its_end)
{
    struct world w;

    world_setup(&w);
    one_shot(
        &w,
        "trap 'sleep 0.2; echo done >>did; exit' TERM; echo up >up; while :; do sleep 0.05; done",
        UNDO);
    world_wait_file(&w, "up", "up");
    world_offline(&w, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    expect_file(&w, "did", "done\nundone\n");
    world_teardown(&w);
}

Test(one_shot, fails_if_it_cannot_be_undone)
{
    struct world w;

    world_setup(&w);
    one_shot(&w, "true", UNDO "; exit 5");
    world_wait_state(&w, RES, MONITOR_ONLINE);
    world_offline(&w, RES);
    expect_end(&w, MONITOR_FAILED,
               "the service may still be active: StopCommand exited with status 5");
    expect_file(&w, "did", "undone\nundone\n");
    world_teardown(&w);
}

Test(one_shot, is_undone_when_the_lease_ends)
{
    struct world w;

    world_setup(&w);
    one_shot(&w, "true", UNDO);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() - 1);
    expect_end(&w, MONITOR_FAILED, "lease expired");
    world_wait_file(&w, "did", "undone");
    world_teardown(&w);
}

Test(one_shot, is_undone_within_its_budget_though_the_monitor_is_frozen)
{
    struct world w;

    world_setup(&w);
    one_shot(&w, "true", UNDO);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() + 1000);
    world_settle(&w);
    process_freeze(world_monitor_pid(&w));
    world_wait_file(&w, "did", "undone");
    process_thaw(world_monitor_pid(&w));
    world_wait_state(&w, RES, MONITOR_FAILED);
    world_teardown(&w);
}
