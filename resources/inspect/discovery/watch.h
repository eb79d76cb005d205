/* Watches what the node's units write and connect to, while a user exercises a service.
 *
 * A process of its own does that, and appends what it sees to a file in DATA/observed. So each
 * later discovery can use it, and no call has to last as long as the user needs. An observation
 * counts until its unit is started again. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_WATCH_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_WATCH_H

#include "resources/inspect/discovery/subject.h"

/* Start to watch the examined units, and return whether the watch has begun. It ends after the
 * question's `watch_ms`, with the daemon, or by watch_finish() for the same `service`. */
bool watch_start(struct subject *s);
/* End the watch for the question's `service`, if there is one, and wait for its last records. */
void watch_finish(const struct subject *s);
/* Add to the data and the connections of `unit` what has been seen of it. */
void watch_recall(const struct subject *s, struct subject *unit);

#endif
