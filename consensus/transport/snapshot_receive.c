#include "consensus/transport/snapshot_receive.h"

#include <string.h>

#include "base/invariant.h"

void snapshot_receive_discard(struct snapshot_receive *a, const struct wire_sender *from)
{
    if (a->from == NULL || a->from != from)
        return;
    wire_release_message(&a->message);
    a->from = NULL;
}

static enum snapshot_receive_result start_receiving_snapshot(struct snapshot_receive *a,
                                                             const struct wire_sender *from,
                                                             const struct value *params)
{
    struct raft_message m;
    struct raft_buffer *data = &m.install_snapshot.data;

    snapshot_receive_discard(a, from); /* The sender has given up its earlier snapshot. */
    if (!wire_read_snapshot_header(params, from, &m))
        return SNAPSHOT_RECEIVE_MALFORMED;
    if (a->wants(&m.install_snapshot, a->data)) {
        snapshot_receive_discard(a, a->from);
        data->base = raft_malloc(data->len); /* Cheap: pages are touched only as chunks arrive. */
    }
    if (data->base == NULL) {
        wire_release_message(&m);
        return SNAPSHOT_RECEIVE_UNWANTED;
    }
    a->from = from;
    a->message = m;
    a->filled = 0;
    return SNAPSHOT_RECEIVE_MORE;
}

enum snapshot_receive_result snapshot_receive_chunk(struct snapshot_receive *a,
                                                    const struct wire_sender *from,
                                                    const struct value *params,
                                                    struct raft_message *ret)
{
    const struct raft_buffer *whole = &a->message.install_snapshot.data;
    const uint8_t *chunk;
    uint64_t offset;
    size_t len;

    if (!value_get_uint(params, "offset", &offset) ||
        !value_get_bin(params, "data", &chunk, &len) || len == 0)
        return SNAPSHOT_RECEIVE_MALFORMED;
    enum snapshot_receive_result begun =
        offset == 0 ? start_receiving_snapshot(a, from, params) : SNAPSHOT_RECEIVE_MORE;
    if (begun != SNAPSHOT_RECEIVE_MORE)
        return begun;
    if (a->from != from)
        return SNAPSHOT_RECEIVE_UNWANTED;
    INVARIANT(a->filled < whole->len);
    if (offset != a->filled || len > whole->len - a->filled) {
        snapshot_receive_discard(a, from);
        return SNAPSHOT_RECEIVE_MALFORMED;
    }
    memcpy((uint8_t *)whole->base + a->filled, chunk, len);
    a->filled += len;
    if (a->filled < whole->len)
        return SNAPSHOT_RECEIVE_MORE;
    *ret = a->message;
    a->from = NULL;
    return SNAPSHOT_RECEIVE_WHOLE;
}
