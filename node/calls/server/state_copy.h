/* A serialized copy of this node's replica, for another thread. A forked process writes it
 * (base/os/fork_snapshot.h), so the loop pays only for the fork. The copy lacks the XML of guests.
 * A zeroed struct is ready for state_copy_take_snapshot(). */
#ifndef HOLDFAST_NODE_CALLS_SERVER_STATE_COPY_H
#define HOLDFAST_NODE_CALLS_SERVER_STATE_COPY_H

#include "base/bytes.h"
#include "base/value.h"

struct replica;

struct state_copy {
    struct fork_snapshot *forked; /* The child process; NULL: fork failed. */
    struct bytes bytes;           /* The state as serialized on the event loop if fork failed. */
};

/* Take the copy of the current cluster state. Loop thread. */
void state_copy_take_snapshot(struct state_copy *s, struct replica *replica);
/* Wait for the serialized state and decode it for cluster_read(). Call it once, off the event loop.
 * The result borrows from `a` and `s`. Returns NULL if the forked process has died. */
const struct value *state_copy_decode(struct state_copy *s, struct arena *a);
/* Free the copy of the state. Slow after state_copy_take_snapshot(): do not call it on the event
 * loop. */
void state_copy_release(struct state_copy *s);

#endif
