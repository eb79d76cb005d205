/* The alerts that this node has sent alone, because the cluster's record (sent.h) could not be
 * written. A file keeps them over a restart, which an outage often includes. Blocks; one thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_SENT_LOCAL_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_SENT_LOCAL_H

#include "base/bytes.h"
#include "base/value.h"

struct local_ledger {
    char *path;        /* The file that stores the sent alerts; owned. */
    struct bytes sent; /* A map from key to message, in MessagePack. */
};

/* Load the file of locally sent alerts from `directory`, if the file exists. */
void local_sent_alerts_init(struct local_ledger *l, const char *directory);
void local_sent_alerts_release(struct local_ledger *l);
/* Get the locally sent alerts as a map from key to message; empty if the file was damaged. */
struct value local_sent_alerts_read(const struct local_ledger *l, struct arena *a);
/* Record the alert `message` under `key`, or delete the record if `message` is NULL. */
void local_sent_alerts_write(struct local_ledger *l, const char *key, const struct value *message);

#endif
