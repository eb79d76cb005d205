#include "resources/types/driven.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/run/holds.h"
#include "resources/types/driver_link.h"
#include "resources/types/driver_order.h"
#include "resources/types/driver_program.h"
#include "resources/types/environment.h"
#include "resources/types/handler.h"

enum {
    /* Pause before another guardian tries to end what is still held; doubled each time. */
    AGAIN_MS = 100,
    AGAIN_MS_MAX = 10000,
    NOTE_AFTER_MS = 2000, /* An ending that takes this long says what it waits for. */
};

enum driven_state {
    DRIVEN_STARTING,
    DRIVEN_ONLINE,
    DRIVEN_STOPPING,
    DRIVEN_FAILED, /* Reported; the monitor's terminate() follows. */
    DRIVEN_ENDING, /* Guardians end what is left; OFFLINE follows. */
};

struct handler {
    const struct handler_context *context;
    enum driven_state state;
    struct arena arena;
    struct guardian *guardian; /* NULL: none at the moment. */
    struct guardian_plan plan;
    struct guardian_driver driver; /* Its descriptors are owned; -1: not open. */
    int link;                      /* The monitor's end; -1: not open. */
    uv_poll_t poll;                /* Initialized if `link` is open. */
    uv_timer_t timer;              /* The driver's patience; a delayed report or guardian. */
    unsigned open_handles;

    bool ready;     /* The present driver takes calls. */
    bool replacing; /* The present driver is being killed. */
    bool knows;     /* The present driver has brought the resource online, or found it. */
    uint32_t checkpoint;
    unsigned tries;          /* Drivers in a row that crashed or hung. */
    struct driver_call call; /* The call that the driver works on; verb 0: none. */
    enum driver_verb check;  /* The check that the monitor waits for; 0: none. */
    uint64_t order;          /* Offset of the newest order. */
    uint64_t again_ms;
    enum handler_status failure; /* A failure that is reported from the loop, with `code`. */
    uint32_t code;
    char text[DRIVER_TEXT_BYTES + 128]; /* What it waits for, or how it has ended. */
};

static void status(const struct handler *h, enum handler_status s, uint32_t code, const char *text)
{
    h->context->events->status(s, code, text, h->context->data);
}

static bool is_over(const struct handler *h)
{
    return h->state == DRIVEN_FAILED || h->state == DRIVEN_ENDING;
}

/* Report a failure once; later failures follow from it and are not reported. */
static void fail(struct handler *h, enum handler_status how, uint32_t code, const char *text)
{
    if (is_over(h))
        return;
    h->state = DRIVEN_FAILED;
    uv_timer_stop(&h->timer);
    status(h, how, code, text);
}

static void on_fail_later(uv_timer_t *timer)
{
    struct handler *h = timer->data;

    status(h, h->failure, h->code, h->text);
}

/* Like fail(), from inside a call of the monitor. */
static void fail_later(struct handler *h, enum handler_status how, uint32_t code, const char *text)
{
    h->state = DRIVEN_FAILED;
    h->failure = how;
    h->code = code;
    snprintf(h->text, sizeof h->text, "%s", text);
    uv_timer_start(&h->timer, on_fail_later, 0, 0);
}

/* -------------------------------------------------------------------- ending */

static const struct guardian_events driven_guardian_events;

static void on_slow_end(uv_timer_t *timer)
{
    struct handler *h = timer->data;
    char held[256], text[400];

    holds_describe(h->driver.holds_fd, held, sizeof held);
    snprintf(text, sizeof text, "cannot be ended yet: waits for %s; see its log",
             held[0] != '\0' ? held : "a process that hangs in the kernel");
    h->context->events->note(text, h->context->data);
}

static void on_end_step(uv_timer_t *timer)
{
    struct handler *h = timer->data;

    if (h->driver.holds_fd < 0 || holds_are_empty(h->driver.holds_fd)) {
        status(h, HANDLER_OFFLINE, 0, h->text[0] != '\0' ? h->text : "offline");
        return;
    }
    h->plan.only_undo = true;
    h->guardian = guardian_start(h->context->guardians, &h->plan, &driven_guardian_events, h);
    uv_timer_start(&h->timer, on_slow_end, h->again_ms < NOTE_AFTER_MS ? NOTE_AFTER_MS : 0, 0);
}

