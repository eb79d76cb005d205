/* identity.get: reports the cluster's name, and the caller's name and access level. A client calls
 * this first, to learn whether the answering node belongs to the cluster of its login. */
#include <stdlib.h>

#include "base/error.h"
#include "node/calls/handlers.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/host/identity/keyring.h"
#include "node/replica/replica.h"

static void write_node(const struct cluster *c, const struct node *n, struct sink *s)
{
    const struct node_keys *keys = cluster_node_keys(c, n->id);

    sink_map(s, 5);
    sink_kv_uint(s, "id", n->id);
    sink_kv_str(s, "name", n->name);
    sink_kv_str(s, "address", n->address);
    sink_kv_str(s, "client_address", n->client_address[0] != '\0' ? n->client_address : NULL);
    sink_kv_array_begin(s, "keys");
    for (unsigned i = 0; keys != NULL && i < NODE_KEYS_MAX && !key_id_is_none(&keys->keys[i]); i++)
        sink_str(s, key_id_text(&keys->keys[i]).text);
    sink_end(s);
}

/* Write the entry of an initial member that has never been up. A client must store that node's TLS
 * key at login: no other node has signed the key, so the client could not verify it later. */
static void write_absent_initial_member(const struct node_keys *keys, struct sink *s)
{
    sink_map(s, 5);
    sink_kv_uint(s, "id", keys->node);
    sink_kv_str(s, "name", NULL);
    sink_kv_str(s, "address", NULL);
    sink_kv_str(s, "client_address", NULL);
    sink_kv_array(s, "keys", 1);
    sink_str(s, key_id_text(&keys->keys[0]).text);
}

static void write_nodes(const struct cluster *c, struct sink *s)
{
    sink_kv_array_begin(s, "nodes");
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        write_node(c, n, s);
    for (const struct node_keys *k = NULL; (k = cluster_next_node_keys(c, k)) != NULL;)
        if (cluster_node(c, k->node) == NULL)
            write_absent_initial_member(k, s);
    sink_end(s);
}

void api_write_caller(const struct api *a, const struct author *who, struct sink *s)
{
    const struct cluster *c = replica_cluster(a->config.replica);
    char fault[PARAMS_FAULT_BYTES];
    uint32_t code = permission_check_access(a, who, ACCESS_READ, fault);
    enum access access = code == 0 ? cluster_access(c, who) : ACCESS_NONE;
    struct operated_groups operated = {0};

    if (code == 0 && author_is_limited_operator(c, who))
        operated = author_operated_groups(c, who);
    sink_map(s, operated.count > 0 ? 4 : 3);
    sink_kv_str(s, "name", author_name(c, who).text);
    sink_kv_str(s, "kind", author_kind_name(who->kind));
    sink_kv_str(s, "access", code == ERROR_NOT_READY ? NULL : api_access_name(access));
    api_write_operated_groups(c, "operates", &operated, s);
    free(operated.ids);
}

void serve_identity(const struct request *r)
{
    const struct api *a = r->api;
    const struct cluster *c = replica_cluster(a->config.replica);
    const struct bytes *vouchers = keyring_get_endorsements(a->config.keyring);
    const struct author *who = &r->caller->author;
    char fault[PARAMS_FAULT_BYTES];
    uint32_t code = permission_check_access(a, who, ACCESS_READ, fault);
    struct message result;
    struct sink *s = message_begin_map(&result);

    sink_kv_str(s, "cluster",
                cluster_name(c)[0] != '\0' ? cluster_name(c) : a->config.file->cluster);
    sink_kv_bool(s, "secured", api_is_secured(a));
    sink_kv_bin(s, "vouchers", vouchers->len > 0 ? vouchers->data : (const void *)"",
                vouchers->len);
    sink_str(s, "you");
    api_write_caller(a, who, s);
    if (code == 0) {
        sink_kv_str(s, "address", config_self(a->config.file)->address);
        sink_kv_uint(s, "index", cluster_access_list_version(c));
        write_nodes(c, s);
    }
    message_reply(r->rpc, &result);
}
