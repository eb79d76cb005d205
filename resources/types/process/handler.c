#include "resources/types/process/handler.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "resources/run/log_name.h"
#include "resources/types/environment.h"

enum process_state {
    PROCESS_IDLE,
    PROCESS_STARTING, /* Until the shell runs. */
    PROCESS_WAITING,  /* Until ReadyCommand succeeds. */
    PROCESS_ONLINE,
    PROCESS_STOPPING,
    PROCESS_TERMINATING,
    PROCESS_FAILED, /* Reported; the monitor's terminate() follows. */
    PROCESS_GONE,
};

struct handler {
    const struct handler_context *context;
    enum process_state state;
    struct arena arena;
    struct guardian *guardian; /* NULL before the start and when gone. */
    struct guardian_plan plan;
    uint64_t started_ms; /* When the command began, by clock_boot_ms(). */
    uv_timer_t timer; /* Next run of ReadyCommand; end of StopTimeout; a delayed report. */
    bool ready_failed;  /* A run of ReadyCommand has failed. */
    int ready_status;   /* Wait status of the last run of ReadyCommand. */
    bool stop_ran;      /* A run of StopCommand has ended. */
    bool killed;        /* StopTimeout ran out. */
    bool misinstructed; /* The offline instruction was not valid. */
    bool lost;          /* The guardian was killed, so it has not run StopCommand. */
    bool undone;        /* Another guardian has run StopCommand instead. */
    bool hurried;       /* There is no time for StopCommand. */
};

static const char *text_property(struct handler *h, const char *name)
{
    return type_get_text(h->context->type, h->context->properties, name, &h->arena);
}

static const char *optional(struct handler *h, const char *name)
{
    const char *text = text_property(h, name);

    return text[0] == '\0' ? NULL : text;
}

static uint32_t number(const struct handler *h, const char *name)
{
    return type_get_dword(h->context->type, h->context->properties, name);
}

/* Get the newest value, which may have been set while the resource ran. */
static uint32_t stop_timeout_ms(const struct handler *h)
{
    return type_get_dword(h->context->type, h->context->newest, "StopTimeout");
}

static void status(const struct handler *h, enum handler_status s, uint32_t code, const char *text)
{
    h->context->events->status(s, code, text, h->context->data);
}

/* Report a failure once; later failures follow from it and are not reported. */
static void fail(struct handler *h, uint32_t code, const char *text)
{
    if (h->state == PROCESS_FAILED || h->state == PROCESS_TERMINATING || h->state == PROCESS_GONE)
        return;
    h->state = PROCESS_FAILED;
    uv_timer_stop(&h->timer);
    status(h, HANDLER_FAILED, code, text);
}

static const char *describe(struct arena *a, const char *who, int wait_status)
{
    if (WIFSIGNALED(wait_status))
        return arena_printf(a, "%skilled by signal %d", who, WTERMSIG(wait_status));
    return arena_printf(a, "%sexited with status %d", who, WEXITSTATUS(wait_status));
}

/* ----------------------------------------------------------- from the guardian */

static void become_online(struct handler *h)
{
    h->state = PROCESS_ONLINE;
    status(h, HANDLER_ONLINE, 0, "online");
}

static void on_started(pid_t pid, void *data)
{
    struct handler *h = data;

    h->started_ms = clock_boot_ms();
    h->context->events->pid(pid, h->context->data);
    if (h->state != PROCESS_STARTING)
        return;
    if (h->plan.commands[GUARDIAN_READY] == NULL) {
        become_online(h);
        return;
    }
    h->state = PROCESS_WAITING;
    guardian_run(h->guardian, GUARDIAN_READY);
}

static void on_not_started(uint32_t code, const char *text, void *data)
{
    fail(data, code, text);
}

/* Return whether the command seems to have gone into the background: it exited with 0 soon after
 * its start. */
