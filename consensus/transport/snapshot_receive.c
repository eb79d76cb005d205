#include "consensus/transport/snapshot_receive.h"

#include <string.h>

void assembly_forget(struct assembly *a, const struct wire_sender *from)
{
    if (a->from == NULL || a->from != from)
        return;
    wire_release(&a->message);
    a->from = NULL;
}

static enum assembly_result begin(struct assembly *a, const struct wire_sender *from,
                                  const struct value *params)
{
    struct raft_message m;
    struct raft_buffer *data = &m.install_snapshot.data;

    assembly_forget(a, from); /* The sender has given up its earlier snapshot. */
    if (!wire_read_head(params, from, &m))
        return ASSEMBLY_MALFORMED;
    if (a->wants(&m.install_snapshot, a->data)) {
        assembly_forget(a, a->from);
        data->base = raft_malloc(data->len); /* Each piece touches only its own pages. */
    }
    if (data->base == NULL) {
        wire_release(&m);
        return ASSEMBLY_UNWANTED;
    }
    a->from = from;
    a->message = m;
    a->filled = 0;
    return ASSEMBLY_MORE;
}

enum assembly_result assembly_add(struct assembly *a, const struct wire_sender *from,
                                  const struct value *params, struct raft_message *ret)
{
    const struct raft_buffer *whole = &a->message.install_snapshot.data;
    const uint8_t *piece;
    uint64_t offset;
    size_t len;

    if (!value_get_uint(params, "offset", &offset) ||
        !value_get_bin(params, "data", &piece, &len) || len == 0)
        return ASSEMBLY_MALFORMED;
    enum assembly_result begun = offset == 0 ? begin(a, from, params) : ASSEMBLY_MORE;
    if (begun != ASSEMBLY_MORE)
        return begun;
    if (a->from != from)
        return ASSEMBLY_UNWANTED;
    if (offset != a->filled || len > whole->len - a->filled) {
        assembly_forget(a, from);
        return ASSEMBLY_MALFORMED;
    }
    memcpy((uint8_t *)whole->base + a->filled, piece, len);
    a->filled += len;
    if (a->filled < whole->len)
        return ASSEMBLY_MORE;
    *ret = a->message;
    a->from = NULL;
    return ASSEMBLY_WHOLE;
}
