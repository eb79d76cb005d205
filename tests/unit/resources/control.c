/* Controls through a real monitor: what they answer, and the invariants of
 * resources/schema/control.h. */
#include "resources/schema/control.h"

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
#include "resources/types/dummy/handler.h"
#include "tests/unit/resources/world.h"

enum { RES = 7, LONG_MS = 600000, SHORT_MS = 100 };
enum { COPY = 1, SOURCE = 2, HANG = 4, GATE = 5 }; /* The functions of the program below. */
enum kind { SCRIPT, PROCESS };

/* The program is a script resource's, and a process's ControlCommand and CheckCommand. */
static const char program[] =
    "#!/bin/sh\ncd %s\ncase $1 in\n"
    "online) touch up ;;\n"
    "offline | terminate) echo $1 >>calls; while test -e slow; do sleep .02; done; rm -f up ;;\n"
    "*alive) test -e busy && echo beside >>calls; test -e checks && . ./checks; test -e up ;;\n"
    "control) echo control $2 >>calls; case $2 in\n"
    "  1) cat ;;\n"
    "  2) . /dev/stdin ;;\n"
    "  4) sleep 1000 & echo $! >hangs; wait ;;\n"
    "  5) touch busy; until test -e gate; do sleep .02; done; rm busy ;;\n"
    "  *) exit 3 ;;\n"
    "  esac ;;\nesac\n";

struct sent {
    bool answered, refused;
    uint32_t code;
    char text[CONTROL_TEXT_BYTES_MAX + 1];
    size_t len;
    char output[CONTROL_BYTES_MAX + 1];
};

static struct world w;

static void put(const char *name, const char *text)
{
    FILE *f = fopen(world_path(&w, name), "w");

    fputs(text, f);
    fclose(f);
}

