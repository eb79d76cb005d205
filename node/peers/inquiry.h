/* Asks other nodes, and waits for their connections and answers.
 *
 * A timer calls the owner's poll(), which asks the nodes that are connected by now, and decides
 * whether to go on. Polling also stops after peers_close(), when the daemon shuts down.
 *
 * Invariant: done() runs exactly once, never inside inquiry_start(), and neither poll() nor
 * answered() runs after it. A late answer, a lost connection and a shutdown are harmless.
 *
 * Why: the timer, each open question and each inquiry_ref() count as a reference, and only the
 * callback that drops the last one lets the owner free the inquiry. Only the timer stops polling,
 * once, and it keeps its reference until libuv has closed it. rpc_call() answers each question
 * exactly once: with an error if it times out or loses its connection. peers_close() closes all
 * connections, so a shutdown waits for no node. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_INQUIRY_H
#define HOLDFAST_NODE_PEERS_INQUIRY_H

#include "net/rpc/rpc.h"
#include "node/peers/peers.h"

/* The arguments of rpc_done, and the node that was asked. Borrowed during answered(). */
struct inquiry_answer {
    uint32_t node, code;
    const char *message;
    const struct value *result; /* NULL unless `code` is 0. */
};

struct inquiry_plan {
    unsigned poll_ms;
    /* Sends requests to nodes. Called at once, then every `poll_ms` until it returns false. */
    bool (*poll)(void *data);
    void (*answered)(const struct inquiry_answer *answer, void *data);
    /* Called when the query ends. If release() is NULL, that is after the last answer and
     * reference, and done() may free the inquiry. Otherwise it is when polling stops: later answers
     * are dropped, and release() follows the last one, and may free the inquiry. */
    void (*done)(void *data);
    void (*release)(void *data);
};

/* A query to several nodes, in progress. Embed this struct; its members are private. */
struct inquiry {
    uv_timer_t timer;
    const struct inquiry_plan *plan;
    struct peers *peers;
    void *data;
    uint64_t started_ms;
    struct inquiry_question *questions; /* The requests sent, even answered ones; owned. */
    unsigned references;
    bool is_polling;
};

/* Start a query to other nodes. `plan` and `peers` are borrowed until the last callback. */
void inquiry_start(struct inquiry *q, const struct inquiry_plan *plan, struct peers *peers,
                   void *data);
uint64_t inquiry_elapsed_ms(const struct inquiry *q);
/* From poll(): return whether a node has yet to answer, or the caller still holds a reference. */
bool inquiry_is_waiting(const struct inquiry *q);
/* Run the poll() callback in the next loop iteration, unless polling has stopped. */
void inquiry_poll_soon(struct inquiry *q);

/* From poll(): call `method` on another node, as rpc_call() does. Returns false if there is no
 * connection yet; peers_get() then dials. */
bool inquiry_ask(struct inquiry *q, uint32_t node, const char *method, const struct bytes *params,
                 unsigned timeout_ms);
/* Like inquiry_ask(), but if the node was asked already, send nothing and return true. */
bool inquiry_ask_once(struct inquiry *q, uint32_t node, const char *method,
                      const struct bytes *params, unsigned timeout_ms);

/* Take or drop a reference, which keeps the inquiry and its owner alive during asynchronous local
 * work. Take it only while polling. Dropping the last reference may free both. */
void inquiry_ref(struct inquiry *q);
void inquiry_unref(struct inquiry *q);

#endif
