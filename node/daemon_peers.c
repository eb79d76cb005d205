/* The daemon's callbacks for its connections to other nodes: which address to dial, which nodes to
 * refuse, and how rollback detection (rollback.h) affects the connections. */
#include <stdio.h>
#include <string.h>

#include "base/log/log.h"
#include "consensus/pending.h"
#include "node/daemon_private.h"
#include "node/peers/raft_address.h"

const char *daemon_get_node_address(uint32_t id, void *data)
{
    const struct daemon *d = data;
    const struct node *n = cluster_node(replica_cluster(d->replica), id);
    const char *learned = d->peers != NULL ? peers_address(d->peers, id) : NULL;
    bool removed = false;

    /* Give no address for a node that was removed: libraft goes on connecting to every node that
     * was once in its configuration, and another node may have the address by now. */
    if (cluster_departed(replica_cluster(d->replica), id, &removed) && removed)
        return "";
    if (learned != NULL)
        return learned;
    if (n != NULL)
        return n->address;
    for (unsigned i = 0; i < d->config->peer_count; i++)
        if (d->config->peers[i].id == id)
            return d->config->peers[i].address;
    return d->consensus != NULL ? raft_address_strip_id_prefix(consensus_address(d->consensus, id))
                                : NULL;
}

const char *daemon_get_node_label(uint32_t id, void *data)
{
    struct daemon *d = data;

    d->label = replica_label(d->replica, id);
    return d->label.text;
}

static bool raft_log_has_members(const struct daemon *d)
{
    return d->consensus != NULL && consensus_highest_id(d->consensus) != 0;
}

const char *daemon_get_node_data_dir_id(uint32_t id, void *data)
{
    const struct daemon *d = data;
    const struct node *n = cluster_node(replica_cluster(d->replica), id);

    return n != NULL ? n->disk : NULL;
}

void daemon_record_own_dir_id_at_peer(uint32_t id, const char *disk, void *data)
{
    struct daemon *d = data;

    d->known_by[id % NODES_MAX].id = id;
    snprintf(d->known_by[id % NODES_MAX].disk, DISK_BYTES_MAX, "%s", disk);
}

/* Return whether the caller is a node that joined after this one; it may lead before this node has
 * any Raft entry. In a secured cluster, the caller's key proves its membership. In an open one, the
 * caller must name this node's data directory id, which only this cluster knows. */
static bool caller_joined_after_this_node(const struct daemon *d, uint32_t id, const char *disk)
{
    uint32_t at = id % NODES_MAX;

    return id > d->self && (keyring_is_secured(d->keyring) ||
                            (id == d->known_by[at].id && strcmp(disk, d->known_by[at].disk) == 0));
}

const char *daemon_check_peer_identity(uint32_t id, const char *disk, void *data)
{
    const struct daemon *d = data;
    const struct node *n = cluster_node(replica_cluster(d->replica), id);
    bool removed = false;

    if (cluster_departed(replica_cluster(d->replica), id, &removed) && removed)
        return "it was evicted";
    /* A node without state and log accepts only the members that it learned of when it joined. A
     * node with a log also accepts other nodes. After a start its state is empty until there is a
     * leader, and the only members that are left may have joined later than this node. */
    if (cluster_index(replica_cluster(d->replica)) == 0 && d->joined.count > 0 &&
        !raft_log_has_members(d) && !own_id_admits(&d->joined, id, disk) &&
        !caller_joined_after_this_node(d, id, disk))
        return "the caller is not one of the members that let this node join the cluster";
    /* Check the peer's data directory id. The cluster state has none for a node being replaced. */
    bool known = cluster_node_awaits_replacement(replica_cluster(d->replica), id)
                     ? rollback_data_dir_id_matches(d->rollback, id, disk) ||
                           own_id_admits(&d->joined, id, disk)
                     : n == NULL || strcmp(n->disk, disk) == 0;
    if (!known)
        return "the node's data directory is not the one that the cluster knows: a node must not "
               "rejoin under its old name with an emptied disk";
    return NULL;
}

struct tls_key *daemon_get_tls_key_for_peer(uint32_t id, void *data)
{
    const struct daemon *d = data;

    return keyring_get_key_for_peer(d->keyring, id);
}

const struct bytes *daemon_get_key_endorsements(void *data)
{
    const struct daemon *d = data;

    return keyring_get_endorsements(d->keyring);
}

