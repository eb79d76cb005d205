/* Builds Pacemaker's clone meta attributes for the agent of a clone instance. Pure. */
#ifndef HOLDFAST_NODE_SERVICES_COPY_META_H
#define HOLDFAST_NODE_SERVICES_COPY_META_H

#include "base/value.h"
#include "groupmgr/state/resources/promotion.h"

/* Format the clone meta attributes (`meta` of struct copy_terms), allocated in the arena. */
const char *format_clone_meta_attributes(struct copy_meta m, struct arena *a);

/* Return whether `r` is a copy of a systemd unit that may be enabled. Its set runs on all nodes,
 * and it needs nothing from the cluster first. So a start at boot only anticipates Holdfast's
 * start. */
bool copy_may_start_at_boot(const struct resource *r);

#endif
