/* Methods that other nodes call: see node/peers/peers.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/format/config_text.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/consensus.h"
#include "consensus/storage/bootstrap_id.h"
#include "consensus/storage/epoch.h"
#include "node/calls/handlers.h"
#include "node/calls/server/server.h"
#include "node/checks/files/describer.h"
#include "node/checks/firewall.h"
#include "node/checks/standby.h"
#include "node/host/identity/key_list.h"
#include "node/host/identity/keyring.h"
#include "node/peers/datagrams_serve.h"
#include "node/peers/peers.h"
#include "node/peers/relay/relay.h"
#include "node/peers/self_report.h"
#include "node/quorum/lease/pulse.h"
#include "node/quorum/membership/rollback.h"
#include "node/replica/replica.h"
#include "node/services/resets/resets.h"

enum { TEXT_BYTES_MAX = 300, REFUSAL_LOGGED_EVERY_MS = 60000 };

/* Return whether node `id` has lost its data directory, and raft's configuration no longer has this
 * id. The node comes back with a new directory and a new id. As long as the configuration has the
 * old id, the other nodes may need its vote, so it must not be refused. */
static bool is_replaced(const struct api *a, uint32_t id)
{
    enum consensus_role role;

    return cluster_node_awaits_replacement(replica_cluster(a->config.replica), id) &&
           a->consensus != NULL && !consensus_is_changing(a->consensus) &&
           !consensus_role_of(a->consensus, id, &role);
}

/* Returns 0 if node `id` is a member. Otherwise returns the code that informs the caller that it is
 * no longer a member. A caller from another epoch is refused because of its epoch, whatever its
 * id. */
static uint32_t membership_fault(const struct api *a, uint32_t id, uint32_t epoch,
                                 const char **ret_fault)
{
    bool removed = false;

    if (epoch != a->config.epoch)
        return epoch_refusal(epoch, a->config.epoch, ret_fault);
    cluster_departed(replica_cluster(a->config.replica), id, &removed);
    if (!removed && !is_replaced(a, id))
        return 0;
    *ret_fault = "this node was evicted";
    return ERROR_CLUSTER_NODE_NOT_MEMBER;
}

/* Refuse node `id` if the marks record a different data directory for this id. Rely only on the
 * generations: this node's replica may be empty or old. */
static uint32_t disk_fault(const struct api *a, uint32_t id, const char *disk,
                           const char **ret_fault)
{
    const char *fault = explain_replaced_peer_data_dir(a->config.marks, id, disk);

    if (fault == NULL)
        return 0;
    *ret_fault = fault;
    return ERROR_CLUSTER_NODE_NOT_MEMBER;
}

const char *api_other_cluster(struct api *a, const char *name)
{
    if (config_text_equal(name, a->config.cluster))
        return NULL;
    snprintf(
        a->other_cluster, sizeof a->other_cluster,
        "this is cluster %s, and the caller's file says %.*s: `[cluster] name` must be the same "
        "in the files of all nodes. To rename a cluster stop all of them first",
        a->config.cluster, NAME_BYTES_MAX, name);
    return a->other_cluster;
}

/* Return the reason why the caller is not regarded as a node of this cluster, or NULL. The id of
 * such a caller means nothing, since other clusters use the same ids. */
static const char *stranger_fault(struct api *a, const struct value *params)
{
    const char *cluster, *disk, *fault;
    uint32_t id, to;

    if (!value_get_str(params, "cluster", TEXT_BYTES_MAX, &cluster) ||
        !value_get_u32(params, "id", &id) || !value_get_u32(params, "to", &to) ||
        !value_get_str(params, "disk", TEXT_BYTES_MAX, &disk))
        return "malformed peer.hello";
    uint64_t founders = value_number(params, "founders");
    fault = api_other_cluster(a, cluster);
    return fault != NULL ? fault : check_same_initial_members(founders, a->config.founders);
}

/* Get why a node of this cluster is refused. Returns 0 if it is not. A node that was evicted has no
 * listed key any more, and must learn of its eviction: so that is reported before the key is
 * checked. `*ret_proved` is set once the key has passed; until then nothing is noted under the
 * id. */
