/* The answer to cluster.risk, made of forecasts and of the present state. Only the forecasts may be
 * old: which nodes are up, and which of them the majority needs, is always reported as of now. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_RISK_VIEW_H
#define HOLDFAST_NODE_STATUS_VIEWS_RISK_VIEW_H

#include "node/status/forecast/forecast.h"
#include "node/status/views/views.h"

/* The failover forecasts for all running nodes, from one cluster state. Zeroed: none. */
struct forecasts {
    uint64_t index, stamp_ms; /* Log index and time of the cluster state that was simulated. */
    struct forecast *of;      /* One forecast for each node; allocated in `arena`. */
    unsigned count;
    struct arena arena;
};

/* Write the answer to cluster.risk. `current`: the forecasts `f` are still up to date. */
void view_risk(const struct view *v, const struct forecasts *f, bool current, struct sink *s);

#endif
