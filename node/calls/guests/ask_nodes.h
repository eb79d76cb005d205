/* Puts one question of guest_tasks.h to several nodes at once, which may include this node.
 *
 *   peer.guest  {resource, task?, definition?} -> {output} or {failure}
 *
 * Each node first catches up with the cluster, so its driver sees what the caller has seen. Loop
 * thread. */
#ifndef HOLDFAST_NODE_CALLS_GUESTS_ASK_NODES_H
#define HOLDFAST_NODE_CALLS_GUESTS_ASK_NODES_H

#include "groupmgr/groupmgr.h"
#include "node/checks/guest_tasks.h"

struct api;

struct node_answers {
    struct node_answer {
        uint32_t node;
        const char *name;
        const char *output;  /* The driver's output; NULL: it has not answered. */
        const char *failure; /* Why `output` is NULL. */
    } items[NODES_MAX];
    unsigned count;
};

/* Add `n` to the nodes that are to be asked. A node that is down has failed at once. */
void node_answers_add(struct node_answers *answers, const struct node *n, struct arena *a);
/* Ask the nodes of `answers`, and call `done` once, later, after at most `limit_ms`. The texts go
 * into the arena. `answers` and `a` are borrowed until `done`. */
void guest_ask_nodes(struct api *api, const struct guest_question *question, unsigned limit_ms,
                     struct node_answers *answers, struct arena *a, void (*done)(void *data),
                     void *data);

#endif
