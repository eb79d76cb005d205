/* Checks and exchanges the TLS keys of peer nodes: see node/host/identity/keyring.h. */
#include "base/error.h"
#include "node/calls/handlers.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/server.h"
#include "node/calls/server/tcp_listeners.h"
#include "node/host/identity/keyring.h"

/* peer.keys: send the signature chain of this node's key to a peer that does not know the key. */
void serve_key_claim(const struct request *r)
{
    struct message result;

    keyring_write_identity(r->api->config.keyring, message_begin_map(&result));
    message_reply(r->rpc, &result);
}

void hear_key_list(const struct request *r)
{
    keyring_on_leader_list(r->api->config.keyring, r->caller->tls, value_get(r->params, "keys"));
}

uint32_t check_peer_key(const struct request *r, uint32_t id, const char **ret_fault)
{
    struct keyring *k = r->api->config.keyring;

    *ret_fault = keyring_check_peer(k, id, r->caller->tls, value_get(r->params, "vouchers"));
    if (*ret_fault == NULL)
        return 0;
    if (!keyring_peer_uses_replaced_key(k, id, r->caller->tls, r->params))
        return ERROR_ACCESS_DENIED;
    *ret_fault = "the cluster knows this node by another key: its data directory was emptied, or "
                 "dates from before `holdfast node rekey`";
    return ERROR_CLUSTER_NODE_NOT_MEMBER;
}

void api_on_keys_changed(struct api *a)
{
    struct keyring *k = a->config.keyring;

    if (a->closing)
        return;
    tcp_listeners_on_keys_changed(a);
    for (struct connection *c = a->connections; c != NULL; c = c->next) {
        if (!c->caller.is_node ||
            keyring_check_peer(k, c->caller.node_id, c->caller.tls, NULL) == NULL)
            continue;
        c->caller.is_node = false;
        rpc_close(c->rpc);
    }
}