/* Report OFFLINE if nothing is held any more; otherwise have another guardian end it. */
static void end_step(struct handler *h)
{
    bool held = h->driver.holds_fd >= 0 && !holds_are_empty(h->driver.holds_fd);

    uv_timer_start(&h->timer, on_end_step, held ? h->again_ms : 0, 0);
    h->again_ms = h->again_ms == 0 ? AGAIN_MS : h->again_ms * 2;
    if (h->again_ms > AGAIN_MS_MAX)
        h->again_ms = AGAIN_MS_MAX;
}

/* Have the guardian end everything. With `tidy`, the driver's clean_up() runs afterwards. */
static void end(struct handler *h, bool tidy, const char *text)
{
    h->state = DRIVEN_ENDING;
    snprintf(h->text, sizeof h->text, "%s", text);
    if (h->guardian == NULL) {
        end_step(h);
        return;
    }
    uv_timer_start(&h->timer, on_slow_end, NOTE_AFTER_MS, 0);
    if (tidy)
        guardian_kill(h->guardian);
    else
        guardian_kill_at_once(h->guardian);
}

/* --------------------------------------------------------------------- calls */

static void on_silence(uv_timer_t *timer);

static void expect_message(struct handler *h, uint32_t wait_ms)
{
    uv_update_time(h->context->loop);
    uv_timer_start(&h->timer, on_silence, (uint64_t)wait_ms + DRIVER_PATIENCE_MS, 0);
}

static enum driver_verb next_verb(const struct handler *h)
{
    if (h->state == DRIVEN_STARTING)
        return DRIVER_ONLINE;
    if (h->state == DRIVEN_STOPPING)
        return DRIVER_OFFLINE;
    return h->knows ? h->check : DRIVER_FIND;
}

/* Give the driver its next call, if it is idle and there is one. */
static void call_next(struct handler *h)
{
    if (is_over(h) || !h->ready || h->call.verb != 0 || next_verb(h) == 0)
        return;
    h->call = (struct driver_call){next_verb(h), h->call.number + 1, h->order};
    h->text[0] = '\0';
    /* If the call is lost, the driver is silent, and is replaced. */
    send(h->link, &h->call, sizeof h->call, MSG_DONTWAIT | MSG_NOSIGNAL);
    expect_message(h, 0);
}

static void forget_driver(struct handler *h)
{
    h->ready = h->knows = false;
    h->call.verb = 0;
    expect_message(h, 0);
}

/* Kill the driver; on_exited() starts the next one. */
static void replace(struct handler *h)
{
    forget_driver(h);
    h->replacing = true;
    guardian_kill_driver(h->guardian);
}

/* Count a driver that has crashed or hangs. Returns whether another one may try; if not, the
 * resource has failed. */
static bool may_try_again(struct handler *h, uint32_t code, const char *what)
{
    char text[sizeof h->text + 128];
    const char *between = h->text[0] != '\0' ? " while it waited for " : "";

    if (++h->tries < DRIVER_TRIES_MAX) {
        log_warn("driver", "%s: its driver %s%s%s: replacing it", h->context->resource, what,
                 between, h->text);
        return true;
    }
    snprintf(text, sizeof text, "its driver %s, %d times in a row%s%s", what, DRIVER_TRIES_MAX,
             between, h->text);
    fail(h, HANDLER_FAILED, code, text);
    return false;
}

static void on_silence(uv_timer_t *timer)
{
    struct handler *h = timer->data;

    if (may_try_again(h, ERROR_RESOURCE_CALL_TIMED_OUT, "hung"))
        replace(h);
}

/* ---------------------------------------------------------- from the driver */