const char *daemon_check_peer_key(uint32_t id, const struct tls_peer *peer,
                                  const struct value *vouchers, void *data)
{
    const struct daemon *d = data;

    return keyring_check_peer(d->keyring, id, peer, vouchers);
}

void daemon_on_keys_changed(void *data)
{
    const struct daemon *d = data;

    api_on_keys_changed(d->api);
    peers_judge(d->peers);
    consensus_recheck_connections(d->consensus);
}

void daemon_learn_address(uint32_t id, const char *address, void *data)
{
    struct daemon *d = data;

    peers_learn_address(d->peers, id, address);
}

void daemon_stop_before_quorum_loss(uint32_t id, void *data)
{
    struct daemon *d = data;
    const struct node *n = cluster_node(replica_cluster(d->replica), id);

    if (d->stop != NULL)
        stop_on_node_wound_down(d->stop, id);
    if (d->stop != NULL || d->incarnation == 0 || n == NULL || n->state != NODE_DOWN ||
        daemon_is_disk_witness(d))
        return;
    log_warn("daemon",
             "%s is stopping, and quorum will be lost without it: stopping this node's services",
             n->name);
    d->exit_status = EXIT_TEMPORARY;
    d->stop = stop_begin_for_majority(d);
}

static void on_data_dir_confirmed_current(void *data)
{
    struct daemon *d = data;

    consensus_release(d->consensus);
}

void daemon_set_rollback_callbacks(struct rollback_config *config)
{
    config->label_of = daemon_get_node_label;
    config->released = on_data_dir_confirmed_current;
    config->forgotten = daemon_on_data_dir_rollback;
}

void daemon_on_log_progress(uint32_t id, uint64_t term, uint64_t index, void *data)
{
    const struct daemon *d = data;

    record_node_log_position(d->rollback, id, &(struct log_position){term, index});
    if (index == 0)
        return;
    members_on_follow(d->members, id, index);
    record_node_answer_time(d->pulse, id);
}

const char *daemon_get_data_dir_generation(void *data)
{
    const struct daemon *d = data;

    return describe_data_dir_for_raft(d->rollback);
}

uint32_t daemon_check_peer_dir_rollback(uint32_t id, const char *mark, const char **ret_why,
                                        void *data)
{
    const struct daemon *d = data;

    return rollback_check_raft_peer(d->rollback, id, mark, ret_why);
}

static void on_peer_connected(uint32_t id, void *data)
{
    struct daemon *d = data;

    data_dir_check_on_connected(d->rollback, id);
    self_report_on_connected(d->self_report, id);
    pulse_on_leadership(d->pulse); /* Renew the lease before API calls are forwarded. */
    relay_on_peer_connected(d->relay);
}

uint64_t daemon_get_cluster_origin(void *data)
{
    const struct daemon *d = data;

    return get_recorded_bootstrap_id(d->rollback);
}

static bool awaits_initial_member(uint32_t id, const char **ret_refusal, void *data)
{
    const struct daemon *d = data;

    return initial_member_key_is_awaited(d->bootstrap_keys, id, ret_refusal);
}

/* Return whether node `id` is evicted and has certainly lost its Raft vote. Until then, other nodes
 * may need it to renew or expire their leases (node/quorum/lease/direct.h). */
static bool node_is_evicted_and_voteless(uint32_t id, void *data)
{
    const struct daemon *d = data;
    const struct cluster *c = replica_cluster(d->replica);
    struct consensus_change change;
    enum consensus_role role;

    if (d->consensus != NULL &&
        ((consensus_role_of(d->consensus, id, &role) && role == CONSENSUS_VOTER) ||
         (consensus_get_pending_voter_change(d->consensus, &change) && change.voter == id)))
        return false;
    return cluster_departed(c, id, NULL) || cluster_node_awaits_replacement(c, id);
}

void daemon_set_peers_callbacks(struct peers_config *config)
{
    config->withholds = awaits_initial_member;
    config->origin = daemon_get_cluster_origin;
    config->address_of = daemon_get_connect_address;
    config->addresses_of = daemon_get_all_node_addresses;
    config->label_of = daemon_get_node_label;
    config->refuse_peer = daemon_check_peer_identity;
    config->has_left = node_is_evicted_and_voteless;
    config->expelled = daemon_on_evicted;
    config->connected = on_peer_connected;
}
