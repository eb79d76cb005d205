#include "node/peers/bootstrap_keys.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "net/rpc/rpc.h"
#include "node/host/config/config.h"
#include "node/host/identity/keyring.h"
#include "node/host/identity/peer_ids.h"
#include "node/peers/peers.h"

enum { RETRY_MS = 100, RETRY_MS_MAX = 1000, CALL_MS = 2000, REFUSAL_BYTES_MAX = 400 };
enum { VOTERS_ROUNDS = 20 }; /* Attempts (about 15 s) before non-voters are dialled, too. */

struct initial_member {
    struct bootstrap_keys *bootstrap;
    const struct config_peer *peer;
    uint32_t id;
    struct rpc_dial *dial;
    struct rpc_conn *conn;
    char *refusal; /* Why this member refused or failed the last attempt; or NULL. */
};

struct bootstrap_keys {
    struct bootstrap_keys_config config;
    struct initial_member others[CONFIG_PEERS_MAX];
    unsigned count;
    uv_timer_t timer;
    unsigned retry_ms, rounds;
    /* Index in `others` at which the search for the next non-voter to dial begins. */
    unsigned turn;
    char *fault; /* Last result of bootstrap_keys_accept(). */
    bool closing;
};

static bool member_key_is_unknown(const struct initial_member *o)
{
    return keyring_awaits_initial_member(o->bootstrap->config.keyring, o->id);
}

static const struct initial_member *find_initial_member(const struct bootstrap_keys *f, uint32_t id)
{
    for (unsigned i = 0; i < f->count; i++)
        if (f->others[i].id == id)
            return &f->others[i];
    return NULL;
}

bool initial_member_key_is_awaited(const struct bootstrap_keys *f, uint32_t id,
                                   const char **ret_refusal)
{
    const struct initial_member *o = find_initial_member(f, id);

    if (o == NULL || !member_key_is_unknown(o))
        return false;
    *ret_refusal = o->refusal;
    return true;
}

/* Register `key` as the key of the initial member `o`. Returns NULL, or why it is refused. */
static const char *register_member_key(const struct initial_member *o, const struct key_id *key)
{
    const struct bootstrap_keys_config *c = &o->bootstrap->config;
    bool is_new = keyring_find_node_by_key(c->keyring, key) != o->id;
    const char *fault = keyring_add_initial_member(c->keyring, o->id, key);

    if (fault != NULL || !is_new)
        return fault;
    log_info("founding", "initial member %s authenticated; its key is %s", o->peer->name,
             key_id_format_short(key).text);
    peers_hurry(c->peers, o->id);
    (void)peers_get(c->peers, o->id);
    return NULL;
}

/* ------------------------------------------------------------------ answering */

uint32_t bootstrap_keys_accept(struct bootstrap_keys *f, uint32_t id, const struct tls_peer *peer,
                               const char **ret_fault)
{
    const struct initial_member *o = find_initial_member(f, id);
    const struct bootstrap_keys_config *c = &f->config;
    uint32_t code = ERROR_ACCESS_DENIED;

    free(f->fault);
    f->fault = NULL;
    if (!keyring_is_secured(c->keyring)) {
        f->fault = xasprintf(
            "%s first started without the secret. To secure a running cluster, use `holdfast "
            "cluster secure`; for a new cluster, empty the data directory of %s",
            c->config->node, c->config->node);
    } else if (o == NULL) {
        f->fault =
            xasprintf("%s knows no other initial member with id %u: a node added later needs "
                      "`join` instead of `peers`, and a token from `holdfast node invite`",
                      c->config->node, id);
    } else if (keyring_find_node_by_key(c->keyring, &peer->key) == id) {
        return 0; /* Already registered: a reply was lost, or both nodes have called. */
    } else if (!member_key_is_unknown(o)) {
        code = ERROR_CLUSTER_NODE_NOT_MEMBER;
        f->fault = xasprintf("initial member %s was evicted, or already joined with another key "
                             "and data directory; the cluster secret admits each name once",
                             o->peer->name);
    } else {
        f->fault = xstrdup(register_member_key(o, &peer->key));
    }
    *ret_fault = f->fault;
    return f->fault != NULL ? code : 0;
}

/* ------------------------------------------------------------------- dialling */

/* Finish this connection attempt. `refusal` is NULL on success, or if no answer came. */
static void finish_attempt(struct initial_member *o, const char *refusal)
{
    char *text = refusal != NULL ? xstrndup(refusal, strnlen(refusal, REFUSAL_BYTES_MAX)) : NULL;

    if (text != NULL && (o->refusal == NULL || strcmp(o->refusal, text) != 0))
        log_warn("founding", "cannot form a cluster with initial member %s at %s: %s",
                 o->peer->name, o->peer->address, text);
    free(o->refusal);
    o->refusal = text;
    if (o->conn != NULL)
        rpc_close(o->conn);
}

static void on_closed(struct rpc_conn *, uint32_t, void *data)
{
    struct initial_member *o = data;

    o->conn = NULL;
}

static const struct rpc_handlers handlers = {.closed = on_closed};

static bool no_member_key_is_known(const struct bootstrap_keys *f)
{
    for (unsigned i = 0; i < f->count; i++)
        if (!member_key_is_unknown(&f->others[i]))
            return false;
    return true;
}