/* Handle an outcome other than DRIVER_DONE. */
static void hear_trouble(struct handler *h, const struct driver_message *m)
{
    if (m->value == DRIVER_STAYS_ONLINE && h->state == DRIVEN_STOPPING) {
        h->state = DRIVEN_ONLINE;
        call_next(h);
        status(h, HANDLER_STAYS_ONLINE, m->code, m->text);
    } else if (m->value == DRIVER_ENDED && h->state == DRIVEN_ONLINE) {
        fail(h, HANDLER_ENDED, 0, m->text);
    } else if (m->value == DRIVER_NOT_HERE && h->state == DRIVEN_STARTING) {
        fail(h, HANDLER_CANNOT_ONLINE_HERE, m->code, m->text);
    } else if (m->value == DRIVER_NOWHERE && h->state == DRIVEN_STARTING) {
        fail(h, HANDLER_CANNOT_ONLINE_ANYWHERE, m->code, m->text);
    } else {
        fail(h, HANDLER_FAILED, m->code, m->text);
    }
}

static void hear_answer(struct handler *h, const struct driver_message *m)
{
    enum driver_verb verb = (enum driver_verb)h->call.verb;
    bool is_check = verb == DRIVER_LOOKS_ALIVE || verb == DRIVER_IS_ALIVE;

    uv_timer_stop(&h->timer);
    h->call.verb = 0;
    h->text[0] = '\0';
    if (verb != DRIVER_FIND) /* A driver that hangs in each check still finds its resource. */
        h->tries = 0;
    if (is_check && (m->value == DRIVER_DONE || m->value == DRIVER_FAILED)) {
        h->check = 0;
        h->context->events->alive(m->value == DRIVER_DONE, m->text, h->context->data);
    } else if (m->value != DRIVER_DONE) {
        hear_trouble(h, m);
    } else if (verb == DRIVER_OFFLINE) {
        end(h, false, m->text);
    } else if (verb == DRIVER_FIND) {
        h->knows = true;
        call_next(h);
    } else {
        h->knows = true;
        h->state = DRIVEN_ONLINE;
        status(h, HANDLER_ONLINE, 0, m->text[0] != '\0' ? m->text : "online");
    }
}

static void hear(struct handler *h, const struct driver_message *m)
{
    const struct handler_events *events = h->context->events;
    bool is_about_call = h->call.verb != 0 && m->number == h->call.number;

    if (m->news == DRIVER_READY) {
        h->ready = true;
        call_next(h);
    } else if (m->news == DRIVER_ANSWER && is_about_call) {
        hear_answer(h, m);
    } else if (m->news == DRIVER_EVENT && h->state == DRIVEN_ONLINE) {
        hear_trouble(h, m);
    } else if (m->news == DRIVER_PROGRESS && is_about_call) {
        snprintf(h->text, sizeof h->text, "%s", m->text);
        expect_message(h, m->value);
        events->checkpoint(++h->checkpoint, h->context->data);
    } else if (m->news == DRIVER_PID) {
        events->pid(m->value, h->context->data);
    } else if (m->news == DRIVER_EMBEDDED) {
        events->embedded(m->value != 0, m->text, h->context->data);
    } else if (m->news == DRIVER_LOCKED) {
        events->locked(m->value != 0, h->context->data);
    }
}

/* Make a text that came from a foreign program fit to be stored: one line of valid UTF-8. */
static void mend_text(char text[DRIVER_TEXT_BYTES])
{
    size_t len = strnlen(text, DRIVER_TEXT_BYTES - 1);
    uint32_t code;

    text[len] = '\0';
    for (size_t at = 0, n; at < len; at += n) {
        n = utf8_decode(text + at, len - at, &code);
        if (n == 0 || code < ' ' || code == 0x7f) {
            text[at] = n == 0 ? '?' : ' ';
            n = 1;
        }
    }
}

/* Read one message for each turn of the loop: a driver that never stops talking cannot keep the
 * monitor from other work. */
