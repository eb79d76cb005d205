/* Retries a resource.set that lost a race: another call changed the resource after this call's
 * command was built, and before it was applied.
 *
 * Such a command may hold what this node has read of the resource: secrets that the caller sent
 * back masked, or a TerminateBudget. It then expects the `changed_index` that was read
 * (build_type.c), so the cluster refuses it rather than undo another change. This node catches up
 * and tries again.
 *
 * Invariant: at most one try of a call is applied, through however many nodes its client repeats
 * it. The cluster remembers the refusal of a try as it does any reply, so each try needs a session
 * of its own. Its client id follows from the caller's and from the number of the try, and a try
 * begins only after the one before was refused. So every node makes the same tries and gets the
 * same replies, until a try meets no conflict.
 *
 * A node repeats one call at a time: n calls for one resource then cost 2n commands, not n * n.
 * Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_RETRY_H
#define HOLDFAST_NODE_CALLS_RETRY_H

#include "node/calls/server/deferred.h"
#include "node/calls/type_search.h"

struct retry {
    struct deferred *call;
    const struct type_found *found; /* The fetched type metadata, or NULL; owned by `call`. */
    unsigned refusals;              /* Number of tries that were refused. */
    uint64_t deadline_ms;           /* By clock_boot_ms(). */
    struct retry *next;             /* Link in api->retries, once a try has been refused. */
};

/* Copy the API call `r`, so that it can be retried. `found` may be NULL. */
struct retry *retry_new(const struct request *r, const struct type_found *found);
/* Queue a resource.set for a retry after a conflicting change. Takes ownership of `t`. */
void retry_after_refusal(struct retry *t);
/* Free `t`, whose call has been answered, and start the next retry. NULL is fine. */
void retry_free(struct retry *t);
/* Derive the client id that deduplicates this retry from the caller's own id, `client`. */
uint64_t retry_client_id(const struct retry *t, uint64_t client);
unsigned retry_left_ms(const struct retry *t);

/* change.c: build the call's command, and propose it. Takes `t`, which is NULL for a
 * call that is not tried again. */
void change_attempt(const struct request *r, const struct type_found *found, struct retry *t);

#endif
