#include "groupmgr/state/nodes/network.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/event.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/settings/common_property.h"
#include "groupmgr/state/settings/registry_store.h"

/* When a node goes up or down, record events for at most this many of its interfaces and their
 * networks. More would push the failover's events out of the event log. */
enum { REPORTED_INTERFACES_MAX = 4 };

/* ----------------------------------------------------------------- states */

enum interface_state interface_state_of(const struct node *n, const struct interface_facts *f)
{
    if (n->state == NODE_DOWN)
        return INTERFACE_UNAVAILABLE;
    if (!f->has_link)
        return INTERFACE_FAILED;
    return f->unreached != 0 ? INTERFACE_UNREACHABLE : INTERFACE_UP;
}

enum network_state network_state_of(const struct network *n)
{
    bool is_available = false, some_connect = false, some_miss = false;

    for (unsigned k = 0; k < n->interface_count; k++) {
        const struct net_interface *i = n->interfaces[k];

        is_available |= i->state != INTERFACE_UNAVAILABLE;
        some_connect |= i->state >= INTERFACE_UNREACHABLE && !i->facts.is_isolated;
        some_miss |= i->state == INTERFACE_UNREACHABLE;
    }
    if (some_connect)
        return some_miss ? NETWORK_PARTITIONED : NETWORK_UP;
    return is_available ? NETWORK_DOWN : NETWORK_UNAVAILABLE;
}

/* ----------------------------------------------------------------- events */

static void interface_record_event(struct cluster *c, const struct net_interface *i,
                                   enum interface_state from, enum cause cause, const char *text)
{
    network_record(i->network)->digested = false;
    event_record(c, &(struct event){.object = OBJECT_INTERFACE,
                                    .id = i->id,
                                    .name = i->name,
                                    .node = i->node,
                                    .from = from,
                                    .to = i->state,
                                    .cause = cause,
                                    .about = cause_has_node(cause) ? i->node : 0,
                                    .text = (char *)(uintptr_t)text});
}

static void network_record_event(struct cluster *c, const struct network *n,
                                 enum network_state from, enum cause cause, uint32_t about,
                                 const char *text)
{
    network_record(n)->digested = false;
    event_record(c, &(struct event){.object = OBJECT_NETWORK,
                                    .id = n->id,
                                    .name = n->name,
                                    .from = from,
                                    .to = n->state,
                                    .cause = cause,
                                    .about = cause_has_node(cause) ? about : 0,
                                    .text = (char *)(uintptr_t)text});
}

void record_interface_info_event(struct cluster *c, struct net_interface *i, enum cause cause,
                                 const char *text)
{
    interface_record_event(c, i, i->state, cause, text);
}

void record_network_info_event(struct cluster *c, struct network *n, enum cause cause,
                               const char *text)
{
    network_record_event(c, n, n->state, cause, 0, text);
}

/* ------------------------------------------------------ insert and remove */

static void interface_array_insert(struct net_interface ***row, unsigned *count,
                                   struct net_interface *i)
{
    unsigned at = (*count)++;

    *row = xrealloc(*row, *count * sizeof **row);
    for (; at > 0 && (*row)[at - 1]->id > i->id; at--)
        (*row)[at] = (*row)[at - 1];
    (*row)[at] = i;
}

static void interface_array_remove(struct net_interface **row, unsigned *count,
                                   const struct net_interface *i)
{
    unsigned at = 0;

    while (row[at] != i)
        at++;
    assert(at < *count);
    memmove(&row[at], &row[at + 1], (--*count - at) * sizeof *row);
}

static char *interface_name(const struct node *n, const struct net_interface *i)
{
    return i->ordinal > 1 ? xasprintf("%s - %s (%u)", n->name, i->facts.adapter, i->ordinal)
                          : xasprintf("%s - %s", n->name, i->facts.adapter);
}

struct network *network_insert(struct cluster *c, uint64_t id, const char *name,
                               const struct ip_address *subnet)
{
    struct networks *all = &c->networks;
    struct network_record *r = xcalloc(1, sizeof *r);

    r->network = (struct network){.id = id, .name = xstrdup(name), .subnet = ip_subnet(subnet)};
    commons_preset(OBJECT_NETWORK, &r->network);
    all->items = xrealloc(all->items, (all->count + 1) * sizeof *all->items);
    all->items[all->count++] = &r->network;
    return &r->network;
}

struct net_interface *interface_insert(struct network *in, struct node_record *n, uint64_t id,
                                       uint32_t ordinal, const struct interface_facts *facts)
{
    struct net_interface *i = xcalloc(1, sizeof *i);

    assert(n->node.interface_count < NODE_INTERFACES_MAX); /* Callers have checked the limit. */
    *i = (struct net_interface){
        .id = id, .ordinal = ordinal, .node = n->node.id, .network = in, .facts = *facts};
    i->name = interface_name(&n->node, i);
    i->state = interface_state_of(&n->node, facts);
    interface_array_insert(&in->interfaces, &in->interface_count, i);
    interface_array_insert(&n->node.interfaces, &n->node.interface_count, i);
    network_record(in)->digested = false;
    return i;
}

