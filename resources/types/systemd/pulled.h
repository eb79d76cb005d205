/* Finds the services that a unit pulls in, and whether each may start. Changes nothing. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_PULLED_H
#define HOLDFAST_RESOURCES_SYSTEMD_PULLED_H

#include "resources/types/systemd/roster.h"

enum pulled_verdict {
    PULLED_FREE,      /* The unit is no resource. */
    PULLED_RUNS,      /* The unit is up, and needs no start. */
    PULLED_ALLOWED,   /* The resource is about to start it in this group. */
    PULLED_LATER,     /* The resource will start on this node, but the unit must not start yet. */
    PULLED_OFFLINE,   /* The resource is not to start. */
    PULLED_ELSEWHERE, /* The resource is in another group, which does not start it on this node. */
};

struct pulled {
    struct pulled *next;
    struct service unit;
    bool is_required;             /* The start fails without this unit. */
    const struct value *resource; /* Of the roster; NULL: none. */
    enum pulled_verdict verdict;
    const char *why; /* Follows "resource NAME", for a verdict that forbids the start. */
};

/* List the services that a start of `s` pulls in, also through other units, the required ones
 * first. The list is in `a`. It is empty if the daemon does not answer: each gate then stays as it
 * is. Returns as manager_call(). */
int pulled_find(struct driver *d, struct manager *m, const struct service *s, struct arena *a,
                struct pulled **ret);

/* Return whether the cluster is stopping or restarting a unit whose stop takes `s` along. */
bool pulled_down_by_cluster(struct driver *d, struct manager *m, const struct service *s);

#endif