static bool is_backgrounded(const struct handler *h, int wait_status)
{
    enum { SOON_MS = 10000 };

    return WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == 0 &&
           clock_boot_ms() - h->started_ms < SOON_MS;
}

static void on_exited(int wait_status, void *data)
{
    struct handler *h = data;
    const char *text = describe(&h->arena, "", wait_status);

    h->context->events->pid(0, h->context->data);
    if (is_backgrounded(h, wait_status))
        text = arena_printf(&h->arena,
                            "%s soon after its start: CommandLine must stay in the "
                            "foreground",
                            text);
    /* If the service is being stopped, any kind of exit is fine. */
    if (h->state != PROCESS_STOPPING)
        fail(h, ERROR_RESOURCE_FAILED, text);
}

static void on_ready_again(uv_timer_t *timer)
{
    struct handler *h = timer->data;

    if (h->state == PROCESS_WAITING)
        guardian_run(h->guardian, GUARDIAN_READY);
}

static void on_ran(enum guardian_command command, int wait_status, void *data)
{
    struct handler *h = data;
    bool good = WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == 0;

    h->undone = h->plan.only_undo;
    h->stop_ran |= command == GUARDIAN_STOP;
    if (command == GUARDIAN_READY && h->state == PROCESS_WAITING) {
        h->ready_failed = !good;
        h->ready_status = wait_status;
        if (good)
            become_online(h);
        else
            uv_timer_start(&h->timer, on_ready_again, number(h, "ReadyInterval"), 0);
    } else if (command == GUARDIAN_CHECK && h->state == PROCESS_ONLINE) {
        h->context->events->alive(
            good, good ? "" : describe(&h->arena, "CheckCommand ", wait_status), h->context->data);
    } else if (command == GUARDIAN_STOP && h->state == PROCESS_STOPPING && !h->killed && !good) {
        log_warn("process", "%s: %s; sending SIGTERM", h->context->resource,
                 describe(&h->arena, "StopCommand ", wait_status));
        guardian_stop(h->guardian, true);
    } else if (command == GUARDIAN_STOP && !good) {
        /* The service has ended, so StopCommand may have found nothing to stop. */
        log_info("process", "%s: %s", h->context->resource,
                 describe(&h->arena, "the service had already ended; StopCommand ", wait_status));
    }
}

static void on_lost(void *data)
{
    struct handler *h = data;

    h->context->events->pid(0, h->context->data);
    h->lost = true;
    fail(h, ERROR_RESOURCE_FAILED, "its guardian process was killed");
}

static void report_gone(struct handler *h)
{
    h->state = PROCESS_GONE;
    if (h->misinstructed)
        status(h, HANDLER_FAILED, ERROR_INVALID_DATA,
               "the instructions cannot be read; it was stopped the usual way instead");
    else if (h->killed)
        status(h, HANDLER_OFFLINE, 0,
               arena_printf(&h->arena, "did not stop in StopTimeout (%" PRIu32 " ms): killed",
                            stop_timeout_ms(h)));
    else
        status(h, HANDLER_OFFLINE, 0, "offline");
}

static void on_late_gone(uv_timer_t *timer)
{
    report_gone(timer->data);
}

static const struct guardian_events process_guardian_events;

/* If the guardian was killed and could not run StopCommand, start a new guardian to run it. This is
 * tried only once. Returns whether a guardian was started. */
static bool undo_for_lost_guardian(struct handler *h)
{
    if (!h->lost || h->hurried || h->plan.only_undo || h->started_ms == 0 ||
        h->plan.commands[GUARDIAN_STOP] == NULL)
        return false;
    h->plan.only_undo = true;
    h->plan.undo_ms = stop_timeout_ms(h);
    h->guardian = guardian_start(h->context->guardians, &h->plan, &process_guardian_events, h);
    return true;
}

