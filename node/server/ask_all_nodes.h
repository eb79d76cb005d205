/* Serves a read that combines the answers of all nodes.
 *
 * Invariant: for each ask_all_plan, at most one poll of the nodes is under way; calls that come
 * meanwhile share the next poll. Nodes answer their peers with priority, so clients must not
 * control how many questions a node gets. Loop thread. */
#ifndef HOLDFAST_NODE_SERVER_ASK_ALL_NODES_H
#define HOLDFAST_NODE_SERVER_ASK_ALL_NODES_H

#include "base/value.h"

struct api;
struct request;

struct ask_all_answer {
    const char *node;           /* The node's name. */
    const struct value *result; /* NULL: the node is down, or has not answered in time. */
};

struct ask_all_plan {
    const char *method; /* The RPC method to call on each other node, without parameters. */
    void (*write_own)(const struct api *a, struct sink *s); /* Answer `method` on this node. */
    /* Write the answer to the client. The nodes' results are not validated. */
    void (*write_answer)(const struct api *a, const struct ask_all_answer *answers, unsigned count,
                         struct sink *s);
};

/* Wait for a Raft read barrier, and for the poll of the nodes that is under way. Then ask the nodes
 * for at most two seconds, and answer `r`. `plan` is borrowed permanently. */
void ask_all_nodes(const struct request *r, const struct ask_all_plan *plan);
void write_nodes_without_answer(const struct ask_all_answer *answers, unsigned count,
                                struct sink *s);

#endif
