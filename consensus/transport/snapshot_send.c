#include "consensus/transport/snapshot_send.h"

#include <stdlib.h>

#include "base/invariant.h"
#include "base/memory.h"
#include "consensus/transport/wire.h"
#include "net/rpc/rpc.h"

/* A snapshot transfer. It is freed when its last chunk is answered, even after a cancel. */
struct snapshot_chunks {
    struct rpc_conn *conn;
    struct raft_message snapshot;
    size_t sent;
    unsigned unanswered;
    void (*done)(uint32_t code, void *data); /* NULL once the transfer is over or cancelled. */
    void *data;
};

static void on_chunk_answer(uint32_t code, const char *message, const struct value *result,
                            void *data);

static size_t unsent_bytes(const struct snapshot_chunks *p)
{
    return p->snapshot.install_snapshot.data.len - p->sent;
}

static void send_next_chunk(struct snapshot_chunks *p)
{
    size_t len = unsent_bytes(p) < SNAPSHOT_CHUNK_BYTES ? unsent_bytes(p) : SNAPSHOT_CHUNK_BYTES;
    [[gnu::cleanup(bytes_release)]] struct bytes params = BYTES_INIT;

    INVARIANT(p->unanswered < (p->sent == 0 ? 1 : SNAPSHOT_CHUNKS_UNANSWERED_MAX));
    wire_write_chunk(&p->snapshot, p->sent, len, &params);
    rpc_call(p->conn, "raft.snapshot", &params, SNAPSHOT_CHUNK_TIMEOUT_MS, on_chunk_answer, p);
    p->sent += len;
    p->unanswered++;
}

static void on_chunk_answer(uint32_t code, const char *, const struct value *, void *data)
{
    struct snapshot_chunks *p = data;
    void (*done)(uint32_t, void *) = p->done;

    p->unanswered--;
    while (done != NULL && code == 0 && unsent_bytes(p) > 0 &&
           p->unanswered < SNAPSHOT_CHUNKS_UNANSWERED_MAX)
        send_next_chunk(p);
    if (done != NULL && (code != 0 || p->unanswered == 0)) {
        p->done = NULL;
        done(code, p->data);
    }
    if (p->unanswered == 0)
        free(p);
}

struct snapshot_chunks *snapshot_chunks_send(struct rpc_conn *conn,
                                             const struct raft_message *snapshot,
                                             void (*done)(uint32_t code, void *data), void *data)
{
    struct snapshot_chunks *p = xcalloc(1, sizeof *p);

    *p = (struct snapshot_chunks){.conn = conn, .snapshot = *snapshot, .done = done, .data = data};
    send_next_chunk(p);
    return p;
}

void snapshot_chunks_cancel(struct snapshot_chunks *p)
{
    p->done = NULL;
}
