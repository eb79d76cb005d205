/* A watch: a thread that follows one cluster, and offers its changes to a queue.
 *
 * Invariant: a registration is offered every change that is made after watch_register() has
 * returned, or is notified of a loss. The stream is open before the mirror is read, so no change
 * falls between the two; and the stream reports every gap (stream.h). After a gap the watch reads
 * the mirror again, so the last state that a port reported for an object is always the true one.
 *
 * Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_WATCH_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_WATCH_H

#include "clients/clusapi/notify/queue.h"

struct watch;

/* Start watching the cluster of the session `s`. The watch retains `s` and `q`. */
[[nodiscard]] uint32_t watch_open(struct session *s, struct queue *q, struct watch **ret);
/* Stop the watch. Its thread frees the watch once any API call in progress has finished. */
void watch_close(struct watch *w);
const struct session *watch_get_session(const struct watch *w);

/* Wait up to `wait_ms` until the watcher thread has passed all changes so far to its queue. */
[[nodiscard]] uint32_t watch_wait_until_caught_up(struct watch *w, unsigned wait_ms);
/* Register `r` for future changes. If `r` is about one object of `kind`, report that object's
 * current state first. */
[[nodiscard]] uint32_t watch_register(struct watch *w, struct registration *r,
                                      enum handle_kind kind);

#endif
