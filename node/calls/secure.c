/* cluster.secure: turns authentication on or off, or reports who would lose access with it on.
 *
 *   peer.unlisted  -> {watched_ms, callers: [{name, kind, address, uid, calls, ago_ms}…], discord}:
 *                     that node's callers of the last day that have no access once it is secured,
 *                     and nil or a sentence about a member that it would refuse */
#include <stdio.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/error.h"
#include "net/tls/tls.h"
#include "node/calls/commands/build.h"
#include "node/calls/handlers.h"
#include "node/calls/server/ask_all_nodes.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/peers/peers.h"
#include "node/quorum/membership/absent_member.h"
#include "node/replica/replica.h"

enum { DAY_MS = 24 * 3600 * 1000, CALLERS_MAX = 1000, CONFLICT_BYTES_MAX = 600 };

/* In an unsecured cluster, find a node that awaits replacement but is still a Raft member. Securing
 * the cluster would lock that node out, since the cluster state lists no key for it. */
static const struct node *find_voter_being_replaced(const struct api *a)
{
    const struct cluster *c = replica_cluster(a->config.replica);

    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (!cluster_is_secured(c) && cluster_node_awaits_replacement(c, n->id) &&
            consensus_address(a->consensus, n->id) != NULL)
            return n;
    return NULL;
}

uint32_t build_secure(struct building *b)
{
    const struct node *vacant = find_voter_being_replaced(b->api);

    if (value_is_true(b->params, "check"))
        return build_refuse_parameter(b, "`check` cannot be combined with `off`");
    b->cmd.secure.on = !value_is_true(b->params, "off");
    if (b->cmd.secure.on && vacant != NULL)
        return build_refuse(
            b, ERROR_INVALID_STATE,
            "%.60s is being replaced, and the others may still need its vote: try again when "
            "it has left",
            vacant->name);
    return 0;
}

static bool caller_would_lose_access(const struct cluster *c, const struct sighting *seen,
                                     uint64_t now_ms)
{
    return now_ms - seen->last_ms < DAY_MS &&
           cluster_access_if_secured(c, &seen->who) == ACCESS_NONE;
}

/* An unsecured cluster refuses no certificate, so its nodes may have different CAs, or none. Once
 * secured, such nodes would lose their leases, and perhaps the quorum needed to turn security off
 * again. */
static void write_certificate_conflict(const struct api *a, const struct cluster *c, struct sink *s)
{
    char text[CONFLICT_BYTES_MAX] = "";

    for (const struct node *n = cluster_next_node(c, NULL); n != NULL && text[0] == '\0';
         n = cluster_next_node(c, n)) {
        struct rpc_conn *conn = n->id != a->config.self ? peers_get(a->config.peers, n->id) : NULL;
        const struct tls_peer *peer = conn != NULL ? rpc_conn_tls(conn) : NULL;

        if (peer != NULL && peer->distrust != NULL)
            snprintf(text, sizeof text,
                     "%s would refuse %s, whose certificate its CA does not validate",
                     a->config.file->node, n->name);
    }
    sink_kv_str(s, "discord", text[0] != '\0' ? text : NULL);
}

static void write_callers_losing_access(const struct api *a, const struct value *, struct sink *s)
{
    const struct cluster *c = replica_cluster(a->config.replica);
    uint64_t now_ms = clock_boot_ms();

    sink_map_begin(s);
    write_certificate_conflict(a, c, s);
    sink_kv_uint(s, "watched_ms", now_ms - a->seen.complete_ms);
    sink_kv_array_begin(s, "callers");
    for (unsigned i = 0; i < a->seen.count; i++) {
        const struct sighting *seen = a->seen.all[i];

        if (!caller_would_lose_access(c, seen, now_ms))
            continue;
        sink_map_begin(s);
        sink_kv_str(s, "name", author_name(c, &seen->who).text);
        sink_kv_str(s, "kind", author_kind_name(seen->who.kind));
        sink_kv_str(s, "address", seen->who.address);
        if (seen->who.kind == AUTHOR_UNIX)
            sink_kv_uint(s, "uid", seen->who.uid);
        sink_kv_uint(s, "calls", seen->calls);
        sink_kv_uint(s, "ago_ms", now_ms - seen->last_ms);
        sink_end(s);
    }
    sink_end(s);
    sink_end(s);
}

