/* Queues the control requests of an online resource (resources/schema/control.h). They reach the
 * handler one at a time, in the order of their arrival, and never during a health check: scripts
 * and agents are written for one call at a time, and a check in the middle of a reload could fail
 * the resource. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "resources/monitor/unit_private.h"

struct unit_control {
    uv_timer_t limit;
    struct unit *unit;
    struct control control;
    control_done done;
    void *data;
    bool runs; /* The handler is running this control, the first in the queue. */
    struct unit_control *next;
    uint8_t input[];
};

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void finish_control(struct unit_control *c, const struct control_answer *answer)
{
    LL_DELETE(c->unit->controls, c);
    uv_close((uv_handle_t *)&c->limit, on_closed);
    c->done(answer, c->data);
}

static void abort_control(struct unit_control *c, uint32_t code, const char *text)
{
    struct unit *u = c->unit;

    if (c->runs)
        u->life->ops->cancel_control(u->handler);
    finish_control(c, &(struct control_answer){.code = code, .text = text, .refused = !c->runs});
}

static void time_out_control(struct unit_control *c)
{
    abort_control(c, ERROR_RESOURCE_CALL_TIMED_OUT,
                  c->runs ? "the control command timed out and was killed"
                          : "the control code was not run: it timed out in the queue");
}

bool unit_is_running_control(const struct unit *u)
{
    return u->controls != NULL && u->controls->runs;
}

void unit_start_next_control(struct unit *u)
{
    unit_start_next_copy_action(u);
    while (u->controls != NULL && !u->controls->runs && u->check == CHECK_NONE &&
           u->copy.running == COPY_IDLE) {
        struct unit_control *c = u->controls;
        struct control_answer answer = {0};

        if (clock_boot_ms() >= c->control.until_ms)
            time_out_control(c);
        else if (u->life->ops->control(u->handler, &c->control, &answer))
            finish_control(c, &answer);
        else
            c->runs = true;
    }
}

/* Run a due health check first: a stream of control requests could otherwise hide a failure. */
void unit_start_queued_work(struct unit *u)
{
    unit_start_next_copy_action(u);
    if (u->check != CHECK_NONE && u->check_waits)
        unit_begin_check(u, u->check);
    unit_start_next_control(u);
}

static void on_control_timeout(uv_timer_t *timer)
{
    struct unit_control *c = timer->data;

    time_out_control(c);
    unit_start_queued_work(c->unit);
}

void unit_on_control_done(const struct control_answer *answer, void *data)
{
    struct unit *u = data;

    assert(unit_is_running_control(u));
    finish_control(u->controls, answer);
    unit_start_queued_work(u);
}

void unit_abort_controls(struct unit *u)
{
    if (unit_is_running_control(u))
        abort_control(u->controls, ERROR_OPERATION_ABORTED,
                      "the control command was killed, since the resource is no longer online");
    while (u->controls != NULL)
        abort_control(u->controls, ERROR_RESOURCE_NOT_ONLINE, NULL);
}

static struct control_answer check_resource_accepts_control(const struct unit *u)
{
    const struct unit_control *c;
    unsigned count;

    if (u->state != MONITOR_ONLINE)
        return control_refusal(ERROR_RESOURCE_NOT_ONLINE, NULL);
    if (unit_is_suspended(u))
        return control_refusal(ERROR_RESOURCE_NOT_ONLINE, "the resource is suspended");
    if (u->life->ops->control == NULL)
        return control_refusal(ERROR_INVALID_FUNCTION, "the resource type has no control codes");
    LL_COUNT(u->controls, c, count);
    if (count >= CONTROLS_PER_RESOURCE_MAX)
        return control_refusal(RPC_S_SERVER_TOO_BUSY,
                               "too many control requests are queued for the resource");
    return (struct control_answer){0};
}

void unit_control(struct unit *u, const struct control *control, control_done done, void *data)
{
    const struct control_answer refusal = check_resource_accepts_control(u);
    uint64_t now_ms = clock_boot_ms();
    struct unit_control *c;

    if (refusal.code != 0) {
        done(&refusal, data);
        return;
    }
    c = xcalloc(1, sizeof *c + control->len);
    *c = (struct unit_control){.unit = u, .control = *control, .done = done, .data = data};
    if (control->len > 0)
        memcpy(c->input, control->input, control->len);
    c->control.input = c->input;
    LL_APPEND(u->controls, c);
    uv_timer_init(u->env->loop, &c->limit);
    c->limit.data = c;
    uv_update_time(u->env->loop);
    uv_timer_start(&c->limit, on_control_timeout,
                   control->until_ms > now_ms ? control->until_ms - now_ms : 0, 0);
    unit_start_next_control(u);
}
