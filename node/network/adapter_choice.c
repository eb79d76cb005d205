#include "node/network/adapter_choice.h"

#include <fnmatch.h>
#include <string.h>

/* Return whether the adapter is one that container engines and hypervisors make for their own
 * guests. Each machine has the same private subnet there, which joins it to no other. The kernel
 * cannot tell these bridges from an administrator's, so go by the names that their makers use. */
static bool is_container_or_vm_bridge(const struct adapter *adapter)
{
    static const char *const patterns[] = {
        "docker[0-9_]*",   "br-????????????", "podman[0-9]*",  "cni[0-9-]*",
        "virbr[0-9]*",     "lx[cd]br[0-9]*",  "incusbr[0-9]*", "flannel*",
        "cali???????????", "cilium_*",        "kube-*",
    };

    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++)
        if (fnmatch(patterns[i], adapter->name, 0) == 0)
            return true;
    return false;
}

static bool is_link_local(const struct ip_address *a)
{
    return a->len == 4 ? a->bytes[0] == 169 && a->bytes[1] == 254
                       : a->bytes[0] == 0xfe && (a->bytes[1] & 0xc0) == 0x80;
}

/* Return whether `a` can be a cluster interface's address. Secondary IPv4 addresses qualify, since
 * the primary may be a floating IP. If both qualify, the primary is chosen. */
static bool address_defines_subnet(const struct adapter_address *a)
{
    bool is_temporary = a->is_secondary && a->address.len == 16;

    return !a->is_brief && !is_temporary && !is_link_local(&a->address) &&
           a->address.prefix_length > 0 && a->address.prefix_length < 8 * a->address.len;
}

static const struct adapter *find_adapter_of_address(const struct adapter_survey *s,
                                                     const struct adapter_address *a)
{
    for (size_t i = 0; i < s->adapter_count; i++)
        if (s->adapters[i].index == a->adapter)
            return &s->adapters[i];
    return NULL;
}

static void add_chosen_interface(struct interface_choice *choice, const struct interface_facts *f)
{
    if (!interface_facts_are_valid(f) ||
        interface_list_find(&(struct interface_list){choice->items, choice->count}, f) != NULL)
        return;
    if (choice->count < NODE_INTERFACES_MAX)
        choice->items[choice->count++] = *f;
    else
        choice->is_cut = true;
}

static struct interface_facts make_interface_facts(const struct adapter *adapter,
                                                   const struct ip_address *a)
{
    struct interface_facts f = {.address = *a, .has_link = adapter->has_link};

    memcpy(f.adapter, adapter->name, sizeof f.adapter);
    memcpy(f.hardware, adapter->hardware, sizeof f.hardware);
    return f;
}

/* Add the interface that has the cluster address `own`. The loopback adapter has all addresses of
 * its subnet, such as 127.0.0.2. */
static void add_cluster_address(const struct adapter_survey *s, const struct ip_address *own,
                                struct interface_choice *choice)
{
    for (size_t i = 0; i < s->address_count; i++) {
        const struct adapter_address *a = &s->addresses[i];
        const struct adapter *adapter =
            ip_contains(&a->address, own) ? find_adapter_of_address(s, a) : NULL;

        if (adapter == NULL || (!adapter->is_loopback && !ip_contains(own, &a->address)))
            continue;
        struct interface_facts f = make_interface_facts(adapter, own);
        f.address.prefix_length = a->address.prefix_length;
        f.carries_cluster = true;
        add_chosen_interface(choice, &f);
    }
}

static void add_addresses_of_family(const struct adapter_survey *s, uint8_t len,
                                    struct interface_choice *choice)
{
    for (size_t i = 0; i < s->address_count && !choice->is_cut; i++) {
        const struct adapter_address *a = &s->addresses[i];
        const struct adapter *adapter = a->address.len == len && address_defines_subnet(a)
                                            ? find_adapter_of_address(s, a)
                                            : NULL;

        if (adapter == NULL || adapter->is_loopback || is_container_or_vm_bridge(adapter))
            continue;
        struct interface_facts f = make_interface_facts(adapter, &a->address);
        add_chosen_interface(choice, &f);
    }
}

void adapters_choose_interfaces(const struct adapter_survey *survey, struct interface_choice *ret)
{
    memset(ret, 0, sizeof *ret);
    for (size_t i = 0; i < survey->own_count; i++)
        add_cluster_address(survey, &survey->own[i], ret);
    add_addresses_of_family(survey, 4, ret);
    add_addresses_of_family(survey, 16, ret);
}

void adapters_add_failed_interfaces(const struct adapter_survey *survey, const struct node *n,
                                    struct interface_choice *choice)
{
    const struct interface_list found = {choice->items, choice->count};

    for (unsigned k = 0; k < n->interface_count; k++) {
        struct interface_facts f = n->interfaces[k]->facts;

        if (f.is_unnumbered || interface_list_find(&found, &f) != NULL)
            continue;
        f.has_link = false;
        for (size_t i = 0; i < survey->adapter_count; i++)
            if (!survey->adapters[i].has_link && strcmp(survey->adapters[i].name, f.adapter) == 0)
                add_chosen_interface(choice, &f);
    }
}

struct interface_facts *adapters_add_unnumbered_interface(const struct adapter_survey *survey,
                                                          const char *name,
                                                          const struct ip_address *subnet,
                                                          struct interface_choice *choice)
{
    unsigned count = choice->count;

    for (unsigned i = 0; i < count; i++)
        if (strcmp(choice->items[i].adapter, name) == 0)
            return NULL;
    for (size_t i = 0; i < survey->adapter_count; i++) {
        if (survey->adapters[i].is_loopback || strcmp(survey->adapters[i].name, name) != 0)
            continue;
        struct interface_facts f = make_interface_facts(&survey->adapters[i], subnet);

        f.is_unnumbered = true;
        add_chosen_interface(choice, &f);
    }
    return choice->count > count ? &choice->items[count] : NULL;
}

bool interface_choice_matches_state(const struct interface_choice *choice, const struct node *n)
{
    const struct interface_list list = {choice->items, choice->count};

    for (unsigned k = 0; k < n->interface_count; k++) {
        const struct interface_facts *f = interface_list_find(&list, &n->interfaces[k]->facts);

        if (f == NULL || !interface_facts_equal(f, &n->interfaces[k]->facts))
            return false;
    }
    return choice->count == n->interface_count;
}
