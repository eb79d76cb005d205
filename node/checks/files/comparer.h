/* A standby's side of the comparison of files (exchange.h): fetches the specifications of the
 * services that this node may have to start, and compares this node with them.
 *
 * Invariant: a finding is published only if two comparisons, CONFIRM_MS apart, have made it, and
 * the owner was asked for a fresh description between them. Why: a change that reaches the nodes a
 * few seconds apart, or an owner's description that is out of date, cannot survive both. If the
 * owner cannot answer, its last specification is all that is known, and counts.
 *
 * Invariant: a specification is used only while the resource has the settings that it was made
 * under (survey_settings()), and while no owner has said that it cannot describe a newer run.
 * Otherwise nothing could ever clear a finding that is no longer true. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_COMPARER_H
#define HOLDFAST_NODE_CHECKS_FILES_COMPARER_H

#include "node/checks/files/file_findings.h"
#include "node/checks/standby.h"

struct comparer;

struct comparer_hooks {
    uint64_t machine; /* Identifies this node's file system, for peer.specification. */
    /* Get the digest that `node` has last announced for a resource; 0: none. */
    uint64_t (*announced)(uint32_t node, uint64_t resource, void *data);
    /* Called when the confirmed findings of a resource have changed. `is_repaired`: the last
     * "unfit" one has gone, although the specification is the same. */
    void (*changed)(uint64_t resource, bool is_repaired, void *data);
    void *data;
};

struct comparer *comparer_new(const struct standby_config *config, /* Borrowed. */
                              const struct comparer_hooks *hooks);
void comparer_close(struct comparer *k);
void comparer_free(struct comparer *k); /* Call after the event loop has exited. */

/* Look at a resource, and queue what is due. `own_digest` is the result of describer_visit(). */
void comparer_visit(struct comparer *k, const struct resource *r, uint64_t own_digest);
/* Call this when all resources have been visited. It forgets those that were not. */
void comparer_end_pass(struct comparer *k);
/* Start what is due. Returns whether the findings have changed since the last call. */
bool comparer_tick(struct comparer *k);
void comparer_add_findings(const struct comparer *k, struct file_findings *to); /* If confirmed. */

/* Return whether the last comparison of a resource has left nothing out. */
bool comparer_is_complete(const struct comparer *k, uint64_t resource);
/* Compare a resource at the next tick if it has findings. */
void comparer_recheck(struct comparer *k, uint64_t resource);
/* Have `r` compared with a fresh description, even if it is offline. Returns false if this node is
 * no standby of it. comparer_run() starts that work without waiting for a tick. */
bool comparer_refresh(struct comparer *k, const struct resource *r);
void comparer_run(struct comparer *k);
/* Get the findings of the last comparison of a resource, confirmed or not; NULL while a refresh is
 * under way. Borrowed until the next loop iteration. */
const struct file_findings *comparer_refreshed_findings(const struct comparer *k,
                                                        uint64_t resource);

#endif
