/* Talks to the driver of a resource (driven.h): calls, answers, and the replacement of a driver
 * that crashes or hangs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/error.h"
#include "base/file.h"
#include "base/log/log.h"
#include "resources/driver/handler/driven_private.h"
#include "resources/os/foreign_text.h"

/* An overdue driver hangs if it is in an uninterruptible wait at this many looks in a row. */
constexpr unsigned LOOKS_MAX = 3;
constexpr unsigned LOOK_EVERY_MS = 200;

static void on_driver_timeout(void *data);

static void arm_driver_timeout(struct handler *h, uint32_t wait_ms)
{
    uv_timer_stop(&h->timer);
    resource_timer_start(&h->silence, h->context->clock, (uint64_t)wait_ms + DRIVER_SILENCE_MS,
                         on_driver_timeout, h);
}

static enum driver_verb next_driver_call_type(const struct handler *h)
{
    if (h->state == DRIVEN_STARTING)
        return DRIVER_ONLINE;
    if (h->state == DRIVEN_STOPPING)
        return DRIVER_OFFLINE;
    if (h->context->suspended)
        return DRIVER_RESUME;
    if (h->has_resource && h->action != 0)
        return h->action;
    return h->has_resource ? h->check : DRIVER_FIND;
}

struct driver_call driven_make_call(const struct handler *h, enum driver_verb verb)
{
    return (struct driver_call){.verb = verb,
                                .number = h->call.number,
                                .order = h->order,
                                .in_maintenance = h->context->unwatched,
                                .guard = h->guard,
                                .has_client_lock = h->context->client_locked,
                                .clock = h->clock};
}

