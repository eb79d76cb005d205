/* Tests whether fencing can be the witness: each node must get the status "on" from each device of
 * the other, and all of them must switch power. The nodes take turns, since a device may allow only
 * one session.
 *
 *   peer.fence_proof  -> {problem, is_virtual}
 *
 * Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_WITNESS_SETUP_FENCE_PROOF_H
#define HOLDFAST_NODE_CALLS_WITNESS_SETUP_FENCE_PROOF_H

#include "groupmgr/groupmgr.h"

struct api;
struct arena;

enum { FENCE_PROOF_WARNINGS_MAX = 2 };

/* The texts are for the user, and may be NULL. */
struct fence_findings {
    const char *refusal;
    const char *warnings[FENCE_PROOF_WARNINGS_MAX];
};

typedef void (*fence_proof_done)(const struct fence_findings *findings, void *data);

/* Say why the nodes' fence settings rule fencing out as their witness; NULL: they do not. Pure. */
const char *setup_refuse_fence_settings(const struct cluster *c, struct arena *arena);
/* Begin the test with node `peer`. `done` is called exactly once, never inside this call. The texts
 * of the findings live in `arena`, which is borrowed until then. */
void fence_proof_start(struct api *a, uint32_t peer, struct arena *arena, fence_proof_done done,
                       void *data);

#endif
