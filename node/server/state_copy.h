/* A serialized copy of this node's replica, for another thread. A forked process writes it
 * (base/os/fork_snapshot.h), so the loop pays only for the fork. A zeroed struct is ready for
 * state_copy_prepare(). */
#ifndef HOLDFAST_NODE_SERVER_STATE_COPY_H
#define HOLDFAST_NODE_SERVER_STATE_COPY_H

#include "base/bytes.h"
#include "base/value.h"

struct replica;

struct state_copy {
    struct fork_snapshot *forked; /* NULL: no process could be forked, */
    struct bytes bytes;    /* and the loop has written the bytes here. */
};

/* Allocate the memory. Slow, so do not call it on the loop. */
void state_copy_prepare(struct state_copy *s);
/* Copy the state as it is now. Loop thread. */
void state_copy_take(struct state_copy *s, struct replica *replica);
/* Wait for the bytes, once, and decode them for cluster_read(); not on the loop. The tree borrows
 * from `a` and `s`. Returns NULL if the forked process has died. */
const struct value *state_copy_decode(struct state_copy *s, struct arena *a);
/* Free the memory. Slow after state_copy_take(), so do not call it on the loop. */
void state_copy_release(struct state_copy *s);

#endif