static void on_gone(void *data)
{
    struct handler *h = data;

    uv_timer_stop(&h->timer);
    guardian_free(h->guardian);
    h->guardian = NULL;
    if (undo_for_lost_guardian(h))
        return;
    /* If the second guardian has failed, too, wait out the TerminateBudget, as for a lost node. */
    if (h->plan.only_undo && !h->undone && !h->hurried) {
        uv_timer_start(&h->timer, on_late_gone, h->plan.budget_ms, 0);
        return;
    }
    /* If the service ended without an order to stop, terminate() follows, and finds no guardian. */
    if (h->state == PROCESS_STOPPING || h->state == PROCESS_TERMINATING)
        report_gone(h);
    else
        fail(h, ERROR_RESOURCE_FAILED, "its processes are gone");
}

static const struct guardian_events process_guardian_events = {
    .started = on_started,
    .not_started = on_not_started,
    .exited = on_exited,
    .ran = on_ran,
    .lost = on_lost,
    .gone = on_gone,
};

/* ------------------------------------------------------------------- online */

static struct handler *process_open(const struct handler_context *context)
{
    struct handler *h = xcalloc(1, sizeof *h);

    h->context = context;
    uv_timer_init(context->loop, &h->timer);
    h->timer.data = h;
    return h;
}

static void process_online(struct handler *h, const uint8_t *instructions, size_t len)
{
    const char **own =
        type_get_strings(h->context->type, h->context->properties, "Environment", &h->arena);

    (void)instructions;
    (void)len;
    h->state = PROCESS_STARTING;
    h->plan = (struct guardian_plan){
        .name = h->context->resource,
        .commands =
            {
                [GUARDIAN_MAIN] = text_property(h, "CommandLine"),
                [GUARDIAN_READY] = optional(h, "ReadyCommand"),
                [GUARDIAN_STOP] = optional(h, "StopCommand"),
                [GUARDIAN_CHECK] = optional(h, "CheckCommand"),
            },
        .directory = text_property(h, "CurrentDirectory"),
        .user = optional(h, "User"),
        .environment = environment_make(h->context, own, &h->arena),
        .id = h->context->id,
        .log_folder = arena_printf(&h->arena, "%s/resources", h->context->dir),
        .cgroup = h->context->cgroup,
        .host_processes = number(h, "HostProcesses") != 0,
        .budget_ms = h->context->budget_ms,
        .undo_ms = stop_timeout_ms(h),
    };
    h->guardian = guardian_start(h->context->guardians, &h->plan, &process_guardian_events, h);
}

/* The guardian runs StopCommand by itself when the service ends, so it must know the command's time
 * limit in advance. */
static void process_configured(struct handler *h)
{
    if (h->guardian == NULL || h->plan.undo_ms == stop_timeout_ms(h))
        return;
    h->plan.undo_ms = stop_timeout_ms(h);
    guardian_set_undo(h->guardian, h->plan.undo_ms);
    log_info("process", "%s: StopTimeout is %" PRIu32 " ms from now on", h->context->resource,
             h->plan.undo_ms);
}

/* ------------------------------------------------------------------ offline */

static void on_stop_timeout(uv_timer_t *timer)
{
    struct handler *h = timer->data;

    log_warn("process", "%s: did not stop in %" PRIu32 " ms: killing it", h->context->resource,
             stop_timeout_ms(h));
    h->killed = true;
    guardian_kill(h->guardian);
}

static void process_offline(struct handler *h, const uint8_t *instructions, size_t len)
{
    struct proplist_property found;
    uint32_t orderly = 1;
    uint32_t rc = type_find_instruction(h->context->type, instructions, len, &found);

    uv_timer_stop(&h->timer);
    if (rc == 0)
        rc = proplist_value_dword(&found.value, &orderly);
    /* The API refuses invalid instructions; if one gets here anyway, stop in good order, so that
     * the service loses no data. */
    h->misinstructed = (rc != 0 && rc != ERROR_FILE_NOT_FOUND) || orderly > 1;
    h->state = PROCESS_STOPPING;
    if (h->guardian == NULL) {
        uv_timer_start(&h->timer, on_late_gone, 0, 0);
        return;
    }
    guardian_set_undo(h->guardian, stop_timeout_ms(h));
    if (orderly == 0) {
        guardian_kill(h->guardian);
        return;
    }
    guardian_stop(h->guardian, h->plan.commands[GUARDIAN_STOP] == NULL);
    if (h->plan.commands[GUARDIAN_STOP] != NULL)
        guardian_run(h->guardian, GUARDIAN_STOP);
    uv_timer_start(&h->timer, on_stop_timeout, stop_timeout_ms(h), 0);
}

