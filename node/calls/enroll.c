#include "node/calls/enroll.h"

#include <stdlib.h>
#include <string.h>

#include "api/calls.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "base/text.h"
#include "node/calls/handlers.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/host/identity/keyring.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"

enum { READ_MS = 4000 };

_Static_assert(sizeof(struct invitation_id) == PROOF_ID_BYTES, "a proof holds an invitation id");

static const char *copy_text(struct enrollee *g, const struct value *params, const char *key)
{
    return arena_strdup(&g->arena, value_text_or(params, key, ENROLL_TEXT_BYTES_MAX, NULL));
}

/* ------------------------------------------------------------------- lifecycle */

static void enroll_finish(struct enrollee *g, enum audit_log_kind kind, const char *outcome)
{
    struct key_id_text key = key_id_format_short(&g->tls.key);
    const char *who = key_id_is_none(&g->tls.key) ? "anonymous" : key.text;

    audit_log_add(g->api->audit_log,
                  &(struct audit_log_entry){kind, who, g->address, g->method, outcome});
    arena_release(&g->arena);
    free(g);
}

void enroll_refuse(struct enrollee *g, uint32_t code, const char *message)
{
    bool has_message = message != NULL && message[0] != '\0';

    rpc_reply_error(g->rpc, code, has_message ? message : NULL);
    enroll_finish(g, AUDIT_LOG_REFUSAL, has_message ? message : error_text(code));
}

void enroll_answer(struct enrollee *g, struct message *result, const char *outcome)
{
    if (result != NULL)
        message_reply(g->rpc, result);
    else
        rpc_reply(g->rpc, NULL);
    enroll_finish(g, AUDIT_LOG_TOKEN, outcome);
}

struct enrollee *enroll_new(const struct request *r)
{
    const struct tls_peer *tls = r->caller->tls;
    const char *address = r->caller->author.address;
    struct enrollee *g = xcalloc(1, sizeof *g);

    *g = (struct enrollee){.api = r->api, .rpc = r->rpc, .method = r->method->name};
    g->address = address != NULL ? arena_printf(&g->arena, "%s", address) : NULL;
    g->name = copy_text(g, r->params, "name");
    g->disk = copy_text(g, r->params, "disk");
    g->unfit = copy_text(g, r->params, "unfit");
    if (tls != NULL) {
        g->tls = *tls;
        g->tls.subject = tls->subject != NULL ? arena_printf(&g->arena, "%s", tls->subject) : NULL;
        g->tls.distrust =
            tls->distrust != NULL ? arena_printf(&g->arena, "%s", tls->distrust) : NULL;
    }
    if (!proof_read_credential(r->params, &g->claim))
        enroll_refuse(g, ERROR_INVALID_PARAMETER,
                      "enrollment needs one of `invitation` (16 bytes), `secret` (16 bytes) or "
                      "`authority`; `proof` must have 96 bytes");
    else if (g->claim.kind != PROOF_NONE && key_id_is_none(&g->tls.key))
        enroll_refuse(
            g, ERROR_ACCESS_DENIED,
            "enrollment requires TLS with a client key: use `holdfast login` or `holdfast "
            "node join`");
    else
        return g;
    return NULL;
}

const struct invitation *enroll_find_invitation(const struct enrollee *g)
{
    struct invitation_id id;

    memcpy(id.bytes, g->claim.id, sizeof id.bytes);
    return g->claim.kind == PROOF_TOKEN ? cluster_invitation(api_cluster(g->api), &id) : NULL;
}

struct author enroll_get_command_author(const struct enrollee *g)
{
    return (struct author){.kind = AUTHOR_GUEST,
                           .node = g->api->config.self,
                           .address = g->address,
                           .key = g->tls.key};
}

/* ------------------------------------------------------------ refusal messages */

static const char NO_CLAIM[] =
    "this call needs an invitation token: use `holdfast login TOKEN` or `holdfast node join TOKEN`";
static const char UNKNOWN[] =
    "this cluster has no such invitation: it was revoked, expired long ago, or is for another "
    "cluster. Ask for a new token: `holdfast node invite NAME` or `holdfast user invite NAME`";
static const char WRONG_PROOF[] =
    "the proof of the token or secret is wrong, or is for another connection";

