#include "node/calls/server/state_copy.h"

#include "base/os/fork_snapshot.h"
#include "groupmgr/state/resources/held_guest.h"
#include "net/msgpack.h"
#include "node/replica/replica.h"

enum { STATE_BYTES_MAX = 1 << 30 };

static void write_state(struct bytes *out, void *data)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, out);
    cluster_write_for_dry_run(replica_cluster(data), &m.sink);
}

void state_copy_take_snapshot(struct state_copy *s, struct replica *replica)
{
    s->forked = fork_snapshot_begin(STATE_BYTES_MAX, write_state, replica);
    if (s->forked == NULL)
        write_state(&s->bytes, replica);
}

const struct value *state_copy_decode(struct state_copy *s, struct arena *a)
{
    const uint8_t *state = s->bytes.data;
    size_t len = s->bytes.len;
    const struct value *v;

    if (s->forked != NULL && !fork_snapshot_wait(s->forked, &state, &len))
        return NULL;
    return msgpack_read(state, len, a, &v) == 0 ? v : NULL;
}

void state_copy_release(struct state_copy *s)
{
    fork_snapshot_free(s->forked);
    s->forked = NULL;
    bytes_release(&s->bytes);
}
