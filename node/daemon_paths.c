/* Connects the choice of network paths (node/peers/paths/) to the listeners and interface
 * reports. */
#include <stdlib.h>

#include "node/calls/server/tcp_listeners.h"
#include "node/daemon_private.h"
#include "node/host/identity/advertise_address.h"
#include "node/peers/datagrams.h"
#include "node/peers/paths/paths.h"

uint32_t daemon_load_addresses(struct daemon *d, struct config *config, char **ret_why)
{
    d->address_book = address_book_open(config);
    if (daemon_is_disk_witness(d))
        return 0;
    uint32_t code = advertise_address_find(config, ret_why);
    if (!address_book_restore_own_address(d->address_book, config, code != 0))
        return code;
    free(*ret_why);
    *ret_why = NULL;
    return 0;
}

const char *daemon_get_local_address(const struct daemon *d, char text[300])
{
    static const uint8_t any[16];
    const struct config *c = d->config;
    const struct address *local = c->reached.host[0] != '\0' ? &c->reached : &c->listen;
    struct ip_address ip;

    if (address_is_loopback(local) || !ip_parse(local->host, &ip) ||
        memcmp(ip.bytes, any, sizeof any) == 0)
        return config_self(c)->address;
    return address_format(local, text, 300);
}

void daemon_get_all_node_addresses(uint32_t id, struct node_addresses *ret, void *data)
{
    const struct daemon *d = data;

    address_book_get(
        d->address_book, id,
        id == d->self ? config_self(d->config)->address : daemon_get_node_address(id, data), ret);
}

const char *daemon_get_connect_address(uint32_t id, void *data)
{
    const struct daemon *d = data;

    return d->paths != NULL ? paths_get_connect_address(d->paths, id)
                            : daemon_get_node_address(id, data);
}

static void on_addresses_changed(void *data)
{
    struct daemon *d = data;
    struct node_addresses own;

    daemon_get_all_node_addresses(d->self, &own, d);
    tcp_listeners_update(d->api, &own);
    datagrams_on_addresses_changed(peers_get_datagrams(d->peers));
}

static void on_paths_checked(void *data)
{
    const struct daemon *d = data;

    interface_report_on_paths_checked(d->interface_report, d->paths);
}

void daemon_open_network_paths(struct daemon *d)
{
    d->paths = paths_open(&(struct paths_config){.loop = &d->loop,
                                                 .timing = &d->config->timing,
                                                 .book = d->address_book,
                                                 .replica = d->replica,
                                                 .peers = d->peers,
                                                 .self = d->self,
                                                 .address_of = daemon_get_node_address,
                                                 .addresses_changed = on_addresses_changed,
                                                 .looked = on_paths_checked,
                                                 .data = d});
    on_addresses_changed(d);
    paths_start(d->paths, d->consensus);
}
