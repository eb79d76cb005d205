#include "net/local_addresses.h"

#include <criterion/criterion.h>

static const char *default_device(const char *rows)
{
    static char device[IF_NAMESIZE];
    char text[1000];

    snprintf(text, sizeof text,
             "Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\n%s", rows);
    FILE *table = fmemopen(text, strlen(text), "r");
    local_default_route_device(table, device);
    fclose(table);
    return device;
}

Test(local_addresses, the_best_default_route_counts)
{
    cr_assert_str_eq(default_device("eth0\t0001630A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"),
                     "");
    cr_assert_str_eq(
        default_device("wlan0\t00000000\t0101A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0\n"
                       "eth1\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n"
                       "tun0\t00000000\t0100000A\t0001\t0\t0\t0\t00000080\t0\t0\t0\n"),
        "eth1");
}

/* Which ones there are differs between machines: tests/machines has some that are known. */
Test(local_addresses, none_leads_back_to_this_machine)
{
    struct reachable all[8];
    unsigned count = local_addresses_list(all, 8);

    for (unsigned i = 0; i < count; i++) {
        cr_assert_not(address_is_loopback(&all[i].address), "%s", all[i].address.host);
        cr_assert_neq(all[i].device[0], '\0');
    }
}
