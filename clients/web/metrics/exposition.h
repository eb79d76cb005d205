/* Builds metrics text in Prometheus exposition format 0.0.4. The format requires all samples of a
 * metric together; callers may add samples in any order. No I/O. One thread. */
#ifndef HOLDFAST_CLIENTS_WEB_METRICS_EXPOSITION_H
#define HOLDFAST_CLIENTS_WEB_METRICS_EXPOSITION_H

#include "base/bytes.h"
#include "base/value.h"
#include "clients/web/metrics/families.h"

#define EXPOSITION_TYPE "text/plain; version=0.0.4; charset=utf-8"

/* A zeroed struct is empty. */
struct exposition {
    struct bytes samples[METRIC_COUNT];
};

/* The labels of a sample, as name, value, name, value. A sample without labels has NULL. */
#define LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

void exposition_add(struct exposition *e, enum metric m, const char *const *labels, double number);
/* Add the samples of `histogram`, as histogram_write() of base/histogram.h has written it. */
void exposition_add_histogram(struct exposition *e, enum metric m, const char *const *labels,
                              const struct value *histogram);
/* Append the metrics text to `out`, and empty `e`. Metrics without samples get HELP lines, too. */
void exposition_finish(struct exposition *e, struct bytes *out);
void exposition_release(struct exposition *e); /* Leaves `e` empty and usable again. */

/* Add the samples from the first reply to the API call node.metrics, except those of groups. */
void add_node_metrics(struct exposition *e, const struct value *answer);
/* Add the samples of the groups in one reply to the API call node.metrics. */
void add_group_metrics(struct exposition *e, const struct value *answer);

#endif
