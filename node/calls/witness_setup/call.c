/* cluster.set_witness: sets up, replaces or removes the tiebreaker
 * (groupmgr/state/nodes/tiebreaker.h).
 *
 * The call reads the state, proves the store from both nodes, and then commits the setting. The
 * leader gives the tiebreaker its vote afterwards.
 *
 * Invariant: a store's objects are deleted only if its setting can never be in force. Why: each
 * set-up has a token of its own, and abandons it only before its command is sent, or after the
 * state machine has refused that. Of two set-ups at once the later is refused, since the command
 * names the token that its set-up has read. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "consensus/third_vote.h"
#include "groupmgr/state/resources/mirror.h"
#include "node/calls/handlers.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/calls/witness_setup/fence_proof.h"
#include "node/calls/witness_setup/proof.h"
#include "node/calls/witness_setup/steps.h"
#include "node/calls/witness_setup/verdict.h"
#include "node/host/machine_id.h"
#include "node/peers/relay/relay.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/quorum/witness/pair/status.h"
#include "node/quorum/witness/pair/tiebreaker.h"

enum { WARNINGS_MAX = 4 };

struct setup {
    struct deferred *call; /* The call's arena holds this struct and all texts. */
    struct api *api;
    struct arena *arena;
    bool replaces, is_forced, checks_only;
    struct tiebreaker_setting wanted;
    struct tiebreaker_setting former; /* The kind is TIEBREAKER_NONE if the cluster had none. */
    bool has_objects;                 /* The store may have objects with the token of `wanted`. */
    struct lent_client client;

    /* The answer. */
    uint32_t code;
    const char *message;
    bool is_changed;
    unsigned delay_ms;
    const char *warnings[WARNINGS_MAX];
    unsigned warning_count;
};

/* ---------------------------------------------------------------- answering */

static void answer(struct setup *s)
{
    struct message result;

    if (s->code != 0) {
        rpc_reply_error(s->call->request.rpc, s->code, s->message);
    } else {
        struct sink *to = message_begin_map(&result);

        sink_kv_bool(to, "changed", s->is_changed);
        sink_kv_uint(to, "delay_ms", s->delay_ms);
        sink_kv_array(to, "warnings", s->warning_count);
        for (unsigned i = 0; i < s->warning_count; i++)
            sink_str(to, s->warnings[i]);
        message_reply(s->call->request.rpc, &result);
    }
    deferred_free(s->call);
}

static void on_abandoned(const struct store_result *result, void *data)
{
    (void)result; /* The user needs the first problem, and nothing reads the objects that stay. */
    answer(data);
}

/* Delete what the set-up has created in the store, and answer. */
static void finish(struct setup *s)
{
    if (s->has_objects && !s->api->closing)
        store_step_run(s->api->store_steps, &s->wanted,
                       (struct store_step){STORE_ABANDON, PROOF_TRIALS}, on_abandoned, s);
    else
        answer(s);
}

static void refuse(struct setup *s, uint32_t code, const char *message)
{
    assert(code != 0);
    s->code = code;
    s->message = message != NULL && message[0] != '\0' ? arena_strdup(s->arena, message) : NULL;
    finish(s);
}

static void warn(struct setup *s, const char *text)
{
    if (text != NULL && s->warning_count < WARNINGS_MAX)
        s->warnings[s->warning_count++] = text;
}

/* Answer that the cluster has the wanted witness already. `warning` may be NULL. */
static void keep(struct setup *s, const char *warning)
{
    warn(s, warning);
    finish(s);
}

/* ---------------------------------------------------------------- the nodes */

static const char *refuse_fixed_roles(const struct setup *s)
{
    struct consensus_server server;

    for (unsigned i = 0; consensus_server_at(s->api->consensus, i, &server); i++) {
        const struct node *n = cluster_node(api_cluster(s->api), server.id);

        if (s->api->config.file->fixed_roles && n != NULL && server.role != CONSENSUS_VOTER)
            return arena_printf(s->arena,
                                "%s has no vote, and `voters = fixed` keeps it from getting one: "
                                "remove that line from holdfast.conf on both nodes, and restart "
                                "them",
                                n->name);
    }
    return NULL;
}

