/* The readers of raft's messages on anything. The input is a stream of MessagePack objects, as a
 * connection brings them; each is taken as a message and as a piece of a snapshot. What is read
 * survives being written and read again, and nothing leaks. */
#include <assert.h>

#include "consensus/transport/snapshot_receive.h"
#include "net/msgpack.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct wire_sender senders[] = {{2, "two:7400"}, {3, "three:7400"}};

static bool wants_small(const struct raft_install_snapshot *head, void *data)
{
    (void)data;
    return head->data.len <= 1 << 20;
}

static void rewrite_and_compare(const struct raft_message *m)
{
    struct bytes once = BYTES_INIT, twice = BYTES_INIT;
    struct arena a = {0};
    const struct value *v;
    struct raft_message again;

    wire_encode_message(m, &once);
    bool is_read = msgpack_read(once.data, once.len, &a, &v) == 0 &&
                   wire_decode_message(v, &senders[0], &again);
    assert(is_read);
    wire_encode_message(&again, &twice);
    assert(once.len == twice.len && memcmp(once.data, twice.data, once.len) == 0);
    wire_release_message(&again);
    arena_release(&a);
    bytes_release(&once);
    bytes_release(&twice);
}

static void take(struct snapshot_receive *assembly, const struct value *params)
{
    const struct wire_sender *from = &senders[value_is_true(params, "other")];
    struct raft_message m;

    if (wire_decode_message(params, from, &m)) {
        assert(m.server_id == from->id);
        rewrite_and_compare(&m);
        wire_release_message(&m);
    }
    if (snapshot_receive_chunk(assembly, from, params, &m) == SNAPSHOT_RECEIVE_WHOLE) {
        assert(m.server_id == from->id && m.install_snapshot.data.len == assembly->filled);
        wire_release_message(&m);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct snapshot_receive assembly = {.wants = wants_small};
    struct msgpack_scan scan = {0};

    while (size > 0 && msgpack_scan(&scan, data, size, size) == MSGPACK_SCAN_DONE) {
        struct arena a = {0};
        const struct value *params;
        if (msgpack_read(data, scan.position, &a, &params) == 0)
            take(&assembly, params);
        arena_release(&a);
        data += scan.position;
        size -= scan.position;
        scan = (struct msgpack_scan){0};
    }
    snapshot_receive_discard(&assembly, assembly.from);
    return 0;
}
