/* Serves a read that combines the answers of all nodes.
 *
 * Invariant: for each ask_all_plan, at most one poll of the nodes is under way; calls that come
 * meanwhile share the next poll about the same name. Nodes answer their peers with priority, so
 * clients must not control how many questions a node gets. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_ASK_ALL_NODES_H
#define HOLDFAST_NODE_CALLS_SERVER_ASK_ALL_NODES_H

#include "base/value.h"

struct api;
struct request;

struct ask_all_answer {
    const char *node;           /* The node's name. */
    const struct value *result; /* NULL: the node is down, or has not answered in time. */
    uint32_t code;              /* The error with which the node has answered, or 0. */
};

/* The outcome of one poll. The nodes' results are not validated. */
struct ask_all_result {
    const char *name;             /* The client's parameter `name`, or NULL. */
    const struct value *question; /* The parameters that the nodes got, or NULL. */
    const struct ask_all_answer *answers;
    unsigned count;
};

struct ask_all_plan {
    const char *method; /* The RPC method to call on each other node. */
    /* Answer `method` on this node. */
    void (*write_own)(const struct api *a, const struct value *question, struct sink *s);
    /* Write the answer to the client. */
    void (*write_answer)(const struct api *a, const struct ask_all_result *all, struct sink *s);
    /* Write the parameters of `method` for the client's `name`, which may be NULL. If this member
     * is NULL, the method has none, and neither has the client's call. */
    void (*write_question)(const struct api *a, const char *name, struct sink *s);
    /* Get the error with which to answer in place of write_answer(), or 0. May be NULL. */
    uint32_t (*check_name)(const struct api *a, const char *name);
};

/* Wait for a Raft read barrier, and for the poll of the nodes that is under way. Then ask the nodes
 * for at most two seconds, and answer `r`. `plan` is borrowed permanently. */
void ask_all_nodes(const struct request *r, const struct ask_all_plan *plan);
void write_nodes_without_answer(const struct ask_all_answer *answers, unsigned count,
                                struct sink *s);

#endif
