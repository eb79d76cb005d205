#include "net/local_addresses.h"

#include <ifaddrs.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>

void local_default_route_device(FILE *table, char ret[IF_NAMESIZE])
{
    unsigned best = UINT_MAX;
    char line[256];

    ret[0] = '\0';
    while (fgets(line, sizeof line, table) != NULL) {
        char device[IF_NAMESIZE];
        unsigned to, flags, metric, mask;

        /* Columns of /proc/net/route: device, target, gateway, flags, ref, use, metric, mask. */
        if (sscanf(line, "%15s %x %*x %x %*u %*u %u %x", device, &to, &flags, &metric, &mask) ==
                5 &&
            to == 0 && mask == 0 && metric < best) {
            best = metric;
            memcpy(ret, device, sizeof device);
        }
    }
}

static bool is_link_local(const struct sockaddr *a)
{
    const struct sockaddr_in *four = (const void *)a;
    const struct sockaddr_in6 *six = (const void *)a;

    return a->sa_family == AF_INET ? ntohl(four->sin_addr.s_addr) >> 16 == 0xA9FE /* 169.254 */
                                   : IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr);
}

static bool read_usable_address(const struct ifaddrs *i, int family, struct reachable *ret)
{
    const unsigned required = IFF_UP | IFF_RUNNING;
    socklen_t len = family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);

    *ret = (struct reachable){.device = ""};
    if (i->ifa_addr == NULL || i->ifa_addr->sa_family != family ||
        (i->ifa_flags & (required | IFF_LOOPBACK)) != required || is_link_local(i->ifa_addr))
        return false;
    snprintf(ret->device, sizeof ret->device, "%s", i->ifa_name);
    return getnameinfo(i->ifa_addr, len, ret->address.host, sizeof ret->address.host, NULL, 0,
                       NI_NUMERICHOST) == 0 &&
           !address_is_loopback(&ret->address);
}

/* Add the addresses of the default route's device if `best` is set, else those of other devices. */
static unsigned add_addresses(const struct ifaddrs *all, int family, const char *default_device,
                              bool best, struct reachable *ret, unsigned max)
{
    unsigned count = 0;

    for (const struct ifaddrs *i = all; i != NULL && count < max; i = i->ifa_next) {
        if (!read_usable_address(i, family, &ret[count]))
            continue;
        ret[count].has_default_route = strcmp(ret[count].device, default_device) == 0;
        count += ret[count].has_default_route == best;
    }
    return count;
}

unsigned local_addresses_list(struct reachable *ret, unsigned max)
{
    static const int families[] = {AF_INET, AF_INET6};
    FILE *table = fopen("/proc/net/route", "re");
    char device[IF_NAMESIZE] = "";
    struct ifaddrs *all;
    unsigned count = 0;

    if (table != NULL) {
        local_default_route_device(table, device);
        fclose(table);
    }
    if (getifaddrs(&all) != 0)
        return 0;
    for (unsigned i = 0; i < 2 && count == 0; i++) {
        count = add_addresses(all, families[i], device, true, ret, max);
        count += add_addresses(all, families[i], device, false, ret + count, max - count);
    }
    freeifaddrs(all);
    return count;
}
