#include "node/peers/inquiry.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/memory.h"
#include "node/peers/private.h"

TestSuite(inquiry, .timeout = 60);

enum { OTHER = 2, NEVER_MS = 600000 };

/* Node 1, which asks, and the far end of its connection to node 2. */
struct world {
    uv_loop_t loop;
    struct peers peers;
    struct peer peer;
    struct rpc_conn *far_end;
    struct rpc_request *request; /* Node 2 has received it, and has not answered. */
    struct inquiry *inquiry;     /* On the heap, so that a sanitizer sees any use after the end. */
    unsigned timeout_ms;
    bool stops_polling;
    unsigned polls, requests, answers, completions;
    uint32_t code; /* Of the last answer. */
};

/* UV_RUN_ONCE would block forever if a timer that is due already meets the condition. */
#define RUN_UNTIL(w, condition) \
    while (!(condition))        \
    uv_run(&(w)->loop, UV_RUN_NOWAIT)

static void on_request(struct rpc_conn *c, struct rpc_request *r, const char *method,
                       const struct value *params, void *data)
{
    struct world *w = data;

    (void)c;
    (void)method;
    (void)params;
    w->request = r;
    w->requests++;
}

static void on_closed(struct rpc_conn *c, uint32_t code, void *data)
{
    struct world *w = data;

    (void)code;
    if (c == w->far_end)
        w->far_end = NULL;
    else
        w->peer.current = NULL;
}

static bool ask_other(void *data)
{
    struct world *w = data;

    cr_assert_eq(w->completions, 0);
    w->polls++;
    inquiry_ask_once(w->inquiry, OTHER, "peer.log", NULL, w->timeout_ms);
    return !w->stops_polling;
}

static void on_answered(const struct inquiry_answer *answer, void *data)
{
    struct world *w = data;

    cr_assert_eq(w->completions, 0);
    cr_assert_eq(answer->node, OTHER);
    cr_assert_eq(answer->result != NULL, answer->code == 0);
    w->answers++;
    w->code = answer->code;
}

static void count_completion(void *data)
{
    ((struct world *)data)->completions++;
}

static void free_inquiry(void *data)
{
    struct world *w = data;

    cr_assert_eq(w->completions, 1);
    free(w->inquiry);
    w->inquiry = NULL;
}

static void complete_and_free(void *data)
{
    count_completion(data);
    free_inquiry(data);
}

static const struct inquiry_plan waiting = {1, ask_other, on_answered, complete_and_free, NULL};
static const struct inquiry_plan abandoning = {1, ask_other, on_answered, count_completion,
                                               free_inquiry};

static void world_connect(struct world *w)
{
    static const struct rpc_handlers handlers = {.request = on_request, .closed = on_closed};
    int ends[2];

    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    w->peer.current = &w->peer.links[0];
    w->peer.current->conn = rpc_conn_from_fd(&w->loop, ends[0], NULL, &handlers, w);
    w->far_end = rpc_conn_from_fd(&w->loop, ends[1], NULL, &handlers, w);
}

/* Start an inquiry. Node 2 is not connected yet, and is never dialled. */
static void world_start(struct world *w, const struct inquiry_plan *plan)
{
    signal(SIGPIPE, SIG_IGN);
    *w = (struct world){.peers = {.config = {.loop = &w->loop, .id = 1}, .list = &w->peer},
                        .peer = {.peers = &w->peers, .id = OTHER, .retry_at_ms = UINT64_MAX},
                        .inquiry = xmalloc(sizeof *w->inquiry),
                        .timeout_ms = NEVER_MS};
    uv_loop_init(&w->loop);
    inquiry_start(w->inquiry, plan, &w->peers, w);
    cr_assert_eq(w->polls + w->completions, 0);
}

static void world_start_and_ask(struct world *w, const struct inquiry_plan *plan)
{
    world_start(w, plan);
    world_connect(w);
    RUN_UNTIL(w, w->request != NULL);
}

static void world_reply(struct world *w)
{
    rpc_reply(w->request, NULL);
    w->request = NULL;
}

