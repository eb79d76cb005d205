/* The bytes of this node's state, for another thread. A forked process writes them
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

/* Get the memory. Takes a while: not on the loop. */
void state_copy_prepare(struct state_copy *s);
/* Copy the state as it is now. Loop thread. */
void state_copy_take(struct state_copy *s, struct replica *replica);
/* Wait for the bytes, once, and decode them for cluster_read(); not on the loop. The tree borrows
 * from `a` and `s`. Returns NULL if the forked process has died. */
const struct value *state_copy_decode(struct state_copy *s, struct arena *a);
/* Give the memory back. After state_copy_take() this takes a while: not on the loop. */
void state_copy_release(struct state_copy *s);

#endif
