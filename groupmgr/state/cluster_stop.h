/* The stop of the whole cluster. It is a record in the registry, which `cluster stop` writes and
 * `cluster start` deletes. The key has a number of 8 bytes, little-endian, for each name:
 *
 *     group ID, resource ID   An entry: the id of the node that ran the object, or 0.
 *     Run                     Identifies the stop or start that began last.
 *     seen ID                 The `wanted_index` with which a stop left the group. It is absent
 *                             during the stop's own call for the group.
 *
 * Invariant: an online with ONLINE_AFTER_CLUSTER_STOP undoes no offline but those of the stop. Any
 * other offline finds `seen`, and so flags its resources as `kept_offline`, even if they are
 * already Offline. The online reads these flags in the command that changes the desired states. */
#ifndef HOLDFAST_GROUPMGR_STATE_CLUSTER_STOP_H
#define HOLDFAST_GROUPMGR_STATE_CLUSTER_STOP_H

#include "groupmgr/state/cluster.h"

#define CLUSTER_STOP_KEY "Holdfast\\ClusterStop"

/* Return whether the desired state of `r` is Online, even in a spare member of a group set. */
bool resource_is_desired(const struct resource *r);
/* Return whether `r` was taken offline after `cluster stop`, so that `cluster start` skips it. */
bool resource_is_kept_offline(const struct resource *r);
bool group_is_kept_offline(const struct group *g);
/* Return whether `cluster stop` took `r` offline, and `cluster start` would bring it online. */
bool resource_awaits_cluster_start(const struct resource *r);
bool group_awaits_cluster_start(const struct group *g);

/* Return whether the record has `seen` for `g`, so that no call of the stop for `g` is due. */
bool cluster_stop_has_seen(const struct group *g);

struct cluster_stop {
    uint64_t since_ms;
    unsigned waiting; /* The groups that await `cluster start`; each member of a set is one. */
    bool is_partial;  /* Some resource should be online despite the stop. */
};

/* Return whether the cluster is stopped, wholly or in part. The registry record of `cluster stop`
 * alone does not prove that: operators may have started the groups manually. */
bool cluster_is_stopped(const struct cluster *c, struct cluster_stop *ret);

#endif
