/* Decides which alert is due, from what this node sees and what was sent. There is no queue: an
 * alert is a difference between the two that has lasted for the delay. So nothing piles up behind a
 * slow program, and what has passed meanwhile is not sent late.
 *
 * Pure: no I/O and no clock. One thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_SCHEDULE_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_SCHEDULE_H

#include "base/value.h"

enum { RETRY_MS_MAX = 5 * 60 * 1000 };

/* One poll of the cluster. */
struct observation {
    uint64_t now_ms;
    struct value items; /* An array of items of cluster.attention: those that are worth an alert. */
    struct value sent;  /* A map from key to its last message, which has `delivered`. */
    /* Return whether the absence of `key` from `items` shows that it is resolved. `has_seen`: this
     * node has seen the item since it last cleared. Nodes receive different reports, and without
     * that condition one of them would clear what another raises, forever. */
    bool (*may_resolve)(const char *key, bool has_seen, void *data);
    void *data;
};

/* An alert or resolution that is due. Borrows from the poll. */
struct due {
    const char *key;
    const struct value *item; /* NULL: the item is resolved. */
    const struct value *sent; /* NULL: no alert was sent yet. */
};

struct schedule {
    uint64_t delay_ms;
    struct tracked_item *tracked; /* Owned. At most one for each key of the last poll. */
};

void schedule_release(struct schedule *s);
/* Update the schedule from a poll. Returns whether an alert is due, and then fills `ret`: new
 * alerts in the order of the items, then resolutions. */
bool schedule_next(struct schedule *s, const struct observation *observation, struct due *ret);
/* Count no item as seen until a poll has it again. */
void schedule_forget_seen(struct schedule *s);
/* Let `key` wait after a failed delivery, twice as long each time up to RETRY_MS_MAX. Other alerts
 * pass it meanwhile. */
void schedule_back_off(struct schedule *s, const char *key, uint64_t now_ms);

#endif
