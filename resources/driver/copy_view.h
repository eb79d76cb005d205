/* Reads and writes the attributes by which the copies of a replicated resource agree. The name of
 * each is a prefix plus the name of the set's resource. node/calls/agent_view.c describes the view.
 * All results are in the arena. Each call blocks for at most COPY_VIEW_CALL_MS. */
#ifndef HOLDFAST_RESOURCES_DRIVER_COPY_VIEW_H
#define HOLDFAST_RESOURCES_DRIVER_COPY_VIEW_H

#include "resources/driver/driver.h"

constexpr uint32_t COPY_VIEW_CALL_MS = 2000;

/* Get this node's replica of the set's state; null if the daemon does not answer. */
const struct value *copy_view_request(const struct driver *d, struct arena *a);
/* Get an attribute of `owner`, which is the view or one of its copies; "" if it is missing. */
const char *copy_view_attribute(const struct driver *d, const struct value *owner,
                                const char *prefix, struct arena *a);

struct copy_attribute {
    const struct value *copy; /* One of the view's copies; null: the attribute is the cluster's. */
    const char *prefix;
    bool is_transient; /* The attribute ends with the incarnation of its node. */
};

/* Commit `value`, unless the attribute has changed since `view`; "" deletes it. So a write that
 * arrives late cannot replace a newer one. A deletion of a changed attribute succeeds, and does
 * nothing. `ret_index` gets the index of the write, if one was needed; this node's replica may
 * reach it later. Returns null, or why the write has failed. It may then still be committed. */
const char *copy_view_commit(const struct driver *d, const struct value *view,
                             struct copy_attribute attribute, const char *value,
                             uint64_t *ret_index, struct arena *a);

#endif
