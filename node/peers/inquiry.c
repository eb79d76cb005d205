#include "node/peers/inquiry.h"

#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "node/peers/private.h"

struct inquiry_question {
    struct inquiry *inquiry;
    uint32_t node;
    struct inquiry_question *next;
};

void inquiry_ref(struct inquiry *q)
{
    assert(q->is_polling);
    q->references++;
}

void inquiry_unref(struct inquiry *q)
{
    if (--q->references > 0)
        return;
    assert(!q->is_polling);
    for (struct inquiry_question *next; q->questions != NULL; q->questions = next) {
        next = q->questions->next;
        free(q->questions);
    }
    if (q->plan->release != NULL)
        q->plan->release(q->data);
    else
        q->plan->done(q->data);
}

static void on_answer(uint32_t code, const char *message, const struct value *result, void *data)
{
    const struct inquiry_question *question = data;
    const struct inquiry_answer answer = {question->node, code, message, code == 0 ? result : NULL};
    struct inquiry *q = question->inquiry;

    if (q->is_polling || q->plan->release == NULL)
        q->plan->answered(&answer, q->data);
    inquiry_unref(q);
}

bool inquiry_ask(struct inquiry *q, uint32_t node, const char *method, const struct bytes *params,
                 unsigned timeout_ms)
{
    struct rpc_conn *conn = peers_get(q->peers, node);

    if (conn == NULL)
        return false;
    struct inquiry_question *question = xmalloc(sizeof *question);
    *question = (struct inquiry_question){q, node, q->questions};
    q->questions = question;
    inquiry_ref(q);
    rpc_call(conn, method, params, timeout_ms, on_answer, question);
    return true;
}

bool inquiry_ask_once(struct inquiry *q, uint32_t node, const char *method,
                      const struct bytes *params, unsigned timeout_ms)
{
    for (const struct inquiry_question *asked = q->questions; asked != NULL; asked = asked->next)
        if (asked->node == node)
            return true;
    return inquiry_ask(q, node, method, params, timeout_ms);
}

static void on_timer_closed(uv_handle_t *timer)
{
    inquiry_unref(timer->data);
}

static void on_inquiry_poll_timer(uv_timer_t *timer)
{
    struct inquiry *q = timer->data;

    if (!q->peers->closing && q->plan->poll(q->data))
        return;
    q->is_polling = false;
    uv_close((uv_handle_t *)timer, on_timer_closed);
    if (q->plan->release != NULL)
        q->plan->done(q->data);
}

void inquiry_poll_soon(struct inquiry *q)
{
    if (q->is_polling)
        uv_timer_start(&q->timer, on_inquiry_poll_timer, 0, q->plan->poll_ms);
}

void inquiry_start(struct inquiry *q, const struct inquiry_plan *plan, struct peers *peers,
                   void *data)
{
    *q = (struct inquiry){.plan = plan,
                          .peers = peers,
                          .data = data,
                          .started_ms = clock_boot_ms(),
                          .references = 1, /* The poll timer holds the first reference. */
                          .is_polling = true};
    uv_timer_init(peers->config.loop, &q->timer);
    q->timer.data = q;
    inquiry_poll_soon(q);
}

uint64_t inquiry_elapsed_ms(const struct inquiry *q)
{
    return clock_boot_ms() - q->started_ms;
}

bool inquiry_is_waiting(const struct inquiry *q)
{
    return q->references > 1;
}