static void on_readable(uv_poll_t *poll, int error, int events)
{
    struct handler *h = poll->data;
    struct driver_message m;

    (void)error;
    (void)events;
    if (recv(h->link, &m, sizeof m, MSG_DONTWAIT) != sizeof m || is_over(h) || h->replacing)
        return;
    mend_text(m.text);
    hear(h, &m);
}

/* -------------------------------------------------------- from the guardian */

static void on_started(pid_t pid, void *data)
{
    struct handler *h = data;

    (void)pid;
    if (!is_over(h) && !h->ready)
        expect_message(h, 0);
}

static void on_not_started(uint32_t code, const char *text, void *data)
{
    fail(data, HANDLER_FAILED, code, text);
}

static void on_exited(int wait_status, void *data)
{
    struct handler *h = data;
    struct driver_message unread;
    char what[64];

    if (is_over(h))
        return;
    if (WIFSIGNALED(wait_status))
        snprintf(what, sizeof what, "was killed by signal %d", WTERMSIG(wait_status));
    else
        snprintf(what, sizeof what, "exited with status %d", WEXITSTATUS(wait_status));
    if (!h->replacing && !may_try_again(h, ERROR_PROCESS_ABORTED, what))
        return;
    /* The next driver repeats the call, so the last words of this one do not count. */
    while (recv(h->link, &unread, sizeof unread, MSG_DONTWAIT) > 0)
        continue;
    h->replacing = false;
    forget_driver(h);
    guardian_run(h->guardian, GUARDIAN_MAIN);
}

static void on_lost(void *data)
{
    struct handler *h = data;

    /* Do not wait for the next guardian: the lease may be ending just now. */
    holds_end_quickly(h->driver.holds_fd);
    fail(h, HANDLER_FAILED, ERROR_RESOURCE_FAILED, "its guardian process was killed");
}

static void on_gone(void *data)
{
    struct handler *h = data;

    guardian_free(h->guardian);
    h->guardian = NULL;
    if (h->state == DRIVEN_ENDING)
        end_step(h);
    else
        fail(h, HANDLER_FAILED, ERROR_RESOURCE_FAILED, "its guardian has ended it");
}

static const struct guardian_events driven_guardian_events = {
    .started = on_started,
    .not_started = on_not_started,
    .exited = on_exited,
    .lost = on_lost,
    .gone = on_gone,
};

/* -------------------------------------------------------- from the monitor */

static struct handler *driven_open(const struct handler_context *context)
{
    struct handler *h = xcalloc(1, sizeof *h);

    h->context = context;
    h->link = h->driver.link_fd = h->driver.holds_fd = -1;
    uv_timer_init(context->loop, &h->timer);
    h->timer.data = h;
    h->open_handles = 1;
    return h;
}

/* Make the file of holds, with the first order in it, and the link. False with errno. */
static bool prepare(struct handler *h, const uint8_t *instructions, size_t len)
{
    char *path = holds_path(h->context->dir, h->context->id);
    int link[2];

    if (path == NULL)
        return false;
    h->driver.holds_path = arena_strndup(&h->arena, path, strlen(path));
    free(path);
    h->driver.holds_fd = holds_create(h->driver.holds_path);
    if (h->driver.holds_fd < 0)
        return false;
    h->order = driver_order_append(h->driver.holds_fd, h->context, instructions, len);
    if (h->order == 0 || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, link) != 0)
        return false;
    h->link = link[0];
    h->driver.link_fd = link[1];
    uv_poll_init(h->context->loop, &h->poll, h->link);
    h->poll.data = h;
    h->open_handles++;
    uv_poll_start(&h->poll, UV_READABLE, on_readable);
    return true;
}

