/* Writes the `registry` notification of events.follow. The calls are in handlers.h and build.h. */
#ifndef HOLDFAST_NODE_CALLS_REGISTRY_H
#define HOLDFAST_NODE_CALLS_REGISTRY_H

#include "groupmgr/groupmgr.h"

/* Write a notification of registry changes. Empty `changes` are sent as nil, which tells the
 * subscriber that it has missed changes. */
void view_registry_changes(uint64_t number, const struct registry_steps *changes, struct sink *s);

#endif