void driven_cancel_stop(struct handler *h)
{
    const struct driver_call message = driven_make_call(h, DRIVER_WITHDRAW);

    if (h->call.verb == DRIVER_OFFLINE && h->context->withdrawn)
        send(h->link, &message, sizeof message, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void driven_send_next_call(struct handler *h)
{
    if (driven_is_failed_or_killing(h) || !h->ready || h->call.verb != 0 ||
        next_driver_call_type(h) == 0)
        return;
    h->call = driven_make_call(h, next_driver_call_type(h));
    h->call.number++;
    h->text[0] = '\0';
    h->message_count = 0;
    /* If this message is lost, the driver times out and is replaced. */
    send(h->link, &h->call, sizeof h->call, MSG_DONTWAIT | MSG_NOSIGNAL);
    driven_cancel_stop(h); /* If the stop was cancelled, a new driver must learn that, too. */
    arm_driver_timeout(h, 0);
}

static void forget_driver(struct handler *h)
{
    h->ready = h->has_resource = false;
    h->call.verb = 0;
    arm_driver_timeout(h, 0);
}

void driven_discard_driver(struct handler *h)
{
    struct driver_message unread;

    /* The next driver repeats the call, so discard the old driver's unread messages. */
    for (unsigned i = 0; i < DRIVER_MESSAGES_MAX; i++)
        if (recv(h->link, &unread, sizeof unread, MSG_DONTWAIT) <= 0)
            break;
    forget_driver(h);
}

void driven_replace_driver(struct handler *h)
{
    forget_driver(h);
    h->replacing = true;
    guardian_kill_driver(h->guardian);
}

void driven_start_driver(struct handler *h)
{
    arm_driver_timeout(h, 0);
    guardian_run(h->guardian, GUARDIAN_MAIN);
}

/* Count a driver crash or hang. Returns whether a new driver process may try; if not, the resource
 * has failed. */
static bool may_restart_driver(struct handler *h, uint32_t code, const char *what)
{
    char text[sizeof h->text + 128];
    const char *between = h->text[0] != '\0' ? " while it waited for " : "";

    if (h->call.verb == DRIVER_PROMOTE) { /* Never repeat a promote: it may still take effect. */
        snprintf(text, sizeof text, "the resource's driver %s during the promote action", what);
        driven_fail(h, HANDLER_FAILED, code, text);
        return false;
    }
    if (driven_is_in_maintenance(h) || ++h->tries < DRIVER_TRIES_MAX) {
        log_warn("driver", "%s: its driver %s%s%s; restarting the driver", h->context->resource,
                 what, between, h->text);
        return true;
    }
    snprintf(text, sizeof text, "the resource's driver %s, %d times in a row%s%s", what,
             DRIVER_TRIES_MAX, between, h->text);
    driven_fail(h, HANDLER_FAILED, code, text);
    return false;
}

static void on_driver_timeout(void *data)
{
    struct handler *h = data;
    char byte;

    /* After the monitor process was frozen, its timers run before it reads the driver's reply. */
    if (!h->replacing && recv(h->link, &byte, 1, MSG_DONTWAIT | MSG_PEEK) > 0)
        arm_driver_timeout(h, 0);
    else if (may_restart_driver(h, ERROR_RESOURCE_CALL_TIMED_OUT, "hung"))
        driven_replace_driver(h);
}

static void on_round_overdue(uv_timer_t *timer)
{
    struct handler *h = timer->data;
    char path[64], state[64] = "";

    snprintf(path, sizeof path, "/proc/%d/status", (int)h->driver_pid);
    (void)file_find_line(path, "State:", state, sizeof state);
    if (h->state != DRIVEN_ONLINE || h->frozen || driven_is_in_maintenance(h))
        uv_timer_stop(timer);
    else if (strchr(state, 'D') == nullptr)
        h->looks_in_kernel = 0;
    else if (++h->looks_in_kernel == LOOKS_MAX)
        driven_fail(h, HANDLER_FAILED, ERROR_RESOURCE_CALL_TIMED_OUT,
                    "the resource's driver hangs in the kernel: check its disk");
}

static void on_driver_failure_report(struct handler *h, const struct driver_message *m)
{
    if (m->value == DRIVER_STAYS_ONLINE && h->state == DRIVEN_STOPPING) {
        h->state = DRIVEN_ONLINE;
        /* Resume driver calls after a refused stop, unless the stop will be retried or forced. */
        if (!h->context->must_stop) {
            h->next_instruction.type = VALUE_NIL;
            guardian_go_on(h->guardian);
            driven_send_next_call(h);
        }
        driven_report_status(h, HANDLER_STAYS_ONLINE, m->code, m->text);
    } else if (driven_is_in_maintenance(h)) {
        driven_fail_in_maintenance(h, m->text);
    } else if (m->value == DRIVER_ENDED && h->state == DRIVEN_ONLINE) {
        driven_fail(h, HANDLER_ENDED, 0, m->text);
    } else if (m->value == DRIVER_NOT_HERE &&
               (h->state == DRIVEN_STARTING || h->context->copy.instance != NULL)) {
        driven_fail(h, HANDLER_CANNOT_ONLINE_HERE, m->code, m->text);
    } else if (m->value == DRIVER_NOWHERE && h->state == DRIVEN_STARTING) {
        driven_fail(h, HANDLER_CANNOT_ONLINE_ANYWHERE, m->code, m->text);
    } else {
        driven_fail(h, HANDLER_FAILED, m->code, m->text);
    }
}

static void on_driver_stop_done(struct handler *h, const struct driver_message *m)
{
    char text[sizeof h->text];

    h->end_code = h->order_code != 0 ? h->order_code : m->code;
    snprintf(text, sizeof text, "%s%s%s", h->order_code != 0 ? h->order_lack : "",
             h->order_code != 0 && m->text[0] != '\0' ? "; " : "", m->text);
    if (h->context->releases)
        guardian_release(h->guardian);
    driven_kill_all(h, false, text);
}

static void on_driver_reply(struct handler *h, const struct driver_message *m)
{
    enum driver_verb verb = (enum driver_verb)h->call.verb;
    bool is_check = verb == DRIVER_LOOKS_ALIVE || verb == DRIVER_IS_ALIVE;

    driven_stop_timers(h);
    h->call.verb = 0;
    h->text[0] = '\0';
    /* Reset the crash count, except after a new driver's find(): its checks may still hang. */
    if (verb != DRIVER_FIND)
        h->tries = 0;
    if (is_check && (m->value == DRIVER_DONE || m->value == DRIVER_FAILED ||
                     (m->value == DRIVER_BROKEN && driven_is_in_maintenance(h)))) {
        h->check = 0;
        h->context->events->alive(m->value == DRIVER_DONE, m->text, h->context->data);
    } else if (verb == h->action) {
        driven_on_action_done(h, m);
    } else if (m->value != DRIVER_DONE) {
        on_driver_failure_report(h, m);
    } else if (verb == DRIVER_OFFLINE) {
        on_driver_stop_done(h, m);
    } else if (verb == DRIVER_RESUME) {
        h->has_resource = true;
        h->context->events->suspension(SUSPENSION_RESUMED, "", h->context->data);
    } else if (verb == DRIVER_FIND) {
        h->has_resource = true;
        driven_send_next_call(h);
        driven_clear_maintenance_failure(h);
    } else {
        h->has_resource = true;
        h->state = DRIVEN_ONLINE;
        driven_report_status(h, HANDLER_ONLINE, m->code, m->text[0] != '\0' ? m->text : "online");
    }
}

static void on_disk_protection_report(struct handler *h, const struct driver_message *m)
{
    h->guard = m->value < DISK_GUARD_COUNT ? (enum disk_guard)m->value : DISK_GUARD_UNKNOWN;
    h->context->events->guard(&(struct disk_report){h->guard, m->code, m->text}, h->context->data);
}

/* Acquire the watchdog for a driver. If the reply is lost, the driver times out and is replaced. */
static void on_watchdog_request(const struct handler *h)
{
    struct driver_reply reply = {.verb = DRIVER_REPLY};

    reply.code = h->context->events->hold_watchdog(reply.text, sizeof reply.text, h->context->data);
    send(h->link, &reply, sizeof reply, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void dispatch_message(struct handler *h, const struct driver_message *m)
{
    const struct handler_events *events = h->context->events;
    bool is_about_call = h->call.verb != 0 && m->number == h->call.number;

    if (m->news == DRIVER_READY) {
        h->ready = true;
        driven_send_next_call(h);
    } else if (m->news == DRIVER_ANSWER && is_about_call) {
        on_driver_reply(h, m);
    } else if (m->news == DRIVER_EVENT && h->state == DRIVEN_ONLINE) {
        on_driver_failure_report(h, m);
    } else if (m->news == DRIVER_PROGRESS && is_about_call) {
        snprintf(h->text, sizeof h->text, "%s", m->text);
        arm_driver_timeout(h, m->value);
        events->checkpoint(++h->checkpoint, h->context->data);
    } else if (m->news == DRIVER_PID) {
        events->pid(m->value, h->context->data);
    } else if (m->news == DRIVER_HELPER && m->code < DRIVER_HELPERS) {
        h->helpers[m->code] = (pid_t)m->value;
    } else if (m->news == DRIVER_TIMING) {
        resource_timer_start(&h->timing, h->context->clock, m->value, NULL, NULL);
    } else if (m->news == DRIVER_NEXT_ROUND && m->value == 0) {
        uv_timer_stop(&h->round);
    } else if (m->news == DRIVER_NEXT_ROUND) {
        h->looks_in_kernel = 0;
        uv_timer_start(&h->round, on_round_overdue, (uint64_t)m->value + DRIVER_ROUND_MS,
                       LOOK_EVERY_MS);
    } else if (m->news == DRIVER_EMBEDDED) {
        events->embedded(m->value != 0, m->text, h->context->data);
    } else if (m->news == DRIVER_GUEST_USE) {
        events->guest_use(m->value, m->text, h->context->data);
    } else if (m->news == DRIVER_GUEST_FILES) {
        events->guest_files(m->value, h->context->data);
    } else if (m->news == DRIVER_LOCKED) {
        events->locked(m->value != 0 ? m->text : NULL, h->context->data);
    } else if (m->news == DRIVER_NOTICE && m->value < DRIVER_TOPICS) {
        events->notice(m->value, m->code == NOTICE_WARNING, m->text, h->context->data);
    } else if (m->news == DRIVER_SUSPENDABLE) {
        driven_on_suspendability_report(h, m);
    } else if (m->news == DRIVER_LISTENS) {
        h->listens = true;
    } else if (m->news == DRIVER_UNPROVED && is_about_call) {
        h->unproved = m->number;
    } else if (m->news == DRIVER_GUARD) {
        on_disk_protection_report(h, m);
    } else if (m->news == DRIVER_WATCHDOG && is_about_call) {
        on_watchdog_request(h);
    }
}

/* Count a driver's message, and return whether the driver sends too many. The monitor process has
 * real-time priority, and passes many of the messages on to the daemon. */
static bool driver_exceeds_message_rate(struct handler *h)
{
    uint64_t now_ms = uv_now(h->context->loop);

    if (now_ms - h->counted_since_ms >= 1000) {
        h->counted_since_ms = now_ms;
        h->message_count = 0;
    }
    return ++h->message_count > DRIVER_MESSAGES_MAX;
}

void driven_on_readable(uv_poll_t *poll, int error, int)
{
    struct handler *h = poll->data;
    struct driver_message m;
    ssize_t n = recv(h->link, &m, sizeof m, MSG_DONTWAIT);

    if (n < 0 && error == 0)
        return;
    if (driven_is_failed_or_killing(h)) {
        uv_poll_stop(poll);
    } else if (n <= 0) {
        driven_fail(h, HANDLER_FAILED, ERROR_RESOURCE_FAILED,
                    "the resource's driver closed its connection to the monitor");
    } else if (driver_exceeds_message_rate(h)) {
        driven_fail(h, HANDLER_FAILED, ERROR_RESOURCE_FAILED,
                    "the resource's driver floods the monitor with messages");
    } else if (n == sizeof m && !h->replacing && !h->frozen) {
        foreign_text_sanitize(m.text, sizeof m.text);
        dispatch_message(h, &m);
    }
}

void driven_on_started(pid_t pid, void *data)
{
    struct handler *h = data;

    h->driver_pid = pid;
    if (!driven_is_failed_or_killing(h) && !h->ready && !h->frozen)
        arm_driver_timeout(h, 0);
    if (driven_is_failed_or_killing(h) || h->has_started)
        return;
    h->has_started = true;
    h->context->events->pid(0, h->context->data); /* Also reports the guardian's pid. */
}

void driven_on_exited(int wait_status, void *data)
{
    struct handler *h = data;
    char what[64];

    h->driver_pid = 0;
    if (driven_is_failed_or_killing(h) || h->frozen)
        return;
    if (WIFSIGNALED(wait_status))
        snprintf(what, sizeof what, "was killed by signal %d", WTERMSIG(wait_status));
    else
        snprintf(what, sizeof what, "exited with status %d", WEXITSTATUS(wait_status));
    if (!h->replacing && !may_restart_driver(h, ERROR_PROCESS_ABORTED, what))
        return;
    driven_discard_driver(h);
    if (!h->replacing && driven_is_in_maintenance(h))
        driven_start_driver_later(h);
    else
        driven_start_driver(h);
    h->replacing = false;
}