static void interface_free(struct cluster *c, struct net_interface *i)
{
    event_name_free(&c->events, i->name);
    free(i);
}

void interface_remove(struct cluster *c, struct net_interface *i)
{
    struct node *n = &find_node(c, i->node)->node;

    record_interface_info_event(c, i, CAUSE_DELETED, NULL);
    registry_delete_object_key(c, OBJECT_INTERFACE, i->id);
    interface_array_remove(i->network->interfaces, &i->network->interface_count, i);
    interface_array_remove(n->interfaces, &n->interface_count, i);
    interface_free(c, i);
}

static void network_free(struct cluster *c, struct network *n)
{
    for (unsigned i = 0; i < n->interface_count; i++)
        interface_free(c, n->interfaces[i]);
    free(n->interfaces);
    event_name_free(&c->events, n->name);
    commons_release(OBJECT_NETWORK, n);
    free(network_record(n));
}

static void network_remove(struct cluster *c, struct network *n)
{
    struct networks *all = &c->networks;
    unsigned at = 0;

    record_network_info_event(c, n, CAUSE_DELETED, NULL);
    registry_delete_object_key(c, OBJECT_NETWORK, n->id);
    while (all->items[at] != n)
        at++;
    memmove(&all->items[at], &all->items[at + 1], (--all->count - at) * sizeof *all->items);
    network_free(c, n);
}

void networks_release(struct cluster *c)
{
    for (unsigned i = 0; i < c->networks.count; i++)
        network_free(c, c->networks.items[i]);
    free(c->networks.items);
}

/* -------------------------------------------------------- updating states */

void interface_update_state(struct cluster *c, struct net_interface *i, enum cause cause)
{
    enum interface_state from = i->state;

    i->state = interface_state_of(&find_node(c, i->node)->node, &i->facts);
    if (i->state != from)
        interface_record_event(c, i, from, cause, NULL);
}

void network_update_state(struct cluster *c, struct network *n, enum cause cause)
{
    enum network_state from = n->state;

    if (n->interface_count == 0) {
        network_remove(c, n);
        return;
    }
    n->state = network_state_of(n);
    if (n->state != from)
        network_record_event(c, n, from, cause, 0, NULL);
}

void networks_on_node_state(struct cluster *c, struct node_record *n, enum cause cause)
{
    for (unsigned k = 0; k < n->node.interface_count; k++) {
        struct net_interface *i = n->node.interfaces[k];

        if (k < REPORTED_INTERFACES_MAX)
            interface_update_state(c, i, cause);
        i->state = interface_state_of(&n->node, &i->facts);
    }
    for (unsigned k = 0; k < n->node.interface_count; k++) {
        struct network *network = n->node.interfaces[k]->network;
        enum network_state from = network->state;

        network->state = network_state_of(network);
        if (k < REPORTED_INTERFACES_MAX && network->state != from)
            network_record_event(c, network, from, cause, n->node.id, NULL);
    }
}

void networks_on_node_renamed(struct cluster *c, struct node_record *n)
{
    for (unsigned k = 0; k < n->node.interface_count; k++) {
        struct net_interface *i = n->node.interfaces[k];
        char *name = interface_name(&n->node, i);

        if (strcmp(name, i->name) == 0) {
            free(name);
            continue;
        }
        char *was = xasprintf("name was %s", i->name);
        event_name_free(&c->events, i->name);
        i->name = name;
        record_interface_info_event(c, i, CAUSE_RENAMED, was);
        free(was);
    }
}

void networks_on_node_renumbered(struct node_record *n)
{
    for (unsigned k = 0; k < n->node.interface_count; k++) {
        n->node.interfaces[k]->node = n->node.id;
        network_record(n->node.interfaces[k]->network)->digested = false;
    }
}

void networks_forget_node(struct cluster *c, struct node_record *n)
{
    for (unsigned k = n->node.interface_count; k-- > 0;) {
        struct network *network = n->node.interfaces[k]->network;

        interface_remove(c, n->node.interfaces[k]);
        network_update_state(c, network, CAUSE_EVICTED);
    }
    recheck_all_alternatives(c, CAUSE_EVICTED);
}

void node_ports_await_probes(struct cluster *c, struct node_record *n)
{
    for (unsigned k = 0; k < n->node.interface_count; k++) {
        struct net_interface *i = n->node.interfaces[k];

        i->facts.awaits_probe = i->facts.has_link && interface_relies_on_probes(c, i);
        network_record(i->network)->digested = false;
    }
}