static const char *explain_credential_mismatch(struct enrollee *g)
{
    const struct credential *own = g->api->config.credential;
    const char *node = g->api->config.file->node;

    if (g->claim.kind == PROOF_AUTHORITY && own->kind == PROOF_AUTHORITY)
        return g->tls.subject != NULL ? NULL : g->tls.distrust;
    if (own->kind == PROOF_NONE)
        return arena_printf(&g->arena,
                            "the configuration of %s has no %s, but the caller's does: configure "
                            "all initial members alike before their first start",
                            node, g->claim.kind == PROOF_SECRET ? "`[cluster] secret`" : "[tls]");
    if (g->claim.kind != own->kind)
        return arena_printf(&g->arena,
                            "only one of %s and the caller has a `[cluster] secret`: give all "
                            "initial members the same file",
                            node);
    if (!proof_equal_constant_time(g->claim.id, own->keys.id, sizeof g->claim.id))
        return arena_printf(
            &g->arena,
            "%s and the caller have different secrets: copy the same `[cluster] secret` file to "
            "all initial members, and restart those that got a new one",
            node);
    return NULL;
}

static bool client_key_is_in_access_list(const struct enrollee *g)
{
    const struct author who = {.kind = AUTHOR_KEY, .key = g->tls.key};

    return cluster_access_if_secured(api_cluster(g->api), &who) != ACCESS_NONE;
}

static const char *explain_unusable_invitation(struct enrollee *g, const struct invitation *i)
{
    const struct node *n = cluster_node_by_name(api_cluster(g->api), i->name);
    const char *noun = i->role == INVITE_NODE ? "node" : "user";
    bool is_used = !key_id_is_none(&i->used_by);
    /* Accept a used invitation only from the client that used it, as identified by its key. A
     * member that reruns `node join` has another key, so match its data directory id. */
    bool is_repeated =
        g->cmd.kind != 0
            ? key_id_equal(&i->used_by, &g->tls.key) && client_key_is_in_access_list(g)
            : n != NULL && g->disk != NULL && g->disk[0] != '\0' && strcmp(n->disk, g->disk) == 0;

    if (is_used ? is_repeated : relay_estimate_cluster_time(g->api->config.relay) <= i->until_ms)
        return NULL;
    if (is_used) /* Advise another name: a new invitation would replace this node or user. */
        return arena_printf(&g->arena,
                            "the invitation of %s was used already. Another machine needs a name "
                            "of its own: `holdfast %s invite NAME`",
                            i->name, noun);
    return arena_printf(
        &g->arena, "the invitation of %s has expired. Ask for a new token: `holdfast %s invite %s`",
        i->name, noun,
        shell_operand_with(i->name,
                           i->role == INVITE_ADMINISTRATOR ? "--full"
                           : i->role == INVITE_OPERATOR    ? "--operate"
                                                           : NULL,
                           NULL)
            .text);
}

static const char *explain_token_refusal(struct enrollee *g)
{
    const struct invitation *i = enroll_find_invitation(g);
    struct arena *a = &g->arena;

    if (i == NULL)
        return UNKNOWN;
    if (!proof_verify_client(i->secrets.guest_digest, &g->tls, g->claim.proof,
                             sizeof g->claim.proof))
        return WRONG_PROOF;
    if (g->role == INVITE_NODE && i->role != INVITE_NODE)
        return arena_printf(a, "this token invites the user %s, not a node: use `holdfast login`",
                            i->name);
    if (g->role != INVITE_NODE && i->role == INVITE_NODE)
        return arena_printf(
            a, "this token invites the node %s, not a user: use `holdfast node join`", i->name);
    if (g->name != NULL && !name_equal(g->name, i->name))
        return arena_printf(
            a, "this token invites %s, not %s: use that name, or ask for another token", i->name,
            g->name);
    if (g->name == NULL)
        g->name = arena_printf(a, "%s", i->name);
    return explain_unusable_invitation(g, i);
}

static const char *explain_join_refusal(struct enrollee *g)
{
    const char *name = g->name != NULL ? g->name : "NAME";
    bool by_secret = g->claim.kind == PROOF_SECRET;

    /* A secured cluster admits a node without a token only by secret, with JoinSecret=always. A
     * certificate is not enough: the CA also signs for users and evicted nodes. Ask the keyring
     * whether security is on: on an initial member it knows that before the cluster state does. */
    if (keyring_is_secured(g->api->config.keyring) &&
        (!by_secret || cluster_settings(api_cluster(g->api))->join_secret != JOIN_SECRET_ALWAYS))
        return arena_printf(&g->arena,
                            "%s admits only initial members. Run `holdfast node invite %s` on a "
                            "member, and give its token to `holdfast node join`%s",
                            by_secret ? "the cluster secret" : "the CA", shell_operand(name).text,
                            by_secret ? "; or `holdfast cluster set JoinSecret=always`" : "");
    if (g->name == NULL)
        return "a joining node must send its `name`";
    if (g->claim.kind == PROOF_AUTHORITY && !peer_common_name_equals(&g->tls, g->name))
        return arena_printf(&g->arena, "the certificate of node %s must have CN=%s, and has %s",
                            name, name, g->tls.subject);
    return NULL;
}

