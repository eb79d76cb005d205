/* The part of node.metrics about group sets, roles, group dependencies, locks and attributes. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_COPY_METRICS_H
#define HOLDFAST_NODE_STATUS_VIEWS_COPY_METRICS_H

#include "node/status/views/views.h"

/* Write one field for each metric: a list of maps with one or two labels and an integer `value`. */
void view_group_metrics(const struct view *v, struct sink *s);

#endif
