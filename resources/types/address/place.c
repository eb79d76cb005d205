#include "resources/types/address/place.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/schema/given_address.h"

#define misconfigured(...) \
    driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, __VA_ARGS__)

/* ---------------------------------------------------------------- properties */

/* The prefix length stays 0 if neither Address nor SubnetMask gives one. */
static enum driver_outcome read_address(struct driver *d, struct hold *hold)
{
    struct given_address given;
    const char *fault = given_parse_address(d->type, d->properties, &d->call, &given);

    if (fault != NULL)
        return misconfigured("%s", fault);
    hold->address.family = given.family;
    hold->address.prefix_len = given.prefix_len;
    memcpy(hold->address.bytes, given.bytes, sizeof given.bytes);
    return DRIVER_DONE;
}

/* ------------------------------------------------- the machine's addresses */

bool address_is_link_local(const struct hold *hold)
{
    const uint8_t *bytes = hold->address.bytes;

    if (hold->address.family == AF_INET)
        return bytes[0] == 169 && bytes[1] == 254;
    return bytes[0] == 0xfe && (bytes[1] & 0xc0) == 0x80;
}

static bool is_resource_ip(const struct assigned *one, const struct hold *hold)
{
    bool on_other_link = hold->address.interface != 0 && one->interface != hold->address.interface;

    return memcmp(one->bytes, hold->address.bytes, sizeof one->bytes) == 0 &&
           !(on_other_link && address_is_link_local(hold));
}

/* Return whether `one` is the resource's IP on lo or a dummy interface, where a backend of direct
 * routing keeps it. The resource is on an Ethernet then, and leaves that copy alone. */
static bool is_backend_ip(const struct assigned *one, const struct hold *hold)
{
    struct interface there, own;

    return is_resource_ip(one, hold) && one->lasting &&
           one->prefix_len == (hold->address.family == AF_INET ? 32 : 128) &&
           hold->address.interface != 0 && interface_get(one->interface, &there) == 0 &&
           !there.has_neighbours && interface_get(hold->address.interface, &own) == 0 &&
           own.has_neighbours;
}

/* Return whether `one` is another, permanent address whose subnet contains the resource's address,
 * on the resource's interface if that is known. */
static bool subnet_has_ip(const struct assigned *one, const struct hold *hold)
{
    return one->lasting && !is_resource_ip(one, hold) &&
           assigned_subnet_contains(one, hold->address.bytes) &&
           (hold->address.interface == 0 || one->interface == hold->address.interface);
}

const struct assigned *find_resource_ip(const struct assigned_list *list, const struct hold *hold)
{
    for (size_t i = 0; i < list->count; i++)
        if (is_resource_ip(&list->all[i], hold) &&
            list->all[i].interface == hold->address.interface &&
            list->all[i].prefix_len == hold->address.prefix_len)
            return &list->all[i];
    return NULL;
}

bool address_is_on_any_interface(const struct assigned_list *list, const struct hold *hold)
{
    for (size_t i = 0; i < list->count; i++)
        if (is_resource_ip(&list->all[i], hold) && !is_backend_ip(&list->all[i], hold))
            return true;
    return false;
}

static bool node_has_subnet_route(const struct assigned_list *list, const struct hold *hold)
{
    for (size_t i = 0; i < list->count; i++)
        if (subnet_has_ip(&list->all[i], hold) &&
            list->all[i].prefix_len <= hold->address.prefix_len)
            return true;
    return false;
}

static bool node_has_same_subnet(const struct assigned_list *list, const struct hold *hold)
{
    for (size_t i = 0; i < list->count; i++)
        if (subnet_has_ip(&list->all[i], hold) &&
            list->all[i].prefix_len == hold->address.prefix_len)
            return true;
    return false;
}

bool address_needs_subnet_route(const struct assigned_list *list, const struct hold *hold)
{
    return !node_has_subnet_route(list, hold) ||
           (hold->address.family == AF_INET && node_has_same_subnet(list, hold));
}

bool address_must_be_readded(const struct assigned_list *list, const struct hold *hold)
{
    const struct assigned *found = find_resource_ip(list, hold);

    if (hold->address.family != AF_INET || hold->address.prefix_len == 32 || found == NULL ||
        found->secondary)
        return false;
    for (size_t i = 0; i < list->count; i++)
        if (subnet_has_ip(&list->all[i], hold) && list->all[i].secondary &&
            list->all[i].prefix_len == found->prefix_len)
            return true;
    return found->with_route != address_needs_subnet_route(list, hold);
}

bool link_local_interface_is_ambiguous(const struct assigned_list *list, const struct hold *hold)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->all[i].interface != hold->address.interface &&
            assigned_subnet_contains(&list->all[i], hold->address.bytes))
            return address_is_link_local(hold);
    return false;
}

/* Return whether `found`, the address of `hold`, is the node's own address in its subnet: it is
 * permanent, and its interface has no older address in that subnet. */
static bool is_node_address(const struct assigned_list *list, const struct assigned *found,
                            const struct hold *hold)
{
    if (!found->lasting || found->secondary)
        return false;
    for (size_t i = 0; i < list->count; i++) {
        const struct assigned *one = &list->all[i];

        if (subnet_has_ip(one, hold) && one->interface == found->interface && !one->secondary &&
            one->made_cs < found->made_cs)
            return false;
    }
    return true;
}

