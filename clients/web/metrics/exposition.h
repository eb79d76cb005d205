/* Makes a string in the exposition format 0.0.4 of Prometheus. That format wants all samples of a
 * metric together; here they may be added in any order. No I/O. One thread. */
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
/* Append the text to `out`, and leave `e` empty. Each metric is described, with or without
 * samples. */
void exposition_finish(struct exposition *e, struct bytes *out);
void exposition_release(struct exposition *e); /* `e` is empty and usable again. */

/* The sources of samples, in samples_daemon.c and samples_process.c. */

/* Add what the first answer to node.metrics says, but for its groups. */
void samples_of_node(struct exposition *e, const struct value *answer);
/* Add the groups of any answer to node.metrics. */
void samples_of_groups(struct exposition *e, const struct value *answer);
/* Add the metrics of this process. Those that /proc does not report are left out. */
void samples_of_process(struct exposition *e);

#endif
