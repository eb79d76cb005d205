/* The alerts that this node has sent alone, because the cluster's ledger (sent.h) could not be
 * written. A file keeps them over a restart: an outage often includes one. Blocks; one thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_SENT_LOCAL_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_SENT_LOCAL_H

#include "base/bytes.h"
#include "base/value.h"

struct local_ledger {
    char *path;        /* Owned. */
    struct bytes sent; /* A map from key to message, in MessagePack. */
};

/* Load the ledger's file from `directory`, if there is one. */
void local_ledger_init(struct local_ledger *l, const char *directory);
void local_ledger_release(struct local_ledger *l);
/* Get a map from key to message, in `a`. It is empty if the file was damaged. */
struct value local_ledger_read(const struct local_ledger *l, struct arena *a);
/* Keep `message` under `key`, or forget the key if `message` is NULL. */
void local_ledger_write(struct local_ledger *l, const char *key, const struct value *message);

#endif