static uint32_t hello_fault(const struct request *r, const char **ret_fault, bool *ret_proved)
{
    const struct value *params = r->params;
    struct api *a = r->api;
    uint32_t id = 0, to = 0, epoch = EPOCH_FIRST, code;

    value_get_u32(params, "id", &id);
    value_get_u32(params, "to", &to);
    const char *disk = value_text_or(params, "disk", TEXT_BYTES_MAX, "");
    value_get_u32(params, "epoch", &epoch);
    uint64_t origin = value_number(params, "origin");
    if (to != a->config.self) {
        *ret_fault = "the requested node is not at this address";
        return ERROR_ACCESS_DENIED;
    }
    if (id == 0 || id == a->config.self) {
        *ret_fault = "the calling node has id 0, or that of the node it calls";
        return ERROR_ACCESS_DENIED;
    }
    code = membership_fault(a, id, epoch, ret_fault);
    if (code == 0)
        code = check_peer_key(r, id, ret_fault);
    if (code != 0)
        return code;
    *ret_proved = true;
    code = disk_fault(a, id, disk, ret_fault);
    if (code != 0)
        return code;

    *ret_fault = a->config.refuse_peer(id, disk, a->config.data);
    if (*ret_fault == NULL)
        *ret_fault = check_same_first_command(origin, get_recorded_bootstrap_id(a->config.marks));
    return *ret_fault != NULL ? ERROR_ACCESS_DENIED : 0;
}

/* Get the entry of node `id`. If the node has none, reuse the entry that was logged longest ago. */
static struct logged_refusal *logged_refusal_of(struct api *a, uint32_t id)
{
    struct logged_refusal *place = &a->refusals[0];

    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (a->refusals[i].id == id)
            return &a->refusals[i];
        if (a->refusals[i].at_ms < place->at_ms)
            place = &a->refusals[i];
    }
    return place;
}

/* A refused node tries again several times a second: the log gives each reason once a minute. */
static void log_refusal(const struct request *r, bool is_stranger, const char *fault)
{
    uint64_t now = clock_boot_ms(), reason = digest_bytes(fault, strlen(fault));
    uint32_t id = 0;

    value_get_u32(r->params, "id", &id);
    struct logged_refusal *last = logged_refusal_of(r->api, id);
    if (last->id == id && last->reason == reason && now - last->at_ms < REFUSAL_LOGGED_EVERY_MS)
        return;
    *last = (struct logged_refusal){id, reason, now};
    if (is_stranger)
        log_warn("peers", "refused a node connecting from %s: %s", r->caller->address, fault);
    else
        log_warn("peers", "refused node %s, connecting from %s: %s",
                 replica_label(r->api->config.replica, id).text, r->caller->address, fault);
}

/* Show the refusal as the caller's trouble if the caller is a member that is down. The data
 * directory identifies the member, even if its configuration file has another cluster name. */
static void show_refusal(const struct request *r, const char *fault)
{
    const struct node *n;
    uint32_t id = 0;
    char *text;

    value_get_u32(r->params, "id", &id);
    const char *disk = value_text_or(r->params, "disk", TEXT_BYTES_MAX, "");
    n = cluster_node(replica_cluster(r->api->config.replica), id);
    if (n == NULL || n->state != NODE_DOWN || disk[0] == '\0' || strcmp(n->disk, disk) != 0)
        return;
    text = xasprintf("the node's daemon connected, and was refused: %s", fault);
    self_report_on_exit_reason(r->api->config.exposure, id, text);
    free(text);
}

/* Record what an accepted node says about itself in peer.hello. */
static void hear_hello(const struct request *r)
{
    const struct api *a = r->api;
    const char *address, *version = NULL;
    struct caller *c = r->caller;
    bool is_first = !c->is_node;
    uint32_t lease_ms, election_ms;

    value_get_u32(r->params, "id", &c->node_id);
    c->is_node = true;
    value_get_u32(r->params, "level", &c->level);
    if (c->level != 0) { /* Level 0: the caller runs no daemon; see peer_incompatibility(). */
        value_get_str(r->params, "version", TEXT_BYTES_MAX, &version);
        peers_learn_version(a->config.peers, c->node_id, version);
        peers_learn_expiry(a->config.peers, c->node_id, r->params);
        clear_node_exit_reason(a->config.exposure, c->node_id);
        if (is_first)
            clear_problems_reported_by_node(a->config.exposure, c->node_id);
    }
    if (value_get_str(r->params, "address", TEXT_BYTES_MAX, &address))
        a->config.learn(c->node_id, address, a->config.data);
    if (value_get_u32(r->params, "lease_ms", &lease_ms))
        record_peer_lease_length(a->config.pulse, lease_ms);
    if (is_first && value_get_u32(r->params, "election_ms", &election_ms))
        warn_of_peer_election_timeout(a->config.pulse, c->node_id, election_ms);
    if (value_is_true(r->params, "restarting"))
        pulse_on_restart(a->config.pulse, c->node_id);
}

