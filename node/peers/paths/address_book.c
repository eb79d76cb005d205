#include "node/peers/paths/address_book.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/witness.h"
#include "base/memory.h"
#include "net/name_cache.h"
#include "node/host/background_file.h"

static const char file_name[] = "addresses";

struct entry {
    uint32_t id;
    char host[48];
};

struct address_book {
    const struct config *config;
    struct background_file *file;
    struct bytes entries; /* An array of struct entry, sorted by node id. */
    uint32_t epoch;
    uint64_t index;
    char facing[48];
};

static const struct entry *entry_at(const struct address_book *b, size_t i)
{
    return i < b->entries.len / sizeof(struct entry)
               ? (const struct entry *)(const void *)b->entries.data + i
               : NULL;
}

static void entry_add(struct bytes *entries, uint32_t id, const struct ip_address *address)
{
    struct entry e = {.id = id};

    snprintf(e.host, sizeof e.host, "%.45s", ip_format(address).text);
    bytes_append(entries, &e, sizeof e);
}

struct address_book *address_book_open(const struct config *config)
{
    struct address_book *b = xcalloc(1, sizeof *b);
    char *text = background_file_read(config->data_dir, file_name), host[48];
    struct ip_address address;
    uint32_t id;

    b->config = config;
    b->file = background_file_open(config->data_dir, file_name, true);
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (sscanf(line, "state %" SCNu32 " %" SCNu64, &b->epoch, &b->index) == 2 ||
            sscanf(line, "facing %45s", b->facing) == 1)
            continue;
        if (sscanf(line, "%" SCNu32 " %45s", &id, host) == 2 && ip_parse(host, &address))
            entry_add(&b->entries, id, &address);
    }
    free(text);
    return b;
}

static void save_address_book(const struct address_book *b)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    const struct entry *e;

    bytes_printf(&text, "state %" PRIu32 " %" PRIu64 "\n", b->epoch, b->index);
    if (b->facing[0] != '\0')
        bytes_printf(&text, "facing %s\n", b->facing);
    for (size_t i = 0; (e = entry_at(b, i)) != NULL; i++)
        bytes_printf(&text, "%" PRIu32 " %s\n", e->id, e->host);
    bytes_append(&text, "", 1);
    background_file_write(b->file, (const char *)text.data);
}

void address_book_close(struct address_book *b)
{
    background_file_close(b->file);
    bytes_release(&b->entries);
    free(b);
}

bool address_book_restore_own_address(const struct address_book *b, struct config *config,
                                      bool has_failed)
{
    const struct entry *e;

    for (size_t i = 0; (e = entry_at(b, i)) != NULL; i++)
        has_failed |= strcmp(e->host, config->reached.host) == 0;
    if (!has_failed || b->facing[0] == '\0')
        return false;
    config->reached = (struct address){.port = config->listen.port};
    memcpy(config->reached.host, b->facing, sizeof b->facing);
    return true;
}

/* Get the node whose interfaces `n` uses: for the disk witness its host, otherwise `n` itself. */
static const struct node *find_host_of_node(const struct cluster *c, const struct node *n)
{
    const char *port = strrchr(n->address, ':');

    if (strcmp(n->name, WITNESS_NAME) != 0 || port == NULL)
        return n;
    for (const struct node *host = NULL; (host = cluster_next_node(c, host)) != NULL;)
        if (host != n && strncmp(host->address, n->address, (size_t)(port + 1 - n->address)) == 0)
            return host;
    return n;
}

static bool nodes_use_same_port(const struct node *a, const struct node *b)
{
    const char *first = strrchr(a->address, ':'), *second = strrchr(b->address, ':');

    return first != NULL && second != NULL && strcmp(first, second) == 0;
}

