/* Decides which alert is due, by comparing the current problems with the alerts already sent. There
 * is no queue: an alert is a difference between the two that has lasted for the delay. So no alerts
 * pile up behind a slow program, and a problem that is over is not sent late.
 *
 * Pure: no I/O and no clock. One thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_SCHEDULE_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_SCHEDULE_H

#include "base/value.h"

enum { RETRY_MS_MAX = 5 * 60 * 1000 };

/* One poll of the cluster. */
struct observation {
    uint64_t now_ms;
    struct value items; /* The array of attention items that deserve an alert. */
    struct value sent;  /* A map from alert key to the last message sent. */
    /* Return whether the problem `key`, missing from `items`, counts as resolved. `has_seen`: this
     * node has seen the problem since it was last resolved. Nodes see different problems, so
     * without `has_seen` one node would forever resolve the alerts that another raises. */
    bool (*may_resolve)(const char *key, bool has_seen, void *data);
    void *data;
};

/* An alert or resolution that is due to be sent. The pointers borrow from the poll. */
struct due {
    const char *key;
    const struct value *item; /* The problem to alert about; NULL if it is resolved. */
    const struct value *sent; /* The last alert sent about the problem; NULL: none. */
};

struct schedule {
    uint64_t delay_ms;
    struct tracked_item *tracked; /* Owned. At most one entry per alert key of the last poll. */
};

void schedule_release(struct schedule *s);
/* Update the schedule from a poll. Returns whether an alert is due, and then fills `ret`: new
 * alerts in the order of the items, then resolutions. */
bool find_due_alert(struct schedule *s, const struct observation *observation, struct due *ret);
/* Forget which problems this node has seen, so that their absence does not resolve their alerts. */
void schedule_mark_items_unseen(struct schedule *s);
/* Delay the alert `key` after a failed delivery, twice as long each time up to RETRY_MS_MAX. Other
 * alerts are sent meanwhile. */
void schedule_retry_with_backoff(struct schedule *s, const char *key, uint64_t now_ms);

#endif
