/* Where the samples of /metrics come from. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_METRICS_SAMPLES_H
#define HOLDFAST_CLIENTS_WEB_METRICS_SAMPLES_H

#include "clients/web/metrics/exposition.h"

/* Add what the first answer to node.metrics says, but for its groups. */
void samples_of_node(struct exposition *e, const struct value *answer);
/* Add the groups of any answer to node.metrics. */
void samples_of_groups(struct exposition *e, const struct value *answer);
/* Add the metrics of this process. Those that /proc does not report are left out. */
void samples_of_process(struct exposition *e);

#endif
