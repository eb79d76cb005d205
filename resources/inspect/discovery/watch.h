/* Watches what the node's units write and connect to, while a user exercises a service.
 *
 * A process of its own does that, and appends what it sees to a file in DATA/observed. So each
 * later discovery can use it, and no call has to last as long as the user needs. An observation
 * counts until its unit is started again. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_WATCH_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_WATCH_H

#include "resources/inspect/discovery/subject.h"

/* Watch until watch_finish() is called for the same `service`. `dir` is DATA/observed. */
void watch_run(const char *dir, const char *service, struct arena *a);
/* End the watch for `service`, if there is one, and wait until it has recorded all. */
void watch_finish(const char *dir, const char *service, struct arena *a);
/* Wait until the watch for `service` has begun. Returns false if it does not. */
bool watch_await(const char *dir, const char *service, struct arena *a);
/* Add to the data and the connections of `unit` what has been seen of it. */
void watch_recall(struct subject *unit, const char *dir);

#endif