/* Returns whether the caller has the key of the node that it says it is. */
static bool has_key_of_its_id(const struct request *r)
{
    const struct tls_peer *peer = r->caller->tls;
    uint32_t id = 0;

    value_get_u32(r->params, "id", &id);
    return peer != NULL && id != 0 &&
           keyring_find_node_by_key(r->api->config.keyring, &peer->key) == id;
}

/* Return whether the caller's list of keys is as new as this node's. */
static bool has_key_list(const struct request *r)
{
    struct key_version theirs = {0};

    return value_get_u32(r->params, "keys_epoch", &theirs.epoch) &&
           value_get_uint(r->params, "keys_index", &theirs.index) &&
           !key_version_is_newer(keyring_status(r->api->config.keyring).list->version, theirs);
}

void serve_hello(const struct request *r)
{
    const struct api *a = r->api;
    struct message result;
    const char *fault = stranger_fault(r->api, r->params);
    bool is_stranger = fault != NULL;
    bool proved = !keyring_is_secured(a->config.keyring) || (is_stranger && has_key_of_its_id(r));
    uint32_t code = is_stranger ? ERROR_ACCESS_DENIED : hello_fault(r, &fault, &proved);

    /* A member whose certificate the authority refuses has still proved its listed key. */
    if (code == ERROR_ACCESS_DENIED && has_key_of_its_id(r) && r->caller->tls->distrust != NULL)
        proved = true;
    if (code != 0 && !proved) {
        audit_request(r, AUDIT_LOG_REFUSAL, fault);
        rpc_reply_error(r->rpc, code, fault);
        return;
    }
    if (code != 0) {
        log_refusal(r, is_stranger, fault);
        if (code == ERROR_ACCESS_DENIED)
            show_refusal(r, fault);
        rpc_reply_error(r->rpc, code, fault);
        return;
    }
    bool repeats = r->caller->is_node; /* An evicted node asks twice a second. */
    hear_hello(r);
    fault = peer_incompatibility(a, r->caller);
    if (fault != NULL && !repeats)
        log_warn("peers", "node %s, connecting from %s, is excluded from the cluster: %s",
                 replica_label(a->config.replica, r->caller->node_id).text, r->caller->address,
                 fault);
    data_dir_check_on_peer_hello(a->config.marks, r->caller->node_id);
    struct sink *s = message_begin_map(&result);
    uint64_t until_ms = peers_expiry(a->config.peers, a->config.self);
    if (until_ms != 0)
        sink_kv_uint(s, "certificate_until_ms", until_ms);
    sink_str(s, "keys");
    if (has_key_list(r))
        sink_nil(s);
    else
        keyring_write_list(a->config.keyring, r->caller->tls, s);
    if (fault != NULL)
        sink_kv_str(s, "only_marks", fault);
    sink_kv_uint(s, "id", a->config.self);
    sink_kv_str(s, "disk", a->config.disk);
    sink_kv_uint(s, "level", cluster_level(replica_cluster(a->config.replica)));
    sink_kv_uint(s, "epoch", a->config.epoch);
    sink_kv_str(s, "version", peers_version(a->config.peers, a->config.self));
    message_reply(r->rpc, &result);
}

/* Answer where this node's log ends: recovering the cluster begins with finding the longest log. */
void serve_log_end(const struct request *r)
{
    struct message result;
    struct consensus_end end;

    consensus_log_end(r->api->consensus, &end);
    struct sink *s = message_begin_map(&result);
    sink_kv_uint(s, "present_term", end.reached);
    sink_kv_bool(s, "waiting", data_dir_check_is_pending(r->api->config.marks));
    sink_kv_uint(s, "term", end.term);
    sink_kv_uint(s, "index", end.index);
    sink_kv_uint(s, "leader", consensus_leader(r->api->consensus));
    message_reply(r->rpc, &result);
}

static void ended_done(uint32_t code, const struct reply *reply, void *data)
{
    struct rpc_request *r = data;

    (void)reply; /* A refusal is fine, too: the node is down already, or has joined again. */
    if (code == 0)
        rpc_reply(r, NULL);
    else
        rpc_reply_error(r, code, NULL);
}

/* peer.exited: a node whose daemon has exited permanently reports that nothing of its incarnation
 * runs any more. This has the same effect as the last message of a daemon that stops
 * (node/peers/exit_and_restart_notices.h). A node can report only its own exit. */