/* Say why the cluster cannot get the wanted tiebreaker now; NULL: it can. */
static const char *refuse_cluster(const struct setup *s)
{
    const struct cluster *c = api_cluster(s->api);
    const char *why = setup_refuse_members(c, s->arena);
    struct witness_setting disk;

    /* A check lets the caller keep the disk until its successor is proved. */
    if (why == NULL && witness_setting_read_from_state(c, &disk) &&
        !(s->checks_only && s->replaces))
        why = "the cluster has a witness disk: use `holdfast cluster witness` with --replace";
    if (why == NULL)
        why = refuse_fixed_roles(s);
    if (why == NULL && s->wanted.kind == TIEBREAKER_FENCING)
        why = setup_refuse_fence_settings(c, s->arena);
    return why;
}

static const char *refuse_removal(const struct setup *s)
{
    const struct cluster *c = api_cluster(s->api);
    struct consensus_server server;

    if (!s->replaces && mirror_needs_witness(c, 0))
        return MIRROR_NEEDS_WITNESS ": set up another one with --replace, or add a node first";
    /* Raft removes the third voter only with both nodes of the pair. */
    for (unsigned i = 0; consensus_server_at(s->api->consensus, i, &server); i++) {
        const struct node *n = cluster_node(c, server.id);

        if (n != NULL && n->state == NODE_DOWN && server.role == CONSENSUS_VOTER &&
            consensus_has_third_vote(s->api->consensus))
            return arena_printf(s->arena,
                                "%s is down, so quorum depends on the witness: start that node, or "
                                "evict it if it is permanently lost",
                                n->name);
    }
    return NULL;
}

/* --------------------------------------------------------------- committing */

static void on_committed(uint32_t code, const struct reply *reply, void *data)
{
    struct setup *s = data;

    if (code == 0)
        api_take_back_client(s->api, s->client);
    /* Without a reply, the command may yet be applied. */
    s->has_objects &= code == 0 && reply->code != 0;
    if (code != 0 || reply->code != 0)
        refuse(s, code != 0 ? code : reply->code, reply != NULL ? reply->detail : NULL);
    else
        finish(s);
}

static void commit(struct setup *s)
{
    const struct tiebreaker_setting *w = &s->wanted;
    struct command cmd = {
        .kind = COMMAND_TIEBREAKER_SET,
        .by = get_request_author(&s->call->request),
        .tiebreaker = {{w->kind, w->token, w->location, w->key, w->region}, s->former.token}};

    s->is_changed = true;
    if (s->checks_only) {
        finish(s);
        return;
    }
    s->client = api_lend_client(s->api);
    cmd.client = s->client.id;
    cmd.seq = ++s->client.seq;
    if (!relay_change(s->api->config.relay, &cmd, CALL_TIMEOUT_MS, on_committed, s))
        refuse(s, ERROR_INVALID_PARAMETER, "the request is too large");
}

/* ------------------------------------------------------------------ proving */

/* Say why the store depends on a node. If that is acceptable, warn and return NULL. */
static const char *refuse_place(struct setup *s, const struct store_findings *f)
{
    const struct cluster *c = api_cluster(s->api);
    const char *why = setup_find_node_of_store(c, f, s->arena);

    if (why != NULL && !s->is_forced && !setup_is_on_one_machine(c, f))
        return arena_printf(
            s->arena, "%s: use a server outside the cluster. Only for a test, add --force", why);
    if (why != NULL)
        warn(s, arena_printf(s->arena, "%s: use this witness only for tests", why));
    return NULL;
}