/* --------------------------------------------------------- checking credentials */

bool enroll_check_credential(struct enrollee *g)
{
    bool is_founder = g->claim.kind == PROOF_SECRET || g->claim.kind == PROOF_AUTHORITY;
    const char *fault = is_founder ? explain_credential_mismatch(g) : NO_CLAIM;

    if (fault == NULL && g->claim.kind == PROOF_SECRET &&
        !proof_verify_client(g->api->config.credential->keys.guest_digest, &g->tls, g->claim.proof,
                             sizeof g->claim.proof))
        fault = WRONG_PROOF;
    if (fault != NULL)
        enroll_refuse(g, ERROR_ACCESS_DENIED, fault);
    return fault == NULL;
}

static bool refuse_unless_admitted(struct enrollee *g, uint32_t code)
{
    const char *fault = NULL;

    if (code == 0)
        fault = g->claim.kind == PROOF_TOKEN ? explain_token_refusal(g) : explain_join_refusal(g);
    if (code == 0 && fault == NULL)
        return false;
    enroll_refuse(g, code != 0 ? code : ERROR_ACCESS_DENIED, fault);
    return true;
}

static void admit_after_read_barrier(uint32_t code, void *data)
{
    struct enrollee *g = data;

    if (!refuse_unless_admitted(g, code))
        g->then(g);
}

/* A read barrier costs a Raft log entry, so only a client with valid credentials gets one. */
static void precheck_admission(uint32_t code, void *data)
{
    struct enrollee *g = data;

    if (!refuse_unless_admitted(g, code))
        relay_read(g->api->config.relay, READ_MS, admit_after_read_barrier, g);
}

void enroll_admit(struct enrollee *g, enum invitation_role role, void (*then)(struct enrollee *g))
{
    g->role = role;
    g->then = then;
    if (g->claim.kind != PROOF_TOKEN && role != INVITE_NODE)
        enroll_refuse(g, ERROR_ACCESS_DENIED, NO_CLAIM);
    else if (g->claim.kind == PROOF_TOKEN || enroll_check_credential(g))
        relay_glance(g->api->config.relay, READ_MS, precheck_admission, g);
}

/* --------------------------------------------------------------- identity.prove */

static void reply_with_membership_proof(struct enrollee *g,
                                        const uint8_t member_key[PROOF_KEY_BYTES])
{
    uint8_t proof[PROOF_MEMBER_BYTES];
    struct message result;
    struct sink *s = message_begin_map(&result);

    proof_make_for_member(member_key, &g->tls, proof);
    if (g->claim.kind != PROOF_AUTHORITY)
        sink_kv_bin(s, "proof", proof, sizeof proof);
    enroll_answer(g, &result,
                  "this node has authenticated itself to a client that wants to join or log in");
}

static void prove_membership_for_invitation(uint32_t code, void *data)
{
    struct enrollee *g = data;
    const struct invitation *i = code == 0 ? enroll_find_invitation(g) : NULL;

    if (i != NULL)
        reply_with_membership_proof(g, i->secrets.member_key);
    else if (code == 0)
        enroll_refuse(g, ERROR_ACCESS_DENIED, UNKNOWN);
    else
        enroll_refuse(g, code, NULL);
}

void serve_identity_prove(const struct request *r)
{
    struct enrollee *g = enroll_new(r);

    if (g == NULL)
        return;
    if (g->claim.kind == PROOF_TOKEN) {
        /* Catch up first: the invitation may just have been created through another node. */
        relay_glance(r->api->config.relay, READ_MS, prove_membership_for_invitation, g);
        return;
    }
    const char *fault = g->claim.kind != PROOF_NONE ? explain_credential_mismatch(g) : NO_CLAIM;
    if (fault != NULL)
        enroll_refuse(g, ERROR_ACCESS_DENIED, fault);
    else
        reply_with_membership_proof(g, r->api->config.credential->keys.member_key);
}