void serve_ended(const struct request *r)
{
    enum { ENDED_TIMEOUT_MS = 1500 };
    struct command cmd = {.kind = COMMAND_NODE_DOWN,
                          .node_down = {.node = r->caller->node_id,
                                        .renewed_seq = UINT64_MAX,
                                        .cause = CAUSE_NODE_STOPPED}};

    if (!value_get_uint(r->params, "incarnation", &cmd.node_down.incarnation) ||
        cmd.node_down.incarnation == 0) {
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER,
                        "peer.ended needs the `incarnation` (run number) of the node that stopped");
        return;
    }
    relay_change(r->api->config.relay, &cmd, ENDED_TIMEOUT_MS, ended_done, r->rpc);
}

/* peer.trouble: a node reports why its daemon has exited, or cannot start. */
void serve_trouble(const struct request *r)
{
    enum { TROUBLE_BYTES_MAX = 400 };
    const char *text = value_text_or(r->params, "text", TROUBLE_BYTES_MAX, "");

    self_report_on_exit_reason(r->api->config.exposure, r->caller->node_id, text);
    if (r->api->config.pulse != NULL)
        pulse_on_restart_over(r->api->config.pulse, r->caller->node_id);
    rpc_reply(r->rpc, NULL);
}

/* ------------------------------------------------- what other parts of the node answer */

void serve_mark(const struct request *r)
{
    serve_data_dir_check(r->api->config.marks, r->rpc, r->caller->node_id, r->params);
}

void serve_datagram(const struct request *r)
{
    datagrams_handle_tcp_fallback(peers_get_datagrams(r->api->config.peers), r->rpc,
                                  r->caller->node_id, r->params);
}

void serve_datagram_key(const struct request *r)
{
    datagrams_answer_key_request(peers_get_datagrams(r->api->config.peers), r->rpc,
                                 r->caller->node_id, r->params);
}

void serve_connections(const struct request *r)
{
    serve_peer_connection_list(r->api->config.resets, r->rpc, r->params);
}

void serve_propose(const struct request *r)
{
    relay_serve_propose(r->api->config.relay, r->rpc, r->params);
}

void serve_barrier(const struct request *r)
{
    relay_serve_barrier(r->api->config.relay, r->rpc, r->params);
}

/* --------------------------------------------------------------- notifications */

void hear_reached(const struct request *r)
{
    handle_peer_log_position_report(r->api->config.marks, r->caller->node_id, r->params);
}

void hear_renewal(const struct request *r)
{
    uint32_t node;

    if (value_get_u32(r->params, "node", &node) && node == r->caller->node_id)
        leader_handle_renewal_request(r->api->config.pulse, r->params);
    else
        api_refuse(r, ERROR_ACCESS_DENIED, "a node renews only its own lease");
}

void hear_renewed(const struct request *r)
{
    pulse_on_renewed(r->api->config.pulse, r->params);
}

void hear_digest(const struct request *r)
{
    uint64_t position, digest;

    if (value_get_uint(r->params, "position", &position) &&
        value_get_uint(r->params, "digest", &digest))
        replica_hear_digest(r->api->config.replica, r->caller->node_id, position, digest);
}

void hear_lacks(const struct request *r)
{
    standby_on_peer_results(r->api->config.standby, r->caller->node_id, r->params);
}

void hear_exposed(const struct request *r)
{
    self_report_on_peer_report(r->api->config.exposure, r->caller->node_id, r->params);
}

void hear_majority_ends(const struct request *r)
{
    r->api->config.majority_ends(r->caller->node_id, r->api->config.data);
}

void serve_firewall(const struct request *r)
{
    firewall_serve(r->api->config.standby, r->caller->node_id, r->params, r->rpc);
}

void serve_config_test(const struct request *r)
{
    standby_serve_config_test(r->api->config.standby, r->params, r->rpc);
}

void serve_move_check(const struct request *r)
{
    standby_serve_move_check(r->api->config.standby, r->params, r->rpc);
}

void serve_running_xml(const struct request *r)
{
    standby_serve_running_xml(r->api->config.standby, r->params, r->rpc);
}

void serve_specification(const struct request *r)
{
    describer_serve(r->api->config.standby, r->params, r->rpc);
}

void serve_clock(const struct request *r)
{
    struct message result;

    sink_kv_uint(message_begin_map(&result), "wall_ms", clock_wall_ms());
    message_reply(r->rpc, &result);
}
