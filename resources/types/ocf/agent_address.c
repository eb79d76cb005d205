#include "resources/types/ocf/agent_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>

#include "resources/guardian/cleanup/address.h"

static const uint8_t *ip_bytes(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET)
        return (const uint8_t *)&((const struct sockaddr_in *)(const void *)address)->sin_addr;
    return (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
}

/* Get the index of an interface. An IPv4 address may name it with a label, as in "eth0:web". */
static uint32_t interface_index(const char *label, struct arena *a)
{
    return if_nametoindex(arena_strndup(a, label, strcspn(label, ":")));
}

bool agent_address_find(const struct instance *in, struct hold *ret)
{
    const char *ip = get_agent_parameter(in, "ip"), *nic = get_agent_parameter(in, "nic");
    struct arena *a = &in->d->call;
    struct ifaddrs *all, *one;

    memset(ret, 0, sizeof *ret);
    ret->kind = HOLD_ADDRESS;
    ret->address.family = strchr(ip, ':') != NULL ? AF_INET6 : AF_INET;
    if (get_agent_parameter(in, "network_namespace")[0] != '\0' ||
        inet_pton(ret->address.family, ip, ret->address.bytes) != 1 || getifaddrs(&all) != 0)
        return false;
    for (one = all; one != NULL && ret->address.interface == 0; one = one->ifa_next) {
        if (one->ifa_addr == NULL || one->ifa_addr->sa_family != ret->address.family ||
            memcmp(ip_bytes(one->ifa_addr), ret->address.bytes, hold_address_len(ret)) != 0)
            continue;
        if (nic[0] != '\0' ? interface_index(one->ifa_name, a) != interface_index(nic, a)
                           : (one->ifa_flags & IFF_LOOPBACK) != 0)
            continue;
        ret->address.interface = interface_index(one->ifa_name, a);
        for (size_t i = 0; i < hold_address_len(ret); i++)
            ret->address.prefix_len += (uint8_t)__builtin_popcount(ip_bytes(one->ifa_netmask)[i]);
    }
    freeifaddrs(all);
    return ret->address.interface != 0;
}

static bool subnet_contains(const struct ifaddrs *own, const char *ip)
{
    int family = strchr(ip, ':') != NULL ? AF_INET6 : AF_INET;
    uint8_t bytes[sizeof(struct in6_addr)];

    if (own->ifa_addr == NULL || own->ifa_addr->sa_family != family ||
        inet_pton(family, ip, bytes) != 1)
        return false;
    for (size_t i = 0; i < (family == AF_INET ? sizeof(struct in_addr) : sizeof bytes); i++)
        if (((bytes[i] ^ ip_bytes(own->ifa_addr)[i]) & ip_bytes(own->ifa_netmask)[i]) != 0)
            return false;
    return true;
}

const char *agent_address_find_dead_link(const char *ip, const char *nic, struct arena *a)
{
    const char *dead = NULL;
    bool has_live = false;
    struct ifaddrs *all;

    if (getifaddrs(&all) != 0)
        return NULL;
    nic = arena_strndup(a, nic, strcspn(nic, ":"));
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        if (nic[0] != '\0' ? strcmp(one->ifa_name, nic) != 0 : !subnet_contains(one, ip))
            continue;
        if ((one->ifa_flags & IFF_RUNNING) != 0)
            has_live = true;
        else if ((one->ifa_flags & IFF_UP) != 0) /* The agent itself would bring it up. */
            dead = arena_strdup(a, one->ifa_name);
    }
    freeifaddrs(all);
    return has_live ? NULL : dead;
}