void serve_unlisted_callers(const struct request *r)
{
    struct message result;

    write_callers_losing_access(r->api, NULL, message_begin(&result));
    message_reply(r->rpc, &result);
}

static void write_caller(const struct value *caller, const char *node, struct sink *s)
{
    static const char *const keys[] = {"name", "kind", "address", "uid", "calls", "ago_ms"};

    sink_map_begin(s);
    sink_kv_str(s, "node", node);
    for (unsigned i = 0; i < COUNT(keys); i++) {
        sink_str(s, keys[i]);
        sink_value(s, value_get(caller, keys[i]));
    }
    sink_end(s);
}

static void write_callers(const struct ask_all_answer *answers, unsigned count, struct sink *s)
{
    uint32_t total = 0, left;

    for (unsigned i = 0; i < count; i++)
        total += value_array_or_empty(answers[i].result, "callers")->len;
    left = total < CALLERS_MAX ? total : CALLERS_MAX;
    sink_kv_uint(s, "more", total - left);
    sink_kv_array(s, "callers", left);
    for (unsigned i = 0; i < count; i++) {
        const struct value *list = value_array_or_empty(answers[i].result, "callers");

        for (uint32_t k = 0; k < list->len && left > 0; k++, left--)
            write_caller(&list->items[k], answers[i].node, s);
    }
}

static bool node_lacks_tls_key(const struct cluster *c, const struct node *n)
{
    return cluster_node_keys(c, n->id) == NULL && !cluster_node_awaits_replacement(c, n->id);
}

static void write_absent_initial_members(const struct api *a, const struct cluster *c,
                                         struct sink *s)
{
    struct consensus_server server;

    sink_kv_array_begin(s, "never_up");
    for (unsigned i = 0; consensus_server_at(a->consensus, i, &server); i++)
        if (initial_member_is_absent(c, server.id))
            sink_str(s, server.address);
    sink_end(s);
}

static void write_security_precheck_result(const struct api *a, const struct ask_all_result *all,
                                           struct sink *s)
{
    const struct cluster *c = replica_cluster(a->config.replica);
    uint64_t watched_ms = DAY_MS, ms;
    const char *conflict = NULL;

    for (unsigned i = 0; i < all->count && conflict == NULL; i++)
        value_get_str(all->answers[i].result, "discord", CONFLICT_BYTES_MAX, &conflict);
    for (unsigned i = 0; i < all->count; i++)
        if (all->answers[i].result != NULL &&
            value_get_uint(all->answers[i].result, "watched_ms", &ms) && ms < watched_ms)
            watched_ms = ms;
    sink_map_begin(s);
    sink_kv_str(s, "discord", conflict);
    sink_kv_bool(s, "secured", cluster_is_secured(c));
    write_callers(all->answers, all->count, s);
    sink_kv_array_begin(s, "without_key");
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (node_lacks_tls_key(c, n))
            sink_str(s, n->name);
    sink_end(s);
    write_absent_initial_members(a, c, s);
    sink_kv_uint(s, "watched_ms", watched_ms);
    write_nodes_without_answer(all->answers, all->count, s);
    sink_end(s);
}

void serve_secure(const struct request *r)
{
    static const struct ask_all_plan plan = {.method = "peer.unlisted",
                                             .write_own = write_callers_losing_access,
                                             .write_answer = write_security_precheck_result};

    if (value_is_true(r->params, "check") && !value_is_true(r->params, "off"))
        ask_all_nodes(r, &plan);
    else
        serve_change(r);
}