static void world_stop_polling(struct world *w)
{
    unsigned polls = w->polls;

    w->stops_polling = true;
    RUN_UNTIL(w, w->polls > polls);
}

/* Shut down as peers_close() does. The inquiry must then have completed once, and be freed. */
static void world_shut_down(struct world *w)
{
    w->peers.closing = true;
    if (w->peer.current != NULL)
        rpc_close(w->peer.current->conn);
    RUN_UNTIL(w, w->far_end == NULL);
    if (w->request != NULL)
        world_reply(w);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&w->loop), 0);
    cr_assert_eq(w->completions, 1);
    cr_assert_null(w->inquiry);
}

Test(inquiry, a_node_is_asked_once_when_it_connects)
{
    struct world w;

    world_start(&w, &waiting);
    RUN_UNTIL(&w, w.polls >= 3);
    cr_assert_not(inquiry_is_waiting(w.inquiry));
    world_connect(&w);
    RUN_UNTIL(&w, w.request != NULL);
    cr_assert(inquiry_is_waiting(w.inquiry));
    world_reply(&w);
    RUN_UNTIL(&w, w.answers == 1);
    world_stop_polling(&w);
    world_shut_down(&w);
    cr_assert_eq(w.requests, 1);
    cr_assert_eq(w.answers, 1);
}

Test(inquiry, the_completion_waits_for_an_open_question)
{
    struct world w;

    world_start_and_ask(&w, &waiting);
    world_stop_polling(&w);
    cr_assert_eq(w.completions, 0);
    world_reply(&w);
    RUN_UNTIL(&w, w.completions == 1);
    cr_assert(w.answers == 1 && w.code == 0);
    world_shut_down(&w);
}

Test(inquiry, an_answer_after_the_completion_is_dropped)
{
    struct world w;

    world_start_and_ask(&w, &abandoning);
    world_stop_polling(&w);
    cr_assert(w.completions == 1 && w.inquiry != NULL);
    inquiry_poll_soon(w.inquiry);
    world_reply(&w);
    RUN_UNTIL(&w, w.inquiry == NULL);
    world_shut_down(&w);
    cr_assert_eq(w.answers, 0);
}

Test(inquiry, an_answer_after_its_timeout_is_dropped)
{
    struct world w;

    world_start(&w, &waiting);
    world_connect(&w);
    w.timeout_ms = 1;
    w.stops_polling = true;
    RUN_UNTIL(&w, w.request != NULL && w.inquiry == NULL);
    world_reply(&w);
    rpc_close_after_writes(w.far_end);
    RUN_UNTIL(&w, w.peer.current == NULL);
    world_shut_down(&w);
    cr_assert(w.answers == 1 && w.code == ERROR_TIMEOUT);
}

Test(inquiry, a_lost_connection_answers_with_an_error)
{
    struct world w;

    world_start_and_ask(&w, &waiting);
    world_stop_polling(&w);
    rpc_close(w.far_end);
    RUN_UNTIL(&w, w.completions == 1 && w.peer.current == NULL);
    cr_assert(w.answers == 1 && w.code == ERROR_CONNECTION_ABORTED);
    world_shut_down(&w);
}

Test(inquiry, a_shutdown_completes_without_another_poll)
{
    const struct inquiry_plan *const plans[] = {&waiting, &abandoning};

    for (unsigned i = 0; i < 2; i++) {
        struct world w;

        world_start_and_ask(&w, plans[i]);
        unsigned polls = w.polls;
        world_shut_down(&w);
        cr_assert_eq(w.polls, polls);
    }
}

Test(inquiry, a_hold_outlasts_a_shutdown)
{
    struct world w;

    world_start(&w, &abandoning);
    inquiry_ref(w.inquiry);
    w.peers.closing = true;
    uv_run(&w.loop, UV_RUN_DEFAULT);
    cr_assert(w.polls == 0 && w.completions == 1 && w.inquiry != NULL);
    inquiry_unref(w.inquiry);
    world_shut_down(&w);
}
