/* This node's view of the problems that need attention. All functions block; one thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_CURRENT_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_CURRENT_H

#include "clients/web/alerts/message.h"
#include "clients/web/core/web.h"

struct attention_poll {
    struct sender sender;
    /* The problems from cluster.attention that deserve an alert; or, if the daemon is down and the
     * node was not drained, one item that says so. Without quorum only node-local problems
     * (alert_is_node_local()) are listed, since the others are stale. */
    struct value items;
    bool has_quorum;
    bool is_complete; /* `items` includes cluster-wide problems, too. */
};

/* The state that is kept from one poll for alerts to the next. A zeroed struct is ready. */
struct poll_memory {
    char *cluster;   /* The cluster's last known name; owned. */
    bool is_drained; /* This node was paused and owned no group when it last had quorum. */
};
void poll_state_release(struct poll_memory *m);

/* Poll the daemon for the problems that need attention. The result is allocated in the arena, and
 * borrows from `m` until the next call. */
void poll_cluster_problems(const struct web *web, struct poll_memory *m, struct arena *a,
                           struct attention_poll *ret);
void keep_node_local_problems(struct attention_poll *l, struct arena *a);
/* Return whether each node sends the alert `key` separately, because the alert means that the nodes
 * cannot write shared state. */
bool alert_is_node_local(const char *key);
/* Return whether the poll would list the item `key` if its problem existed. */
bool poll_can_detect_problem(const struct attention_poll *l, const char *key);
/* Return whether an object of the alert `sent` now has a critical problem, is a down node, or is
 * overdue in maintenance. A problem that got worse must not be reported as resolved. */
bool alert_problem_has_worsened(const struct attention_poll *l, const struct value *sent);
/* Drop problems about a group's failed or slow start if a crash loop alert covers that group.
 * `sent` maps the keys of sent alerts to their messages. */
void drop_crash_loop_duplicates(struct attention_poll *l, const struct value *sent,
                                struct arena *a);
/* Return whether the attention item is of a kind that all nodes with quorum see alike. */
bool item_is_same_on_all_nodes(const struct web *web, const struct value *item);
/* Return whether the node `name` is Down, or is not a cluster member. */
bool node_is_absent(const struct web *web, const char *name);

#endif
