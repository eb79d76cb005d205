/* Keeps the networks and interfaces of the state: inserts and removes them, and sets their states.
 *
 * Invariants:
 * - each network has an interface, and no two networks have the same subnet, name or id;
 * - each interface is in the list of its network and in that of its node, both ascending by id;
 * - states follow from the facts: interface_state_of(), network_state_of();
 * - a network is named like a subnet only if that is its own, so a new network's name is free;
 * - below NETWORKS_LEVEL there are none, and they leave no trace in snapshots and digests. */
#ifndef HOLDFAST_GROUPMGR_STATE_NETWORK_H
#define HOLDFAST_GROUPMGR_STATE_NETWORK_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

struct network_record {
    struct network network;
    uint64_t digest;
    bool digested; /* `digest` is up to date. */
};

static inline struct network_record *network_record(const struct network *n)
{
    return (struct network_record *)n;
}

/* Insert without an event. `id` of a network is higher than that of all others; `id` of an
 * interface is higher than those in its network. The states are as the facts say. */
struct network *network_insert(struct cluster *c, uint64_t id, const char *name,
                               const struct ip_address *subnet);
struct net_interface *interface_insert(struct network *in, struct node_record *n, uint64_t id,
                                       uint32_t ordinal, const struct interface_facts *facts);
/* Remove an interface, with an event. Call network_update_state() for its network afterwards. */
void interface_remove(struct cluster *c, struct net_interface *i);
/* Set the state as the facts say, with an event if it changes. A network without interfaces is
 * removed. */
void interface_update_state(struct cluster *c, struct net_interface *i, enum cause cause);
void network_update_state(struct cluster *c, struct network *n, enum cause cause);
/* Record an event while the state stays. `text` is copied and may be NULL. */
void interface_note(struct cluster *c, struct net_interface *i, enum cause cause, const char *text);
void network_note(struct cluster *c, struct network *n, enum cause cause, const char *text);
void networks_release(struct cluster *c);

/* Update the interfaces of a node. Call these when `n` has entered a state, has got another name or
 * id, or is being removed. */
void networks_on_node_state(struct cluster *c, struct node_record *n, enum cause cause);
void networks_on_node_renamed(struct cluster *c, struct node_record *n);
void networks_on_node_renumbered(struct node_record *n);
void networks_forget_node(struct cluster *c, struct node_record *n);

enum interface_state interface_state_of(const struct node *n, const struct interface_facts *f);
enum network_state network_state_of(const struct network *n);
/* Return whether `n` may be called `name`, unless another network is. */
bool network_name_is_allowed(const struct network *n, const char *name);
/* Return whether `subnets`, a value of ClusterNetworks, has that of `n`. */
bool network_is_listed(const struct strings *subnets, const struct network *n);
/* Find a network or interface; NULL if there is none. */
struct network *find_network(const struct cluster *c, uint64_t id);
struct network *find_network_by_subnet(const struct cluster *c, const struct ip_address *a);
struct net_interface *find_interface(const struct cluster *c, uint64_t id);
/* Get the interface of `n` that `r` would put its address on; NULL: none, or `r` is no address, or
 * is not used there. */
const struct net_interface *resource_interface(const struct resource *r, const struct node *n);
/* Return whether a floating IP is on `i`, or may come. */
bool interface_serves_clients(const struct cluster *c, const struct net_interface *i);
/* Return whether `n` has an interface with a link that reaches no other node. */
bool node_is_isolated(const struct node *n);
/* Return whether `i`, which may be NULL, has a link but reaches no other node, while another node
 * is better off in its network: that one reaches a third node, or has a better
 * interface_hearing. */
bool interface_is_dead_port(const struct net_interface *i);
/* Like interface_is_dead_port(), with enough evidence to stop a running group. */
bool interface_is_proven_dead(const struct net_interface *i);
/* Return whether an address of `g` would come onto a dead port of `n`. False below
 * DEAD_PORT_LEVEL. */
bool group_meets_dead_port(const struct group *g, const struct node *n);
/* Return whether group_meets_dead_port() is true, or an address would come onto an interface that
 * is Failed. */
bool group_lacks_link(const struct group *g, const struct node *n);

/* network_snapshot.c */
void networks_write(const struct cluster *c, struct field_writer *w);
bool networks_read(struct cluster *c, struct field_reader *r); /* After the nodes. */
uint64_t networks_digest(struct cluster *c);                   /* 0 if there never was one. */
const char *networks_fault(const struct cluster *c);
/* Write and read the interfaces of a command. */
void interface_facts_fields(const void *object, struct field_writer *w);
bool interface_list_read(struct field_reader *r, const char *key, struct arena *a,
                         struct interface_list *ret);

#endif
