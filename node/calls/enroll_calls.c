/* Serves the enrollment calls (enroll.h) that follow identity.prove; peer.join is in join.c. */
#include "base/error.h"
#include "consensus/storage/bootstrap_id.h"
#include "node/calls/enroll.h"
#include "node/calls/handlers.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/host/identity/keyring.h"
#include "node/peers/bootstrap_keys.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"

/* Return whether `cluster secure --off` was run. If so, this node does not record the TLS keys that
 * bootstrapping members send; each announces its key again once it sees that security is off. */
static bool security_was_turned_off(const struct api *a)
{
    return !keyring_is_secured(a->config.keyring) &&
           cluster_security_was_turned_off(replica_cluster(a->config.replica));
}

/* peer.found: an initial member reports its key; see node/peers/bootstrap_keys.h. */
void serve_bootstrap_key(const struct request *r)
{
    struct api *a = r->api;
    struct enrollee *g = enroll_new(r);
    uint32_t id = 0, to = 0, code = ERROR_ACCESS_DENIED;

    if (g == NULL || !enroll_check_credential(g))
        return;
    const char *cluster = value_text_or(r->params, "cluster", ENROLL_TEXT_BYTES_MAX, "");
    value_get_u32(r->params, "id", &id);
    value_get_u32(r->params, "to", &to);
    const char *fault = api_other_cluster(a, cluster);
    if (fault == NULL)
        fault = check_same_initial_members(value_number(r->params, "founders"), a->config.founders);
    if (fault == NULL && g->claim.kind != PROOF_SECRET)
        fault = "peer.found (forming a new cluster) needs the cluster secret";
    if (fault == NULL && to != a->config.self)
        fault = "the requested node is not at this address";
    if (fault == NULL && security_was_turned_off(a))
        code = 0;
    else if (fault == NULL)
        code = bootstrap_keys_accept(a->config.founding, id, &g->tls, &fault);
    if (code != 0)
        enroll_refuse(g, code, fault);
    else
        enroll_answer(g, NULL,
                      arena_printf(&g->arena, "has authenticated as initial member %s",
                                   replica_label(a->config.replica, id).text));
}

static void reply_join_preview(struct enrollee *g)
{
    struct view v = api_view(g->api, replica_cluster(g->api->config.replica));
    struct message result;
    struct sink *s = message_begin_map(&result);

    sink_kv_bool(s, "needs_tls",
                 g->api->config.file->tls.authority != NULL &&
                     keyring_is_secured(g->api->config.keyring));
    sink_kv_str(s, "name", g->name);
    sink_str(s, "settings");
    view_settings(&v, s);
    sink_str(s, "nodes");
    view_nodes(&v, s);
    enroll_answer(g, &result, arena_printf(&g->arena, "prepares to join as node %s", g->name));
}

/* peer.preview: `holdfast node join` fetches the cluster's settings and nodes before joining. */
void serve_join_preview(const struct request *r)
{
    struct enrollee *g = enroll_new(r);

    if (g != NULL)
        enroll_admit(g, INVITE_NODE, reply_join_preview);
}

/* Answer user.join only once this replica has the new user, whose next call it must authorize. */
static void on_user_replicated(uint32_t code, void *data)
{
    struct enrollee *g = data;
    struct message result;

    if (code != 0) {
        enroll_refuse(g, code, NULL);
        return;
    }
    sink_kv_str(message_begin_map(&result), "name", g->name);
    enroll_answer(g, &result, arena_printf(&g->arena, "has enrolled by token as user %s", g->name));
}

static void on_user_joined(uint32_t code, const struct reply *reply, void *data)
{
    struct enrollee *g = data;

    if (code != 0)
        enroll_refuse(g, code, NULL);
    else if (reply->code != 0)
        enroll_refuse(g, reply->code, reply->detail);
    else
        relay_read(g->api->config.relay, ENROLL_CHANGE_MS, on_user_replicated, g);
}

static void propose_user_join(struct enrollee *g)
{
    g->cmd.by = enroll_get_command_author(g);
    g->cmd.user_join.invitation = enroll_find_invitation(g)->id;
    g->cmd.user_join.key = g->tls.key;
    relay_change(g->api->config.relay, &g->cmd, ENROLL_CHANGE_MS, on_user_joined, g);
}

/* user.join: register this connection's TLS key for the user that the invitation names. */
void serve_user_join(const struct request *r)
{
    struct enrollee *g = enroll_new(r);

    if (g == NULL)
        return;
    g->cmd.kind = COMMAND_USER_JOIN;
    enroll_admit(g, INVITE_READER, propose_user_join);
}
