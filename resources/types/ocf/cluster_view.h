/* Reads and writes cluster state for the emulated Pacemaker tools, such as crm_attribute. Blocks.
 *
 * Reads come from this node's replica, so an election delays no check. The replica has applied the
 * request for the running action, and so all writes before it. A write returns when it is committed
 * and in that replica. It names the node's incarnation, which is also that of the agent: a node
 * begins a new one only when nothing of the old one runs.
 *
 * Once the run's lease has expired, nothing is sent and nothing is waited for. The view is then the
 * last one that a tool on this node got, from a file in memory. */
#ifndef HOLDFAST_RESOURCES_OCF_CLUSTER_VIEW_H
#define HOLDFAST_RESOURCES_OCF_CLUSTER_VIEW_H

#include "base/value.h"

/* Environment variables that the driver sets for its OCF agent. */
#define HOLDS_VARIABLE "HOLDFAST_HOLDS" /* Path of the run's file of cleanup records. */
#define COPY_VARIABLE "HOLDFAST_COPY"   /* Set if the resource is a clone instance. */

enum view_kind {
    VIEW_CURRENT,
    /* The daemon did not answer in time. A clone instance waits instead: its agent decides about
     * data by what it reads, and mistakes a failed read for an unset attribute. */
    VIEW_CACHED,
    VIEW_AFTER_LEASE,
    VIEW_NONE, /* No daemon has answered, and no view is cached. */
};

struct cluster_view {
    enum view_kind kind;
    uint64_t index;
    uint64_t epoch; /* Rises with each forced recovery of the cluster; 0: unknown. */
    /* Arrays, as returned by the API call attribute.view. */
    const struct value *nodes, *attributes, *resources, *requirements;
};

enum view_extent { VIEW_ATTRIBUTES, VIEW_WITH_RESOURCES };

struct cluster_view cluster_view_get(enum view_extent extent, struct arena *a);
/* Try once to cache the cluster state, in case an agent first calls a tool after lease expiry. */
void cluster_view_fill_cache(struct arena *a);
/* Get the time at which this run's lease expired, by clock_boot_ms(); 0: it has not expired. */
uint64_t cluster_view_lease_end_ms(void);

struct attribute_key {
    const char *node; /* The attribute's node; NULL for a cluster-wide attribute. */
    const char *name;
    bool lasting; /* The attribute is permanent (lifetime "forever"). */
};

/* Get an attribute's value from the view; NULL if it is not set. */
const char *cluster_view_attribute(const struct cluster_view *v, struct attribute_key key);

struct attribute_change {
    struct attribute_key key;
    const char *value;    /* The new value; NULL deletes the attribute. */
    const char *if_value; /* If not NULL, delete only if the attribute has this value. */
};

/* Commit an attribute change, retrying across elections and daemon restarts. Returns 0, or a code
 * with *ret_why. After ERROR_TIMEOUT the change may or may not be committed: the lease has expired,
 * or a resource other than a clone instance has waited for half of its action's timeout. */
[[nodiscard]] uint32_t commit_attribute_change(const struct attribute_change *change,
                                               struct arena *a, const char **ret_why);

#endif
