/* peer.join: a machine with an empty folder asks to be a member; see node/own_id.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "consensus/consensus.h"
#include "net/msgpack.h"
#include "node/api/handlers.h"
#include "node/api/private.h"
#include "node/exposure.h"
#include "node/own_id.h"
#include "node/relay.h"
#include "node/replica.h"

enum { TEXT_BYTES_MAX = 300, JOIN_MS = 12000 };

struct joining {
    struct api *api;
    struct rpc_request *request;
    char *name, *disk;
};

static void joining_free(struct joining *j)
{
    free(j->name);
    free(j->disk);
    free(j);
}

static void joining_refuse(struct joining *j, uint32_t code, const char *message)
{
    rpc_reply_error(j->request, code, message);
    joining_free(j);
}

static void sink_member(struct sink *s, uint32_t id, const char *disk)
{
    sink_map(s, 2);
    sink_kv_uint(s, "id", id);
    sink_kv_str(s, "disk", disk);
}

/* Return whether `id` is a server of raft's first configuration that has never been up. The state
 * does not know such a server, but the server may be the leader. */
static bool is_founder(const struct cluster *c, uint32_t id)
{
    return cluster_node(c, id) == NULL && !cluster_departed(c, id, NULL);
}

static uint32_t sink_founders(const struct api *a, struct sink *s)
{
    const struct cluster *c = replica_cluster(a->config.replica);
    struct consensus_server server;
    uint32_t count = 0;

    for (unsigned i = 0; consensus_server_at(a->consensus, i, &server); i++) {
        if (server.id == a->config.self || !is_founder(c, server.id))
            continue;
        count++;
        if (s != NULL)
            sink_member(s, server.id, JOIN_ANY_DISK);
    }
    return count;
}

/* Write the members from which `self`, the new node, may accept messages. Leave out a node that
 * waits to be replaced: it has no folder. List the answering node even if it was evicted or waits
 * to be replaced: as long as it votes, it may be the last node that has the data. */
static void sink_members(const struct api *a, const struct node *self, struct sink *s)
{
    const struct cluster *c = replica_cluster(a->config.replica);
    const struct node *own = cluster_node(c, a->config.self);
    bool evicted = own == NULL || own->disk[0] == '\0';
    uint32_t count = evicted + sink_founders(a, NULL);

    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        count += n != self && n->disk[0] != '\0';
    sink_kv_array(s, "members", count);
    if (evicted)
        sink_member(s, a->config.self, a->config.disk);
    sink_founders(a, s);
    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n != self && n->disk[0] != '\0')
            sink_member(s, n->id, n->disk);
}

/* Send the new node its id and the members from which it may accept messages. This copy of the
 * state now contains the new node. */
static void joining_known(uint32_t code, void *data)
{
    struct joining *j = data;
    const struct cluster *c = replica_cluster(j->api->config.replica);
    const struct node *self = cluster_node_by_name(c, j->name);
    struct bytes result = BYTES_INIT;
    struct msgpack_sink m;

    if (code == 0 && (self == NULL || strcmp(self->disk, j->disk) != 0))
        code = ERROR_CLUSTER_NODE_NOT_MEMBER; /* The node was evicted again meanwhile. */
    if (code != 0) {
        joining_refuse(j, code, NULL);
        return;
    }
    msgpack_sink_init(&m, &result);
    sink_map(&m.sink, 3);
    sink_kv_uint(&m.sink, "id", self->id);
    sink_kv_uint(&m.sink, "epoch", cluster_epoch(c));
    sink_members(j->api, self, &m.sink);
    rpc_reply(j->request, &result);
    bytes_release(&result);
    joining_free(j);
}

/* Refuse a machine that has a member's name and another data folder. Usually the machine is that
 * member, and has lost its folder. */
static void refuse_namesake(struct joining *j)
{
    const struct node *n = cluster_node_by_name(replica_cluster(j->api->config.replica), j->name);
    char text[400];

    if (n != NULL && n->state == NODE_DOWN)
        exposure_on_last_word(j->api->config.exposure, n->id,
                              "its data folder is empty: `holdfast node join --replace` there "
                              "brings it back");
    snprintf(text, sizeof text,
             "%.100s is a member with another data folder. If this machine is that member, and has "
             "lost the folder, run `holdfast node join --replace` here; if not, give this machine "
             "another name",
             j->name);
    joining_refuse(j, ERROR_CLUSTER_NODE_EXISTS, text);
}

static void joining_done(uint32_t code, const struct reply *reply, void *data)
{
    struct joining *j = data;

    if (code != 0)
        joining_refuse(j, code, NULL);
    else if (reply->code == ERROR_CLUSTER_NODE_EXISTS)
        refuse_namesake(j);
    else if (reply->code != 0)
        joining_refuse(j, reply->code, reply->detail);
    else
        relay_read(j->api->config.relay, JOIN_MS, joining_known, j);
}

void serve_join(const struct request *r)
{
    const struct value *params = r->params;
    struct api *a = r->api;
    struct command cmd = {.kind = COMMAND_NODE_JOIN};
    const char *cluster;
    uint32_t lease_ms;
    bool witness;

    if (!value_get_str(params, "cluster", TEXT_BYTES_MAX, &cluster) ||
        !value_get_str(params, "name", TEXT_BYTES_MAX, &cmd.name) ||
        !value_get_str(params, "address", TEXT_BYTES_MAX, &cmd.join.address) ||
        !value_get_str(params, "disk", TEXT_BYTES_MAX, &cmd.join.disk) ||
        !value_get_bool(params, "witness", &witness) ||
        !value_get_u32(params, "lease_ms", &lease_ms)) {
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER, "malformed peer.join");
        return;
    }
    bool other_lease = lease_ms != a->config.lease_ms &&
                       cluster_level(replica_cluster(a->config.replica)) < LIFE_FACTS_LEVEL;
    const char *fault = api_other_cluster(a, cluster);
    if (fault == NULL && other_lease)
        fault = "lease_ms in its file differs from this cluster's: use the same [timing] there";
    if (fault != NULL) {
        rpc_reply_error(r->rpc, ERROR_ACCESS_DENIED, fault);
        return;
    }
    cmd.join.flags = witness ? NODE_UP_WITNESS : 0;
    /* Builds that do not know functional levels send neither `level` nor `level_min`. */
    value_get_u32(params, "level", &cmd.join.levels.max);
    value_get_u32(params, "level_min", &cmd.join.levels.min);
    cmd.join.highest_id = consensus_highest_id(a->consensus);
    struct joining *j = xcalloc(1, sizeof *j);
    j->api = a;
    j->request = r->rpc;
    j->name = xstrdup(cmd.name);
    j->disk = xstrdup(cmd.join.disk);
    if (strncmp(a->joining, cmd.join.disk, sizeof a->joining - 1) != 0)
        log_info("api", "%s at %s asks to join", cmd.name, cmd.join.address);
    snprintf(a->joining, sizeof a->joining, "%s", cmd.join.disk);
    relay_change(a->config.relay, &cmd, JOIN_MS, joining_done, j);
}