static void on_key_registration_reply(uint32_t code, const char *message, const struct value *,
                                      void *data)
{
    struct initial_member *o = data;
    const struct bootstrap_keys_config *c = &o->bootstrap->config;

    if (o->conn == NULL || o->bootstrap->closing)
        return;
    if (code == 0)
        finish_attempt(o, register_member_key(o, &rpc_conn_tls(o->conn)->key));
    else if (code == ERROR_ACCESS_DENIED || code == ERROR_CLUSTER_NODE_NOT_MEMBER)
        finish_attempt(o, message);
    else
        finish_attempt(o, NULL);
    /* Believe a peer's claim that this node was evicted only while no other member's key is known.
     * Otherwise anyone with the cluster secret could pose as an initial member that never came up,
     * and stop all other nodes. */
    if (code == ERROR_CLUSTER_NODE_NOT_MEMBER && no_member_key_is_known(o->bootstrap))
        c->expelled(message, c->data);
}

static void on_cluster_secret_proof_reply(uint32_t code, const char *message,
                                          const struct value *result, void *data)
{
    struct initial_member *o = data;
    const struct bootstrap_keys_config *c = &o->bootstrap->config;
    struct message m;

    if (o->conn == NULL || o->bootstrap->closing)
        return;
    if (code != 0) {
        finish_attempt(o, code == ERROR_ACCESS_DENIED ? message : NULL);
        return;
    }
    const struct tls_peer *member = rpc_conn_tls(o->conn);
    const char *fault = proof_check_member_answer(c->credential, member, result);
    if (fault != NULL) {
        finish_attempt(o, fault);
        return;
    }
    struct sink *s = message_begin_map(&m);
    proof_write_response(c->credential, member, s);
    sink_kv_str(s, "cluster", c->config->cluster_given);
    sink_kv_uint(s, "founders", c->founders);
    sink_kv_uint(s, "id", c->self);
    sink_kv_uint(s, "to", o->id);
    message_call(o->conn, "peer.found", &m, CALL_MS, on_key_registration_reply, o);
}

static void on_dialed(struct rpc_conn *conn, uint32_t code, void *data)
{
    struct initial_member *o = data;
    struct message m;

    o->dial = NULL;
    if (code != 0) {
        finish_attempt(
            o, code == ERROR_NOT_SUPPORTED
                   ? "that node does not speak TLS: upgrade it, and give it the cluster secret"
                   : NULL);
        return;
    }
    o->conn = conn;
    proof_write_challenge(o->bootstrap->config.credential, message_begin(&m));
    message_call(conn, "identity.prove", &m, CALL_MS, on_cluster_secret_proof_reply, o);
}

static void dial_initial_member(struct initial_member *o)
{
    const struct bootstrap_keys_config *c = &o->bootstrap->config;
    struct rpc_dial_options options = {.handlers = &handlers,
                                       .data = o,
                                       .lookup_timeout_ms = RPC_LOOKUP_PATIENT_MS,
                                       .handshake_timeout_ms = RPC_HANDSHAKE_PATIENCE * CALL_MS,
                                       .key = keyring_get_own_key(c->keyring)};
    struct address address;

    if (o->dial == NULL && o->conn == NULL && address_parse(o->peer->address, 0, &address) == 0)
        o->dial = rpc_dial(c->loop, &address, &options, on_dialed);
}

/* Connect to the initial voters; non-voters learn each other's keys from the cluster state. Later,
 * also try non-voters, one at a time: if a node starts very late, the voters may be gone. */
static void on_connect_retry_timer(uv_timer_t *timer)
{
    struct bootstrap_keys *f = timer->data;
    bool awaits = false, has_turn = ++f->rounds > VOTERS_ROUNDS;

    for (unsigned n = 0, first = f->turn; n < f->count; n++) {
        struct initial_member *o = &f->others[(first + n) % f->count];

        if (!member_key_is_unknown(o))
            continue;
        awaits = true;
        if (o->peer->role == CONSENSUS_VOTER) {
            dial_initial_member(o);
        } else if (has_turn) {
            dial_initial_member(o);
            has_turn = false;
            f->turn = (first + n + 1) % f->count;
        }
    }
    if (awaits)
        uv_timer_start(&f->timer, on_connect_retry_timer, f->retry_ms, 0);
    if (f->retry_ms < RETRY_MS_MAX)
        f->retry_ms += RETRY_MS;
}

/* ------------------------------------------------------------------ lifecycle */

struct bootstrap_keys *bootstrap_keys_open(const struct bootstrap_keys_config *config)
{
    struct bootstrap_keys *f = xcalloc(1, sizeof *f);
    bool founds = config->founders != 0 && config->credential->kind == PROOF_SECRET;

    f->config = *config;
    f->retry_ms = RETRY_MS;
    f->turn = config->self;
    for (unsigned i = 0; founds && i < config->config->peer_count; i++) {
        const struct config_peer *p = &config->config->peers[i];
        uint32_t id = get_claimable_node_id(p);

        if (id != 0 && id != config->self)
            f->others[f->count++] = (struct initial_member){.bootstrap = f, .peer = p, .id = id};
    }
    uv_timer_init(config->loop, &f->timer);
    f->timer.data = f;
    if (f->count > 0)
        uv_timer_start(&f->timer, on_connect_retry_timer, 0, 0);
    return f;
}

void bootstrap_keys_close(struct bootstrap_keys *f)
{
    f->closing = true;
    uv_close((uv_handle_t *)&f->timer, NULL);
    for (struct initial_member *o = f->others; o < f->others + f->count; o++) {
        if (o->dial != NULL)
            rpc_dial_cancel(o->dial);
        if (o->conn != NULL)
            rpc_close(o->conn);
    }
}

void bootstrap_keys_free(struct bootstrap_keys *f)
{
    for (unsigned i = 0; i < f->count; i++)
        free(f->others[i].refusal);
    free(f->fault);
    free(f);
}
