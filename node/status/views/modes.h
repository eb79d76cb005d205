/* Cluster-wide modes that last until an operator's command: stopped, released (services run
 * unmanaged), adoption of running services, and rolling restart ("roll"). Pure. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_MODES_H
#define HOLDFAST_NODE_STATUS_VIEWS_MODES_H

#include "node/status/views/views.h"

enum mode_kind {
    MODE_CLUSTER_STOPPED,
    MODE_ROLL_STOPPED,
    MODE_ROLL_RUNNING,
    MODE_CLUSTER_RELEASED,
    MODE_ADOPTION_UNFINISHED
};
enum { MODES_MAX = 2 };

struct mode {
    enum mode_kind kind;
    uint64_t since_ms;
    const char *title, *text;
    const char *advice; /* Names the command that ends the cluster-wide mode. */
};

/* Get the cluster-wide modes in force at `now_ms`, and return their number. Allocates in `a`. */
unsigned find_cluster_modes(const struct cluster *c, uint64_t now_ms, struct arena *a,
                            struct mode ret[MODES_MAX]);
void view_cluster_modes(const struct view *v, struct sink *s);

#endif
