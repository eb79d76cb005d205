#include "node/host/identity/advertise_address.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/nodes/networks.h"
#include "net/source_address.h"
#include "node/host/identity/own_id.h"
#include "node/host/peers_file.h"

enum { LOOK_UP_MS = 2000 };

struct search {
    struct config *config;
    bool all_here; /* Another node runs on this machine, reached over loopback. */
    bool unknown;  /* A node could not be looked up, or there is no route to it. */
};

/* Find the address from which this machine sends to the node at `other`. Returns true if it was
 * found. */
static bool find_source_address_for_peer(struct search *s, const char *other)
{
    struct address to, own;

    if (address_parse(other, 0, &to) != 0)
        return false;
    if (!source_address_find(&to, LOOK_UP_MS, &own)) {
        s->unknown = true;
        return false;
    }
    if (address_is_loopback(&own)) {
        s->all_here = true;
        return false;
    }
    own.port = s->config->listen.port;
    s->config->reached = own;
    return true;
}

static bool find_source_via_config_peers(struct search *s)
{
    const struct config *c = s->config;
    const struct config_peer *self = config_self(c);
    bool found = false;

    for (unsigned i = 0; !found && i < c->peer_count; i++)
        found = &c->peers[i] != self && find_source_address_for_peer(s, c->peers[i].address);
    return found;
}

/* Find this machine's source address toward the members that the data directory lists. A node that
 * has joined has that list; the addresses in its configuration file may be out of date. */
static bool find_source_via_known_members(struct search *s)
{
    struct peers_file_entry *members = xcalloc(NODES_MAX, sizeof *members);
    unsigned count = peers_file_read(s->config->data_dir, members);
    bool found = false;

    for (unsigned i = 0; !found && i < count; i++)
        found = find_source_address_for_peer(s, members[i].address);
    free(members);
    return found;
}

static bool find_source_via_join_addresses(struct search *s)
{
    char *copy = xstrdup(s->config->join != NULL ? s->config->join : "");
    char *rest = copy, *word;
    bool found = false;

    while (!found && (word = strsep(&rest, " \t,")) != NULL)
        found = word[0] != '\0' && find_source_address_for_peer(s, word);
    free(copy);
    return found;
}

uint32_t advertise_address_find(struct config *c, char **ret_why)
{
    struct search s = {.config = c};

    c->reached = (struct address){.is_unix = false};
    if (!name_resolves_only_to_loopback(&c->listen, LOOK_UP_MS))
        return 0;
    if (find_source_via_config_peers(&s) || find_source_via_known_members(&s) ||
        find_source_via_join_addresses(&s)) {
        log_info("api",
                 "%s resolves to loopback here (/etc/hosts): other nodes reach this node at %s",
                 c->listen.host, c->reached.host);
        return 0;
    }
    if (s.unknown && !s.all_here) {
        *ret_why = xasprintf("%s resolves to loopback here (/etc/hosts). This node cannot "
                             "determine its external address until it can reach another node",
                             c->listen.host);
        return ERROR_HOST_UNREACHABLE;
    }
    if (!s.all_here)
        log_warn("api",
                 "%s resolves to loopback here (/etc/hosts): other machines cannot reach this "
                 "node. Set \"listen\" in section [node]",
                 c->listen.host);
    return 0;
}

uint32_t advertise_address_check(const struct config *c, char **ret_why)
{
    const char *own = config_self(c)->address;
    struct peers_file_self known;
    struct joined member;

    if (c->witness_host != 0)
        return 0;
    bool is_member = own_id_recall(c->data_dir, &member);
    /* Skip DNS on an existing member: its restart must finish before its lease expires. */
    bool is_missing = (!is_member || ip_parse(c->listen.host, &(struct ip_address){0})) &&
                      source_address_bind_error(&c->listen, LOOK_UP_MS) == EADDRNOTAVAIL;

    if (is_missing && !is_member && c->join != NULL) {
        *ret_why = xasprintf("%s is not an address of this machine, so this node does not ask to "
                             "join yet. Correct [node] address; behind NAT, set [node] listen",
                             c->listen.host);
        return ERROR_INCORRECT_ADDRESS;
    }
    if (is_missing && is_member)
        log_warn("api", "%s is not an address of this machine. " ADVICE_ALL_ADDRESSES,
                 c->listen.host);
    else if (peers_file_read_self(c->data_dir, member.id, &known) &&
             strcmp(known.entry.address, own) != 0)
        log_warn("api", "this node has moved from %s to %s. " ADVICE_ALL_ADDRESSES,
                 known.entry.address, own);
    return 0;
}