/* Return extra time only if StopTimeout is set. If its default were added, too, the monitor would
 * wait longer than PendingTimeout for every service that hangs. If the service has to be killed,
 * StopCommand runs a second time, and may take another StopTimeout. */
static uint64_t process_stop_ms(const struct handler *h)
{
    const struct handler_context *c = h->context;
    uint64_t times = h->plan.commands[GUARDIAN_STOP] != NULL ? 2 : 1;

    return type_has(c->type, c->newest, "StopTimeout") ? stop_timeout_ms(h) * times : 0;
}

static void process_terminate(struct handler *h)
{
    uv_timer_stop(&h->timer);
    h->state = PROCESS_TERMINATING;
    h->killed = h->misinstructed = false;
    if (h->guardian != NULL)
        guardian_kill(h->guardian);
    else
        uv_timer_start(&h->timer, on_late_gone, 0, 0);
}

static void process_hurry(struct handler *h)
{
    h->hurried = true;
    if (h->guardian != NULL)
        guardian_kill_at_once(h->guardian);
    else
        uv_timer_start(&h->timer, on_late_gone, 0, 0);
}

/* ------------------------------------------------------------ checks and end */

/* The guardian reports the death of the main process: polling makes sense only with a
 * CheckCommand. */
static bool process_has_is_alive(struct handler *h)
{
    return h->plan.commands[GUARDIAN_CHECK] != NULL;
}

static void process_is_alive(struct handler *h)
{
    assert(h->state == PROCESS_ONLINE);
    guardian_run(h->guardian, GUARDIAN_CHECK);
}

/* The command line comes last in the text, since the cluster cuts long texts. */
static const char *process_waits_for(const struct handler *h, struct arena *a)
{
    const char *const *commands = h->plan.commands;

    if (h->state == PROCESS_WAITING && h->ready_failed)
        return arena_printf(a, "ReadyCommand has not succeeded (last: %s): %s",
                            describe(a, "", h->ready_status), commands[GUARDIAN_READY]);
    if (h->state == PROCESS_WAITING)
        return arena_printf(a, "ReadyCommand has not ended: %s", commands[GUARDIAN_READY]);
    if (h->state == PROCESS_ONLINE && commands[GUARDIAN_CHECK] != NULL)
        return arena_printf(a, "CheckCommand has not ended: %s", commands[GUARDIAN_CHECK]);
    if (h->state == PROCESS_STOPPING && commands[GUARDIAN_STOP] != NULL)
        return arena_printf(a, "StopCommand has not ended%s: %s", h->stop_ran ? " the service" : "",
                            commands[GUARDIAN_STOP]);
    return NULL;
}

static void on_closed(uv_handle_t *handle)
{
    struct handler *h = handle->data;

    arena_release(&h->arena);
    free(h);
}

static void process_close(struct handler *h)
{
    assert(h->guardian == NULL);
    uv_close((uv_handle_t *)&h->timer, on_closed);
}

const struct handler_ops process_handler = {
    .type = "Generic Application",
    .open = process_open,
    .online = process_online,
    .configured = process_configured,
    .offline = process_offline,
    .stop_ms = process_stop_ms,
    .waits_for = process_waits_for,
    .terminate = process_terminate,
    .hurry = process_hurry,
    .is_alive = process_is_alive,
    .has_is_alive = process_has_is_alive,
    .close = process_close,
};
