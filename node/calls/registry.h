/* The notification `registry` of events.follow. The calls are in handlers.h and build.h. */
#ifndef HOLDFAST_NODE_CALLS_REGISTRY_H
#define HOLDFAST_NODE_CALLS_REGISTRY_H

#include "groupmgr/groupmgr.h"

/* Write the notification. A list without items is written as nil: changes were missed. */
void view_registry_changes(uint64_t number, const struct registry_steps *changes, struct sink *s);

#endif
