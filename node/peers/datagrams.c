#include "node/peers/datagrams.h"

#include <assert.h>
#include <stdlib.h>

#include "base/memory.h"
#include "net/msgpack.h"
#include "node/identity/keyring.h"
#include "node/peers/datagrams_private.h"
#include "node/peers/datagrams_serve.h"
#include "node/peers/private.h"

enum { UNANSWERED_MAX = 16 };

struct datagram_answer {
    enum datagram_kind kind;
    size_t len;
    uint8_t payload[DATAGRAM_PAYLOAD_BYTES_MAX];
};

struct datagrams {
    struct peers *peers;
    struct {
        datagram_handler call;
        void *data;
    } handlers[DATAGRAM_KINDS];
};

static void write_message(struct bytes *out, enum datagram_kind kind, const void *payload,
                          size_t len)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, out);
    sink_map(&m.sink, 2);
    sink_kv_uint(&m.sink, "kind", kind);
    sink_kv_bin(&m.sink, "payload", len > 0 ? payload : "", len);
}

static void deliver(const struct datagrams *d, struct datagram *message, const struct value *v)
{
    uint64_t kind = value_number(v, "kind");

    if (kind < DATAGRAM_KINDS && d->handlers[kind].call != NULL && !d->peers->closing &&
        value_get_bin(v, "payload", &message->payload, &message->len) &&
        message->len <= DATAGRAM_PAYLOAD_BYTES_MAX)
        d->handlers[kind].call(message, d->handlers[kind].data);
}

static void on_answer(uint32_t code, const char *text, const struct value *result, void *data)
{
    struct link *l = data;
    const struct peer *p = l->peer;

    (void)text;
    l->datagrams_unanswered -= l->datagrams_unanswered > 0;
    if (code == 0 && l->taken && !keyring_is_departing(p->peers->config.keyring, p->id))
        deliver(p->peers->datagrams, &(struct datagram){.from = p->id}, result);
}

void datagrams_send(struct datagrams *d, uint32_t to, enum datagram_kind kind, const void *payload,
                    size_t len)
{
    struct bytes params = BYTES_INIT;

    assert(len <= DATAGRAM_PAYLOAD_BYTES_MAX);
    if (peers_get(d->peers, to) == NULL)
        return;
    struct link *l = peer_of(d->peers, to)->current;
    if (l->datagrams_unanswered == UNANSWERED_MAX)
        return;
    l->datagrams_unanswered++;
    write_message(&params, kind, payload, len);
    rpc_call(l->conn, "peer.datagram", &params, 0, on_answer, l);
    bytes_release(&params);
}

void datagrams_serve_message(struct datagrams *d, struct rpc_request *r, uint32_t from,
                             const struct value *params)
{
    struct datagram_answer answer = {0};
    struct bytes result = BYTES_INIT;

    deliver(d, &(struct datagram){.from = from, .answer = &answer}, params);
    write_message(&result, answer.kind, answer.payload, answer.len);
    rpc_reply(r, &result);
    bytes_release(&result);
}

void datagram_answer(const struct datagram *message, enum datagram_kind kind, const void *payload,
                     size_t len)
{
    assert(len <= DATAGRAM_PAYLOAD_BYTES_MAX);
    if (message->answer == NULL)
        return;
    message->answer->kind = kind;
    message->answer->len = len;
    if (len > 0)
        memcpy(message->answer->payload, payload, len);
}

void datagrams_handle(struct datagrams *d, enum datagram_kind kind, datagram_handler handler,
                      void *data)
{
    assert(kind != DATAGRAM_PROBE && kind < DATAGRAM_KINDS);
    d->handlers[kind].call = handler;
    d->handlers[kind].data = data;
}

unsigned datagrams_paths(const struct datagrams *d, uint32_t id,
                         struct datagram_path ret[DATAGRAM_PATHS_MAX])
{
    (void)d;
    (void)id;
    (void)ret;
    return 0;
}

struct datagrams *peers_datagrams(const struct peers *p)
{
    return p->datagrams;
}

struct datagrams *datagrams_open(struct peers *peers)
{
    struct datagrams *d = xcalloc(1, sizeof *d);

    d->peers = peers;
    return d;
}

void datagrams_free(struct datagrams *d)
{
    free(d);
}
