/* The messages that the programs get: docs/reference/alerts.md has their fields. Pure; results are
 * in the arena, and borrow from the arguments. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_MESSAGE_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_MESSAGE_H

#include "base/value.h"

/* The node that sends, and the moment. */
struct teller {
    const char *cluster; /* NULL: not known, since the daemon has never answered. */
    const char *node, *url;
    uint64_t index, time_ms;
};

/* Get the message that `item`, of cluster.attention or an earlier message, is in `state`. */
struct value message_of(struct arena *a, const struct teller *t, const char *id, const char *state,
                        const struct value *item);
/* Get a copy of `message` for the ledger, with `value` as its `mark`. The marks: "delivered", the
 * beginning has arrived; "failed", no program took the last try. A beginning with neither may have
 * arrived: its teller has not lived to say. */
struct value message_marked(struct arena *a, const struct value *message, const char *mark,
                            bool value);
/* Get an item like those of cluster.attention, about the teller's node. Its key is `kind`. */
struct value message_own_item(struct arena *a, const struct teller *t, const char *kind,
                              const char *severity, const char *title, const char *text);

#endif
