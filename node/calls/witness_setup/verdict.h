/* Decides whether a cluster and a store are fit for a tiebreaker, and says why not.
 *
 * Each function returns NULL, or a message for the user that lives in the arena `a`. Pure. */
#ifndef HOLDFAST_NODE_CALLS_WITNESS_SETUP_VERDICT_H
#define HOLDFAST_NODE_CALLS_WITNESS_SETUP_VERDICT_H

#include "groupmgr/groupmgr.h"
#include "node/calls/witness_setup/findings.h"
#include "node/host/config/config.h"

/* Get the node that forms the pair with `self`; NULL: there is none. The disk witness is no node of
 * a pair. */
const struct node *setup_find_peer(const struct cluster *c, uint32_t self);
/* Say why the nodes are not two that run groups and are up, apart from a disk witness. */
const char *setup_refuse_members(const struct cluster *c, struct arena *a);
/* Say why the proof has failed. */
const char *setup_explain_failure(const struct cluster *c, const struct tiebreaker_setting *setting,
                                  const struct store_findings *f, struct arena *a);
/* Say why the store needs a resource of this cluster, which does not run without a quorum. */
const char *setup_find_resource_of_store(const struct cluster *c,
                                         const struct tiebreaker_setting *setting,
                                         const struct store_findings *f, struct arena *a);
/* Say why the store may fail together with a node. */
const char *setup_find_node_of_store(const struct cluster *c, const struct store_findings *f,
                                     struct arena *a);
/* Return whether the two nodes run under one kernel, as those of a test cluster do. */
bool setup_is_on_one_machine(const struct cluster *c, const struct store_findings *f);
/* Warn if a boot of a node would leave the share unmounted. */
const char *setup_warn_of_manual_mount(const struct cluster *c, const struct store_findings *f,
                                       struct arena *a);
/* Advise a longer lease, if a claim that takes twice `delay_ms` would outlast the present one. */
const char *setup_advise_lease(const struct config_timing *timing, unsigned delay_ms,
                               struct arena *a);

#endif
