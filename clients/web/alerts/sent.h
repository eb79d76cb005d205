/* The sent alerts, and which node sends: kept in the cluster's registry, below Holdfast\Alerts, so
 * that any node can go on where another has stopped.
 *
 * Invariant: while no node fails, one node sends at a time, and sends each alert and resolution
 * once. Every write is a compare-and-swap of the registry value `Turn`: from what the writer read
 * before the messages, to bytes never used before. So a writer knows all earlier writes. Turn is
 * the send lock: a node takes it before it runs a program, and another takes it over only after the
 * time that the first has announced. The message is stored when the lock is taken, so an alert that
 * is sent again has the same id.
 *
 * Holdfast\Alerts\Failed lists the messages that are marked "failed", each with the name of its
 * node. The daemon makes the item `alerts-fail` of that list.
 *
 * All functions block. One thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_SENT_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_SENT_H

#include "clients/web/daemon/daemon_client.h"

struct send_lock {
    uint64_t number;  /* A counter that rises with each write; 0: never written. */
    uint64_t hold_ms; /* How long the lock's holder may be sending; 0: the lock is free. */
};

/* Read the send lock, and the sent alerts as a map from key to message, allocated in `a`. Returns
 * 0, ERROR_INVALID_DATA if the stored lock is damaged, or the error of an API call. */
[[nodiscard]] uint32_t sent_alerts_read(struct daemon_link *link, struct arena *a,
                                        struct send_lock *ret_lock, struct value *ret_sent);

/* Record the alert `message` under `key` (NULL: delete the record), and hold the send lock for
 * `hold_ms`. Returns 0 with the new *lock; error 5986 (condition failed) if another node has
 * written since *lock was read; or the API call's error. */
[[nodiscard]] uint32_t sent_alerts_write(struct daemon_link *link, struct send_lock *lock,
                                         uint64_t hold_ms, const char *key,
                                         const struct value *message);

/* Append a step for the API call registry.write, about the binary value `name`. `data` is borrowed,
 * and is NULL for a verb that takes no data. */
void registry_step_add(struct arena *a, struct value *steps, const char *verb, const char *key,
                       const char *name, const void *data, size_t len);

#endif
