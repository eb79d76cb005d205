/* Chooses which addresses of this machine are interfaces of the cluster
 * (docs/reference/networks.md). Pure; any thread. */
#ifndef HOLDFAST_NODE_NETWORK_ADAPTER_CHOICE_H
#define HOLDFAST_NODE_NETWORK_ADAPTER_CHOICE_H

#include "groupmgr/groupmgr.h"

struct adapter {
    uint32_t index;
    char name[ADAPTER_BYTES_MAX + 1];
    char hardware[HARDWARE_BYTES_MAX + 1];
    bool has_link, is_loopback;
    bool is_up;      /* The administrator has set it up. */
    char kind[16];   /* The kind of a virtual device, such as "bridge"; "": it is hardware. */
    uint32_t master; /* Index of the bridge or bond whose port it is; 0: none. */
    uint32_t lower;  /* Index of the device that a VLAN or the like is on; 0: none is known. */
};

struct adapter_address {
    uint32_t adapter; /* Adapter index. */
    struct ip_address address;
    bool is_brief;     /* Has so short a lifetime that it may be a floating IP. */
    bool is_secondary; /* IPv4: not the first of its subnet. IPv6: temporary. */
};

struct adapter_survey {
    const struct adapter *adapters;
    size_t adapter_count;
    const struct adapter_address *addresses;
    size_t address_count;
    const struct ip_address *own; /* The node's resolved cluster address. */
    size_t own_count;
};

struct interface_choice {
    struct interface_facts items[NODE_INTERFACES_MAX];
    unsigned count;
    bool is_cut; /* The list was truncated. */
};

/* Choose one address for each adapter and subnet: those with cluster traffic first, then IPv4, then
 * IPv6. */
void adapters_choose_interfaces(const struct adapter_survey *survey, struct interface_choice *ret);
/* Add the interfaces that the state has for `n`, and whose adapter has lost both its link and its
 * address. Network managers remove addresses when the carrier goes, and such an interface must show
 * as failed, not as removed. */
void adapters_add_failed_interfaces(const struct adapter_survey *survey, const struct node *n,
                                    struct interface_choice *choice);
/* Add the adapter `name`, which a floating IP in `subnet` uses, unless it has an interface already.
 * Returns the new item; NULL if nothing was added. */
struct interface_facts *adapters_add_unnumbered_interface(const struct adapter_survey *survey,
                                                          const char *name,
                                                          const struct ip_address *subnet,
                                                          struct interface_choice *choice);
bool interface_choice_matches_state(const struct interface_choice *choice, const struct node *n);

#endif