static void add_node_addresses(const struct cluster *c, const struct node *self,
                               const struct node *n, struct bytes *entries)
{
    const struct node *machine = find_host_of_node(c, n);

    for (unsigned k = 0; k < machine->interface_count; k++) {
        const struct net_interface *i = machine->interfaces[k];
        const struct net_interface *own =
            node_interface_in_network(find_host_of_node(c, self), i->network);

        if (own == NULL || own->facts.is_unnumbered || i->facts.carries_cluster ||
            !interface_has_cluster_traffic(c, i))
            continue;
        /* Skip an address that this node has, too, such as docker0's: it would reach this node. */
        if (n == self || !nodes_use_same_port(n, self) ||
            memcmp(&own->facts.address, &i->facts.address, sizeof i->facts.address) != 0)
            entry_add(entries, n->id, &i->facts.address);
    }
}

static bool entry_find(const struct bytes *entries, uint32_t id, const struct ip_address *subnet,
                       struct ip_address *ret)
{
    const struct entry *all = (const void *)entries->data;

    for (size_t i = 0; i < entries->len / sizeof *all; i++)
        if (all[i].id == id && ip_parse(all[i].host, ret) && ip_contains(subnet, ret))
            return true;
    return false;
}

/* Keep a node's address that has left the cluster state without a replacement. After a short outage
 * the address may be back already, and the node may need it to report its return. */
static void keep_vanished_addresses(const struct address_book *b, const struct strings *chosen,
                                    uint32_t id, struct bytes *entries)
{
    struct ip_address subnet, address;

    for (size_t at = 0; at < chosen->len; at += strlen(chosen->text + at) + 1)
        if (ip_parse_subnet(chosen->text + at, &subnet) &&
            !entry_find(entries, id, &subnet, &address) &&
            entry_find(&b->entries, id, &subnet, &address))
            entry_add(entries, id, &address);
}

bool address_book_update(struct address_book *b, const struct cluster *c, uint32_t self)
{
    const struct node *own = cluster_node(c, self);
    struct bytes entries = BYTES_INIT;
    char facing[sizeof b->facing] = "";

    if (own == NULL || cluster_epoch(c) < b->epoch ||
        (cluster_epoch(c) == b->epoch && cluster_index(c) <= b->index))
        return false;
    b->epoch = cluster_epoch(c);
    b->index = cluster_index(c);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        add_node_addresses(c, own, n, &entries);
        keep_vanished_addresses(b, &cluster_settings(c)->networks, n->id, &entries);
    }
    if (entries.len > 0 && b->config->witness_host == 0)
        snprintf(facing, sizeof facing, "%.45s", b->config->reached.host);
    bool changed = entries.len != b->entries.len || strcmp(facing, b->facing) != 0 ||
                   (entries.len > 0 && memcmp(entries.data, b->entries.data, entries.len) != 0);
    bytes_release(&b->entries);
    b->entries = entries;
    memcpy(b->facing, facing, sizeof facing);
    if (changed)
        save_address_book(b);
    return changed;
}

uint32_t address_book_next_node_id(const struct address_book *b, uint32_t after)
{
    const struct entry *e;

    for (size_t i = 0; (e = entry_at(b, i)) != NULL; i++)
        if (e->id > after)
            return e->id;
    return 0;
}

void address_book_get(const struct address_book *b, uint32_t id, const char *configured,
                      struct node_addresses *ret)
{
    struct address first;
    const struct entry *e;

    memset(ret, 0, sizeof *ret);
    if (configured == NULL || address_parse(configured, 0, &first) != 0)
        return;
    ret->port = first.port;
    name_cache_get_first_address(first.host, ret->hosts[ret->count++], sizeof ret->hosts[0]);
    for (size_t i = 0; ret->count < NODE_ADDRESSES_MAX && (e = entry_at(b, i)) != NULL; i++)
        if (e->id == id && strcmp(e->host, ret->hosts[0]) != 0)
            memcpy(ret->hosts[ret->count++], e->host, sizeof ret->hosts[0]);
}
