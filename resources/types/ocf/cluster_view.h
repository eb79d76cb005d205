/* The cluster as the substitutes for Pacemaker's tools see and change it. Blocks.
 *
 * Reads come from this node's replica, so an election delays no check. The replica has applied the
 * order for the running action, and so all writes before it. A write returns when it is committed
 * and in that replica. It names the node's incarnation, which is also that of the agent: a node
 * begins a new one only when nothing of the old one runs.
 *
 * Once the run's lease has expired, nothing is sent and nothing is waited for. The view is then the
 * last one that a tool on this node got, from a file in memory. */
#ifndef HOLDFAST_RESOURCES_OCF_CLUSTER_VIEW_H
#define HOLDFAST_RESOURCES_OCF_CLUSTER_VIEW_H

#include "base/value.h"

/* The driver sets these for its agent. */
#define HOLDS_VARIABLE "HOLDFAST_HOLDS" /* Path of the run's file of holds. */
#define COPY_VARIABLE "HOLDFAST_COPY"   /* Set if the resource is a copy. */

enum view_kind {
    VIEW_CURRENT,
    /* The daemon has not answered in time. Never for a copy: its agent decides on data by what it
     * reads, and takes a failed read for an unset attribute. So it waits. */
    VIEW_CACHED,
    VIEW_AFTER_LEASE,
    VIEW_NONE, /* COMPAT(level 3): the cluster keeps no attributes. */
};

struct cluster_view {
    enum view_kind kind;
    uint64_t index;
    /* Arrays, as attribute.view has them. */
    const struct value *nodes, *attributes, *resources, *requirements;
};

enum view_extent { VIEW_ATTRIBUTES, VIEW_WITH_RESOURCES };

struct cluster_view cluster_view_get(enum view_extent extent, struct arena *a);
/* Try once to cache a view, for an agent that calls its first tool after lease expiry. */
void cluster_view_prepare(struct arena *a);
/* Get when the lease of this run has expired, by clock_boot_ms(); 0: it has not. */
uint64_t cluster_view_lease_end_ms(void);

struct attribute_key {
    const char *node; /* NULL: the cluster. */
    const char *name;
    bool lasting; /* The attribute outlives the node's incarnation. */
};

/* NULL: the attribute is not set. */
const char *cluster_view_attribute(const struct cluster_view *v, struct attribute_key key);

struct attribute_change {
    struct attribute_key key;
    const char *value;    /* NULL: delete it. */
    const char *if_value; /* Not NULL: a deletion leaves any other value alone. */
};

/* Commit a change, repeating it across elections and restarts of the daemon. Returns 0, or a code
 * with *ret_why. After ERROR_TIMEOUT the change may or may not be committed: the lease has expired,
 * or a resource that is no copy has waited for half of its action's timeout. */
uint32_t cluster_view_commit(const struct attribute_change *change, struct arena *a,
                             const char **ret_why);

#endif