static void begin_with(enum kind kind, uint32_t budget_ms, uint32_t check_ms)
{
    struct monitor_order order;
    char *path, *text, *control;

    world_setup(&w);
    order = world_default_order(&w, RES, kind == SCRIPT ? "script" : "process");
    order.budget_ms = budget_ms;
    order.looks_alive_ms = order.is_alive_ms = check_ms;
    path = xstrdup(world_path(&w, "program"));
    text = xasprintf(program, w.dir);
    control = xasprintf("%s control $HOLDFAST_CONTROL_FUNCTION", path);
    put("program", text);
    put("calls", "");
    chmod(path, 0755);
    if (kind == SCRIPT)
        world_order(&w, order, "ScriptFilepath", path, "Controls", "1", "StopTimeout", "600000",
                    "CheckTimeout", "600000", NULL);
    else
        world_order(&w, order, "CommandLine", "exec sleep 1000", "ControlCommand", control,
                    "StopTimeout", "600000", NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    free(control);
    free(text);
    free(path);
}

static void begin(enum kind kind)
{
    begin_with(kind, 0, LONG_MS);
}

static void on_answer(const struct control_answer *answer, void *data)
{
    struct sent *s = data;

    cr_assert_not(s->answered, "a control was answered twice");
    s->answered = true;
    s->refused = answer->refused;
    s->code = answer->code;
    s->len = answer->len;
    snprintf(s->text, sizeof s->text, "%s", answer->text != NULL ? answer->text : "");
    if (answer->len > 0)
        memcpy(s->output, answer->output, answer->len);
}

/* The result lives until the test ends. */
static struct sent *send_bytes(uint32_t function, const void *input, size_t len, uint32_t ms)
{
    static struct sent all[128];
    static unsigned count;
    const struct control control = {0x01000000 | CONTROL_USER | function << 2, input, len,
                                    clock_boot_ms() + ms};

    cr_assert_lt(count, sizeof all / sizeof all[0]);
    monitor_send_control_code(w.link.monitor, RES, &control, on_answer, &all[count]);
    return &all[count++];
}

static struct sent *send_text(uint32_t function, const char *input)
{
    return send_bytes(function, input, strlen(input), LONG_MS);
}

static bool is_answered(void *data)
{
    return ((struct sent *)data)->answered;
}

static struct sent *answer(struct sent *s)
{
    world_wait(&w, is_answered, s, "the answer to a control");
    return s;
}

static void expect(struct sent *s, uint32_t code, const char *text)
{
    cr_expect_eq(answer(s)->code, code, "%u: %s", s->code, s->text);
    cr_expect_not_null(strstr(code == 0 ? s->output : s->text, text), "%s%s", s->output, s->text);
}

static bool was_called(const char *words)
{
    char *calls = world_read(&w, "calls");
    bool found = strstr(calls, words) != NULL;

    free(calls);
    return found;
}

/* Get the guardian of a process. */
static pid_t guardian(void)
{
    return (pid_t)process_parent(world_resource(&w, RES)->pid);
}

#define FOR_BOTH(name)                 \
    static void name(enum kind kind);  \
    Test(control, of_a_script_##name)  \
    {                                  \
        name(SCRIPT);                  \
    }                                  \
    Test(control, of_a_process_##name) \
    {                                  \
        name(PROCESS);                 \
    }                                  \
    static void name(enum kind kind)

/* -------------------------------------------------------------------- answers */

FOR_BOTH(passes_the_largest_data_unchanged)
{
    static uint8_t input[CONTROL_BYTES_MAX + 1];
    struct sent *s;

    for (size_t i = 0; i < sizeof input; i++)
        input[i] = (uint8_t)(i * 7 + i / 256);
    begin(kind);
    s = answer(send_bytes(COPY, input, CONTROL_BYTES_MAX, LONG_MS));
    cr_assert(s->code == 0 && s->len == CONTROL_BYTES_MAX, "%s", s->text);
    cr_expect_arr_eq(s->output, input, s->len);
    expect(send_bytes(COPY, input, sizeof input, LONG_MS), ERROR_INVALID_PARAMETER, "");
    cr_expect_eq(answer(send_bytes(COPY, NULL, 0, LONG_MS))->code, 0);
    expect(send_text(SOURCE, "echo $HOLDFAST_CONTROL_CODE >/dev/stdout"), 0, "0x01200008\n");
    world_teardown(&w);
}

FOR_BOTH(fails_without_failing_the_resource)
{
    begin(kind);
    expect(send_text(99, ""), ERROR_INVALID_FUNCTION, "does not support");
    expect(send_text(SOURCE, "echo 87 too big; exit 1"), ERROR_INVALID_PARAMETER, "too big");
    expect(send_text(SOURCE, "echo 8x; exit 9"), ERROR_GEN_FAILURE, "status 9: 8x");
    expect(send_text(SOURCE, "echo 1722 down; exit 1"), ERROR_GEN_FAILURE, "status 1: 1722 down");
    expect(send_text(SOURCE, "echo 0 fine; exit 1"), ERROR_GEN_FAILURE, "status 1: 0 fine");
    expect(send_text(SOURCE, "kill -9 0"), ERROR_GEN_FAILURE, "signal 9");
    expect(send_text(SOURCE, "yes"), ERROR_INVALID_DATA, "64 KiB");
    expect(send_text(SOURCE, "head -c 65537 /dev/zero"), ERROR_INVALID_DATA, "64 KiB");
    expect(send_text(COPY, "still here"), 0, "still here");
    cr_expect_eq(world_resource(&w, RES)->state, MONITOR_ONLINE);
    world_teardown(&w);
}

Test(control, does_not_reach_a_program_that_has_not_asked_for_it)
{
    struct monitor_order order;
    char *path;

    begin(SCRIPT);
    path = xstrdup(world_path(&w, "program"));
    order = world_default_order(&w, RES, "script");
    world_order(&w, order, "ScriptFilepath", path, "Controls", "0", NULL);
    world_wait_life(&w, RES, order.operation, MONITOR_ONLINE);
    expect(send_text(COPY, ""), ERROR_INVALID_FUNCTION, "without the property");
    cr_expect_not(was_called("control"));
    world_wait_life(&w, RES, world_online(&w, RES, "process", "CommandLine", "sleep 1000", NULL),
                    MONITOR_ONLINE);
    expect(send_text(COPY, ""), ERROR_INVALID_FUNCTION, "without ControlCommand");
    free(path);
    world_teardown(&w);
}

Test(control, of_a_dummy_echoes_fails_and_counts)
{
    world_setup(&w);
    world_online(&w, RES, "dummy", NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    expect(send_text(DUMMY_FUNCTION_ECHO, "hello"), 0, "hello");
    expect(send_bytes(DUMMY_FUNCTION_FAIL, "\x01\x02\x03\x84", 4, LONG_MS), 0x84030201,
           "requested by");
    expect(send_text(DUMMY_FUNCTION_FAIL, "abc"), ERROR_INVALID_PARAMETER, "one DWORD");
    expect(send_text(4, ""), ERROR_INVALID_FUNCTION, "");
    expect(send_text(DUMMY_FUNCTION_COUNT, ""), 0, "\x03");
    expect(send_bytes(DUMMY_FUNCTION_ECHO, "", 0, 0), ERROR_RESOURCE_CALL_TIMED_OUT, "");
    expect(send_text(DUMMY_FUNCTION_COUNT, ""), 0, "\x04");
    world_teardown(&w);
}

/* --------------------------------------------------------------------- ending */

FOR_BOTH(is_killed_when_its_time_is_over)
{
    struct sent *slow, *next;

    begin(kind);
    slow = send_bytes(HANG, "", 0, 1500);
    next = send_text(COPY, "next");
    expect(slow, ERROR_RESOURCE_CALL_TIMED_OUT, "");
    cr_expect_not(slow->refused);
    world_wait_dead(&w, world_read_pid(&w, "hangs"));
    expect(next, 0, "next");
    world_teardown(&w);
}

FOR_BOTH(leaves_nothing_that_outlives_the_lease)
{
    long daemon;

    begin(kind);
    expect(send_text(SOURCE, "setsid sleep 1000 & echo $! >daemon; echo done"), 0, "done");
    daemon = world_read_pid(&w, "daemon");
    cr_expect(process_lives(daemon));
    monitor_set_lease(w.link.monitor, 42, 1, 1);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_expect_not(process_lives(daemon));
    world_teardown(&w);
}

FOR_BOTH(ends_with_the_lease_though_the_monitor_is_frozen)
{
    struct sent *s;
    long pid;

    begin(kind);
    s = send_text(HANG, "");
    pid = world_read_pid(&w, "hangs");
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() + 1000);
    world_settle(&w);
    kill((pid_t)world_monitor_pid(&w), SIGSTOP);
    world_wait_dead(&w, pid);
    kill((pid_t)world_monitor_pid(&w), SIGCONT);
    cr_expect_neq(answer(s)->code, 0);
    world_teardown(&w);
}

/* The stop is held open, so only the cancelling can have killed the control. */
static void interrupt_by(void (*stop)(void))
{
    struct sent *running, *waiting;
    long pid;

    begin_with(SCRIPT, LONG_MS, LONG_MS);
    put("slow", "");
    running = send_text(HANG, "");
    waiting = send_text(COPY, "");
    pid = world_read_pid(&w, "hangs");
    stop();
    world_wait_file(&w, "calls", "offline");
    world_wait_dead(&w, pid);
    expect(running, ERROR_OPERATION_ABORTED, "no longer online");
    expect(waiting, ERROR_RESOURCE_NOT_ONLINE, "");
    expect(send_text(COPY, ""), ERROR_RESOURCE_NOT_ONLINE, "");
    cr_expect(waiting->refused && !running->refused && !was_called("control 1"));
    unlink(world_path(&w, "slow"));
    world_teardown(&w);
}

static void take_offline(void)
{
    world_offline(&w, RES);
}

static void end_lease(void)
{
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms());
}

Test(control, gives_way_to_a_stop)
{
    interrupt_by(take_offline);
}

Test(control, gives_way_to_a_stop_within_the_budget)
{
    interrupt_by(end_lease);
}

Test(control, is_answered_when_the_guardian_is_killed)
{
    struct sent *s;

    begin(PROCESS);
    s = send_text(HANG, "");
    world_read_pid(&w, "hangs");
    kill(guardian(), SIGKILL);
    expect(s, ERROR_OPERATION_ABORTED, "");
    world_teardown(&w);
}

/* Wake the guardian when the shorter of the two times is over. The monitor is frozen by then, so no
 * order to kill follows the one to run. */
static void wake_guardian_late(uint32_t control_ms, uint32_t lease_ms)
{
    struct sent *s;

    begin_with(PROCESS, LONG_MS, LONG_MS);
    kill(guardian(), SIGSTOP);
    s = send_bytes(COPY, "", 0, control_ms);
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() + lease_ms);
    world_settle(&w);
    kill((pid_t)world_monitor_pid(&w), SIGSTOP);
    world_run_for(&w, (control_ms < lease_ms ? control_ms : lease_ms) + SHORT_MS);
    kill(guardian(), SIGCONT);
    world_run_for(&w, 500);
    cr_expect_not(was_called("control"));
    kill((pid_t)world_monitor_pid(&w), SIGCONT);
    cr_expect_neq(answer(s)->code, 0);
    world_teardown(&w);
}

Test(control, is_not_started_by_a_guardian_that_wakes_up_after_the_lease)
{
    wake_guardian_late(LONG_MS, 1000);
}

Test(control, is_not_started_by_a_guardian_that_wakes_up_after_its_time)
{
    wake_guardian_late(1000, LONG_MS);
}

Test(control, does_not_get_the_late_end_of_the_one_before_it)
{
    struct sent *late, *next;
    pid_t group;

    begin(PROCESS);
    late = send_bytes(HANG, "", 0, 1500);
    next = send_text(COPY, "next");
    group = getpgid((pid_t)world_read_pid(&w, "hangs"));
    cr_assert_gt(group, 1);
    kill(guardian(), SIGSTOP);
    kill(-group, SIGKILL);
    expect(late, ERROR_RESOURCE_CALL_TIMED_OUT, "");
    world_settle(&w);
    kill(guardian(), SIGCONT);
    expect(next, 0, "next");
    world_teardown(&w);
}

/* --------------------------------------------------------- checks, and bounds */

Test(control, and_checks_take_turns)
{
    struct sent *first, *second;

    begin_with(SCRIPT, 0, 10);
    first = send_text(GATE, "");
    second = send_text(COPY, "");
    world_wait_file(&w, "calls", "control 5");
    put("checks", "echo check >>calls; until test -e gate2; do sleep .02; done");
    world_run_for(&w, 300);
    cr_expect_not(was_called("check"), "a check ran beside a control");
    put("gate", "");
    expect(first, 0, "");
    world_wait_file(&w, "calls", "check");
    world_run_for(&w, 300);
    cr_expect_not(was_called("control 1"), "a control ran beside a check, or before it");
    put("gate2", "");
    expect(second, 0, "");
    cr_expect_not(was_called("beside"));
    world_teardown(&w);
}

Test(control, waits_behind_only_so_many_others)
{
    struct sent *last = NULL;

    begin(PROCESS);
    for (unsigned i = 0; i < CONTROLS_PER_RESOURCE_MAX; i++)
        last = send_text(GATE, "");
    expect(send_text(COPY, ""), RPC_S_SERVER_TOO_BUSY, "too many");
    put("gate", "");
    expect(last, 0, "");
    world_teardown(&w);
}

Test(control, does_not_fill_the_link_to_a_frozen_guardian)
{
    begin(PROCESS);
    kill(guardian(), SIGSTOP);
    for (unsigned i = 0; answer(send_bytes(COPY, "", 0, SHORT_MS))->code != RPC_S_SERVER_TOO_BUSY;)
        cr_assert_lt(++i, 100);
    kill(guardian(), SIGCONT);
    world_offline(&w, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    cr_expect_not(was_called("control"));
    world_teardown(&w);
}

Test(control, does_not_fill_the_link_to_a_frozen_monitor_and_does_not_run_late)
{
    static const uint8_t input[CONTROL_BYTES_MAX];
    struct sent *first, *s;
    unsigned count = 0;

    begin(PROCESS);
    kill((pid_t)world_monitor_pid(&w), SIGSTOP);
    first = send_bytes(COPY, input, sizeof input, SHORT_MS);
    while (!(s = send_bytes(COPY, input, sizeof input, SHORT_MS))->answered)
        cr_assert_lt(++count, 2 * MONITOR_CONTROL_BACKLOG_BYTES_MAX / CONTROL_BYTES_MAX);
    expect(s, RPC_S_SERVER_TOO_BUSY, "is busy");
    expect(first, ERROR_RESOURCE_CALL_TIMED_OUT, "does not answer");
    kill((pid_t)world_monitor_pid(&w), SIGCONT);
    world_offline(&w, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    cr_expect_not(was_called("control"));
    world_teardown(&w);
}
