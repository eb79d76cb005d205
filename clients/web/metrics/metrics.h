/* GET /metrics: node and cluster metrics for Prometheus (docs/reference/metrics.md). */
#ifndef HOLDFAST_CLIENTS_WEB_METRICS_METRICS_H
#define HOLDFAST_CLIENTS_WEB_METRICS_METRICS_H

#include "clients/web/http/http.h"

/* Answer a Prometheus scrape. Needs read permission, unless `[web] metrics` is open. A daemon that
 * is down or hangs is not an HTTP error: a metric reports it. */
void metrics_handle(struct exchange *x);

#endif