static void driven_online(struct handler *h, const uint8_t *instructions, size_t len)
{
    const struct handler_context *c = h->context;
    const char *program = driver_program(c->type->driver, &h->arena);

    if (program == NULL) {
        fail_later(h, HANDLER_CANNOT_ONLINE_HERE, ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND,
                   arena_printf(&h->arena, "this node lacks the program lib/holdfast/drivers/%s",
                                c->type->driver));
        return;
    }
    if (!prepare(h, instructions, len)) {
        int error = errno;

        fail_later(h, HANDLER_FAILED, error_from_errno(error),
                   arena_printf(&h->arena,
                                "cannot note what it holds in /run/holdfast-holds (without root: "
                                "in /dev/shm): %s",
                                strerror(error)));
        return;
    }
    h->plan = (struct guardian_plan){
        .name = c->resource,
        .commands = {[GUARDIAN_MAIN] = program, [GUARDIAN_STOP] = program},
        .directory = "/",
        .environment = environment_make(c, (const char *const[]){NULL}, &h->arena),
        .id = c->id,
        .log_folder = arena_printf(&h->arena, "%s/resources", c->dir),
        .cgroup = c->cgroup,
        .host_processes = true,
        .budget_ms = c->budget_ms,
        .driver = &h->driver,
    };
    h->guardian = guardian_start(c->guardians, &h->plan, &driven_guardian_events, h);
}

static void driven_offline(struct handler *h, const uint8_t *instructions, size_t len)
{
    uint64_t order;

    if (is_over(h)) { /* The failure has not been reported yet. */
        end(h, true, "");
        return;
    }
    if (h->state == DRIVEN_STARTING && h->call.number == 0) { /* No driver has done anything. */
        end(h, false, "");
        return;
    }
    order = driver_order_append(h->driver.holds_fd, h->context, instructions, len);
    if (order == 0) /* With no room in /run, stop as the first order says. */
        log_warn("driver", "%s: its instructions are lost: %s", h->context->resource,
                 strerror(errno));
    h->order = order != 0 ? order : h->order;
    h->state = DRIVEN_STOPPING;
    h->check = 0;
    h->tries = h->checkpoint = 0;
    guardian_stop(h->guardian, false);
    if (h->call.verb != 0)
        replace(h);
    call_next(h);
}

/* Return extra time only if StopTimeout is set, as a process does. */
static uint64_t driven_stop_ms(const struct handler *h)
{
    const struct handler_context *c = h->context;

    if (type_find_property(c->type, "StopTimeout") == NULL ||
        !type_has(c->type, c->newest, "StopTimeout"))
        return 0;
    return type_get_dword(c->type, c->newest, "StopTimeout");
}

static const char *driven_waits_for(const struct handler *h, struct arena *a)
{
    return h->text[0] != '\0' ? arena_printf(a, "it waits for %s", h->text) : NULL;
}

static void driven_terminate(struct handler *h)
{
    if (h->state != DRIVEN_ENDING)
        end(h, true, "");
}

static void driven_hurry(struct handler *h)
{
    if (h->guardian != NULL)
        guardian_kill_at_once(h->guardian);
}

static void driven_looks_alive(struct handler *h)
{
    h->check = DRIVER_LOOKS_ALIVE;
    call_next(h);
}

static void driven_is_alive(struct handler *h)
{
    h->check = DRIVER_IS_ALIVE;
    call_next(h);
}

static void on_closed(uv_handle_t *handle)
{
    struct handler *h = handle->data;

    if (--h->open_handles > 0)
        return;
    if (h->link >= 0) {
        close(h->link);
        close(h->driver.link_fd);
    }
    arena_release(&h->arena);
    free(h);
}

static void driven_close(struct handler *h)
{
    assert(h->guardian == NULL);
    if (h->driver.holds_fd >= 0) {
        unlink(h->driver.holds_path);
        close(h->driver.holds_fd);
    }
    if (h->link >= 0)
        uv_close((uv_handle_t *)&h->poll, on_closed);
    uv_close((uv_handle_t *)&h->timer, on_closed);
}

const struct handler_ops driven_handler = {
    .open = driven_open,
    .online = driven_online,
    .offline = driven_offline,
    .stop_ms = driven_stop_ms,
    .waits_for = driven_waits_for,
    .terminate = driven_terminate,
    .hurry = driven_hurry,
    .looks_alive = driven_looks_alive,
    .is_alive = driven_is_alive,
    .close = driven_close,
};