static void on_new_store_proved(const struct store_findings *f, void *data)
{
    struct setup *s = data;
    const struct store_side *own = &f->sides[SIDE_OWN], *peer = &f->sides[SIDE_PEER];

    if (s->api->closing) {
        refuse(s, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
        return;
    }
    /* A resource of the cluster comes first, since it may explain why the proof has failed. */
    const char *why = setup_find_resource_of_store(api_cluster(s->api), &s->wanted, f, s->arena);

    if (why == NULL)
        why = setup_explain_failure(api_cluster(s->api), &s->wanted, f, s->arena);
    if (why == NULL)
        why = refuse_place(s, f);
    if (why == NULL)
        why = refuse_cluster(s); /* The proof may have taken a minute. */
    if (why != NULL) {
        refuse(s, ERROR_INVALID_STATE, why);
        return;
    }
    s->delay_ms = own->delay_ms > peer->delay_ms ? own->delay_ms : peer->delay_ms;
    warn(s, setup_warn_of_manual_mount(api_cluster(s->api), f, s->arena));
    warn(s, setup_advise_lease(&s->api->config.file->timing, s->delay_ms, s->arena));
    commit(s);
}

static void prove(struct setup *s, const struct tiebreaker_setting *setting, enum proof_scope scope,
                  proof_done done)
{
    const struct node *peer = setup_find_peer(api_cluster(s->api), s->api->config.self);

    if (peer == NULL)
        refuse(s, ERROR_INVALID_STATE, refuse_cluster(s));
    else
        proof_start(s->api, setting, peer->id, scope, done, s);
}

static void on_fencing_proved(const struct fence_findings *f, void *data)
{
    struct setup *s = data;

    if (s->api->closing) {
        refuse(s, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
        return;
    }
    const char *why = f->refusal != NULL ? f->refusal : refuse_cluster(s);

    if (why != NULL) {
        refuse(s, ERROR_INVALID_STATE, why);
    } else if (s->former.kind == TIEBREAKER_FENCING && !s->replaces) {
        finish(s);
    } else {
        for (unsigned i = 0; i < FENCE_PROOF_WARNINGS_MAX; i++)
            warn(s, f->warnings[i]);
        commit(s);
    }
}

static void set_up(struct setup *s)
{
    if (s->wanted.kind == TIEBREAKER_FENCING) {
        fence_proof_start(s->api, setup_find_peer(api_cluster(s->api), s->api->config.self)->id,
                          s->arena, on_fencing_proved, s);
        return;
    }
    s->has_objects = true;
    prove(s, &s->wanted, PROOF_OF_NEW_STORE, on_new_store_proved);
}

/* The proof has read the base. Only the standing checks know which later claim must exist. */
static bool has_lost_claims(const struct setup *s, const struct store_findings *f)
{
    struct tiebreaker_status status;

    return f->sides[SIDE_OWN].last.has_lost_claims || f->sides[SIDE_PEER].last.has_lost_claims ||
           (tiebreaker_get_status(s->api->config.tiebreaker, &status) &&
            (status.self.has_lost_claims || status.peer.has_lost_claims));
}

static void on_present_store_checked(const struct store_findings *f, void *data)
{
    struct setup *s = data;

    if (s->api->closing)
        refuse(s, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
    else if (has_lost_claims(s, f))
        set_up(s);
    else if (f->outcome != PROOF_PASSED)
        refuse(s, ERROR_INVALID_STATE,
               setup_explain_failure(api_cluster(s->api), &s->former, f, s->arena));
    else
        keep(s, setup_warn_of_manual_mount(api_cluster(s->api), f, s->arena));
}

/* ------------------------------------------------------ a key for one node */

static bool has_same_key(const struct tiebreaker_setting *a, const struct tiebreaker_setting *b)
{
    return strcmp(a->key, b->key) == 0 && strcmp(a->region, b->region) == 0;
}

/* Return whether the call gives the present bucket a new key while the other node is missing. This
 * node may need that key to get a quorum. Without one it cannot know whether a user's access has
 * been revoked, so the caller must be root. */
static bool replaces_own_key(struct setup *s)
{
    const struct tiebreaker_setting *agreed = cluster_tiebreaker(api_cluster(s->api));
    struct tiebreaker_status now;

    if (s->wanted.kind != TIEBREAKER_BUCKET || s->replaces || s->checks_only ||
        s->call->caller.author.kind != AUTHOR_ROOT ||
        !tiebreaker_get_status(s->api->config.tiebreaker, &now) || now.round == 0 ||
        (now.hears_peer && now.phase != PAIR_CLAIMING) ||
        strcmp(now.setting->location, s->wanted.location) != 0 ||
        (has_same_key(now.setting, &s->wanted) &&
         (agreed == NULL || has_same_key(agreed, &s->wanted))))
        return false;
    memcpy(s->wanted.token, now.setting->token, sizeof s->wanted.token);
    return true;
}

/* The check has found the base of this cluster's token, so the key leads to the same objects. */
static void on_own_key_checked(const struct store_result *result, void *data)
{
    struct setup *s = data;

    if (s->api->closing) {
        refuse(s, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
    } else if (result->problem[0] != '\0') {
        refuse(s, ERROR_INVALID_STATE,
               arena_printf(s->arena, "this node cannot use %s with the new key: %s",
                            s->wanted.location, result->problem));
    } else {
        tiebreaker_replace_key(s->api->config.tiebreaker, &s->wanted);
        s->is_changed = true;
        keep(s, "only this node has the new key: repeat this command when both nodes are up");
    }
}

/* ------------------------------------------------------------- the decision */

static void change_tiebreaker(struct setup *s)
{
    const struct tiebreaker_setting *former = &s->former, *wanted = &s->wanted;
    bool is_same_store =
        former->kind == wanted->kind && strcmp(former->location, wanted->location) == 0;
    bool is_same = is_same_store && strcmp(former->key, wanted->key) == 0 &&
                   strcmp(former->region, wanted->region) == 0;
    const char *why = refuse_cluster(s);

    if (is_same && !s->replaces && why != NULL && consensus_has_third_vote(s->api->consensus)) {
        keep(s, arena_printf(s->arena, "the witness stays, but was not tested: %s", why));
    } else if (why != NULL) {
        refuse(s, ERROR_INVALID_STATE, why);
    } else if (former->kind != TIEBREAKER_NONE && !is_same_store && !s->replaces) {
        refuse(s, ERROR_INVALID_STATE,
               arena_printf(s->arena,
                            "the cluster has another witness (%s%s%s): add --replace to replace it",
                            tiebreaker_kind_name(former->kind),
                            former->location[0] != '\0' ? " " : "", former->location));
    } else if (!is_same || s->replaces || wanted->kind == TIEBREAKER_FENCING) {
        set_up(s);
    } else {
        prove(s, former, PROOF_OF_PRESENT_STORE, on_present_store_checked);
    }
}

static void remove_tiebreaker(struct setup *s)
{
    const char *why = refuse_removal(s);

    if (s->former.kind == TIEBREAKER_NONE)
        finish(s);
    else if (why != NULL)
        refuse(s, ERROR_INVALID_STATE, why);
    else
        commit(s);
}

static void on_state_read(uint32_t code, void *data)
{
    struct setup *s = data;
    char message[READ_FAILURE_BYTES];

    if (code != 0) {
        code = api_read_failure(s->api, code, message, sizeof message);
        refuse(s, code, message);
        return;
    }
    const struct cluster *c = api_cluster(s->api);
    if (cluster_tiebreaker(c) != NULL)
        s->former = *cluster_tiebreaker(c);
    if (s->wanted.kind == TIEBREAKER_NONE)
        remove_tiebreaker(s);
    else
        change_tiebreaker(s);
}

/* Read the parameters into s->wanted. Returns NULL, or what is wrong with them. */
static const char *read_wanted(struct setup *s, const struct value *params)
{
    char *location = arena_strdup(s->arena, value_text(params, "location"));
    struct tiebreaker_texts texts = {
        .token = arena_printf(s->arena, "%016" PRIx64 "%016" PRIx64, random_id(), random_id()),
        .location = location,
        .key = value_text(params, "key"),
        .region = value_text(params, "region")};

    while (texts.kind <= TIEBREAKER_FENCING &&
           strcmp(value_text(params, "kind"), tiebreaker_kind_name(texts.kind)) != 0)
        texts.kind++;
    if (texts.kind == TIEBREAKER_NONE)
        return location[0] == '\0' && texts.key[0] == '\0' && texts.region[0] == '\0'
                   ? NULL
                   : "the kind `none` takes no location, key or region";
    /* A shell completes a directory with a slash, and that is still the same witness. */
    for (size_t len = strlen(location); len > 1 && location[len - 1] == '/'; len--)
        location[len - 1] = '\0';
    return tiebreaker_setting_parse(&texts, &s->wanted);
}

void serve_set_witness(const struct request *r)
{
    struct deferred *call = deferred_new(r);
    struct setup *s = arena_alloc(&call->arena, sizeof *s);

    *s = (struct setup){.call = call,
                        .api = r->api,
                        .arena = &call->arena,
                        .replaces = value_is_true(r->params, "replace"),
                        .is_forced = value_is_true(r->params, "force"),
                        .checks_only = value_is_true(r->params, "check_only")};
    const char *fault = read_wanted(s, r->params);

    if (fault != NULL)
        refuse(s, ERROR_INVALID_PARAMETER, fault);
    else if (replaces_own_key(s))
        store_step_run(s->api->store_steps, &s->wanted, (struct store_step){STORE_CHECK, 0},
                       on_own_key_checked, s);
    else
        relay_read(r->api->config.relay, api_timeout(r->params), on_state_read, s);
}