/* Find the machine's narrowest subnet that contains the resource's address; NULL if none does. */
static const struct assigned *find_subnet(const struct assigned_list *list, const struct hold *hold)
{
    const struct assigned *best = NULL;

    for (size_t i = 0; i < list->count; i++)
        if (subnet_has_ip(&list->all[i], hold) &&
            (best == NULL || list->all[i].prefix_len > best->prefix_len))
            best = &list->all[i];
    return best;
}

static const char *released_marker_path(struct driver *d, const struct hold *hold)
{
    char text[INET6_ADDRSTRLEN] = "";

    inet_ntop(hold->address.family, hold->address.bytes, text, sizeof text);
    return arena_printf(&d->call, "%s/released-%s", d->dir, text);
}

int address_write_released_marker(struct driver *d, const struct hold *hold)
{
    int fd = open(released_marker_path(d, hold), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    return fd >= 0 && close(fd) == 0 ? 0 : errno;
}

/* By default, Linux uses an IPv4 address in the ARP packets of all interfaces. This node would then
 * draw the clients of the backend IP on `backend` while another node has the resource. */
static enum driver_outcome check_backend_ip_is_hidden(struct driver *d, const struct hold *hold,
                                                      const char *backend)
{
    char name[IF_NAMESIZE] = "all";

    if_indextoname(hold->address.interface, name);
    int ignore = interface_get_arp_setting(name, "arp_ignore");
    int announce = interface_get_arp_setting(name, "arp_announce");

    if (hold->address.family != AF_INET || (ignore != 0 && announce != 0 && announce != 1))
        return DRIVER_DONE;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_ADDRESS_IN_USE,
        "this machine has %s on %s, and would use it in ARP while another node "
        "owns it: set net.ipv4.conf.all.arp_ignore=1 and "
        "net.ipv4.conf.all.arp_announce=2 (sysctl), or remove it from %s",
        driver_text(d, "Address"), backend, backend);
}

/* Refuse an address that the machine has already and that cannot be taken over. */
static enum driver_outcome
check_existing_address(struct driver *d, const struct assigned_list *list, const struct hold *hold)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct assigned *one = &list->all[i];
        char name[IF_NAMESIZE] = "?";

        if (!is_resource_ip(one, hold))
            continue;
        if_indextoname(one->interface, name);
        if (is_backend_ip(one, hold)) {
            if (check_backend_ip_is_hidden(d, hold, name) != DRIVER_DONE)
                return DRIVER_NOT_HERE;
            continue;
        }
        if (is_node_address(list, one, hold) && access(released_marker_path(d, hold), F_OK) != 0)
            return driver_set_answer(
                DRIVER_NOT_HERE, ERROR_ADDRESS_IN_USE,
                "%s is this machine's own address on %s, and moving it would cut the "
                "machine off: choose an unused address",
                driver_text(d, "Address"), name);
        if (hold->address.interface != 0 && one != find_resource_ip(list, hold))
            return driver_set_answer(
                DRIVER_NOT_HERE, ERROR_ADDRESS_IN_USE,
                "this machine has %s already, but on %s with prefix length %u: "
                "remove it there (ip address del), or give Interface and SubnetMask",
                driver_text(d, "Address"), name, one->prefix_len);
    }
    return DRIVER_DONE;
}

enum driver_outcome choose_interface_for_address(struct driver *d, struct hold *ret)
{
    const char *name = driver_text(d, "Interface"), *text = driver_text(d, "Address");
    struct assigned_list list;
    enum driver_outcome outcome;

    memset(ret, 0, sizeof *ret);
    ret->kind = HOLD_ADDRESS;
    if ((outcome = read_address(d, ret)) != DRIVER_DONE)
        return outcome;
    if (name[0] != '\0' && (ret->address.interface = if_nametoindex(name)) == 0)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_CLUSTER_NETINTERFACE_NOT_FOUND,
            "this node has no interface %s: correct Interface, or leave it empty", name);
    int error = interfaces_list_addresses(ret->address.family, &d->call, &list);
    if (error != 0)
        return driver_fail(error_from_errno(error), "cannot list addresses: %s", strerror(error));
    if (d->question != NULL && !value_is_true(d->question, "released") &&
        !address_is_on_any_interface(&list, ret))
        unlink(released_marker_path(d, ret));
    const struct assigned *subnet = find_subnet(&list, ret);
    if (subnet != NULL)
        ret->address.interface = subnet->interface;
    if (subnet != NULL && ret->address.prefix_len == 0)
        ret->address.prefix_len = subnet->prefix_len;
    if ((outcome = check_existing_address(d, &list, ret)) != DRIVER_DONE)
        return outcome;
    if (ret->address.interface == 0 || ret->address.prefix_len == 0)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP,
            "%s is not in any subnet of %s: correct Address, or give both Interface "
            "and a prefix length",
            text, name[0] != '\0' ? name : "this node");
    const char *fault =
        ret->address.family != AF_INET
            ? NULL
            : given_check_host_bits(text, ret->address.bytes, ret->address.prefix_len, &d->call);
    return fault != NULL ? misconfigured("%s", fault) : DRIVER_DONE;
}
