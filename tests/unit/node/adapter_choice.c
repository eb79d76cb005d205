/* Which addresses of a machine are interfaces of the cluster. */
#include <criterion/criterion.h>

#include "base/bytes.h"
#include "node/network/adapter_choice.h"
#include "tests/lib/draft_network.h"

static const struct adapter adapters[] = {
    {.index = 1, .name = "lo", .has_link = true, .is_loopback = true},
    {.index = 2, .name = "eth0", .hardware = "02:00", .has_link = true},
    {.index = 3, .name = "eth1"},
    {.index = 4, .name = "docker0", .has_link = true},
    {.index = 5, .name = "br-lan", .has_link = true},
    {.index = 6, .name = "br-0123456789ab", .has_link = true},
};

static struct adapter_address on(uint32_t adapter, const char *address)
{
    char text[80];

    snprintf(text, sizeof text, "x=%s", address);
    return (struct adapter_address){adapter, draft_interface(text).address,
                                    strstr(address, "brief") != NULL,
                                    strstr(address, "secondary") != NULL};
}

static void check_choice(const struct interface_choice *choice, const char *expected)
{
    struct bytes text = BYTES_INIT;

    for (const struct interface_facts *f = choice->items; f < choice->items + choice->count; f++)
        bytes_printf(&text, "%s=%s/%u%s%s ", f->adapter, ip_format(&f->address).text,
                     f->address.prefix_length, f->carries_cluster ? ",cluster" : "",
                     f->has_link ? "" : ",down");
    bytes_append(&text, "", 1);
    cr_assert_str_eq((const char *)text.data, expected, "%s", (const char *)text.data);
    bytes_release(&text);
}

static void check_with_own(const char *own_text, const char *expected)
{
    const struct adapter_address addresses[] = {on(1, "127.0.0.1/8"),
                                                on(2, "fd00::1/64"),
                                                on(2, "fe80::1/64"),
                                                on(2, "10.0.0.1/24"),
                                                on(2, "10.0.0.2/24 secondary"),
                                                on(2, "192.0.2.80/24 brief"),
                                                on(2, "10.9.9.9/32"),
                                                on(2, "169.254.1.1/16"),
                                                on(3, "10.1.0.1/24"),
                                                on(4, "172.17.0.1/16"),
                                                on(5, "10.5.0.1/24"),
                                                on(6, "172.18.0.1/16"),
                                                on(7, "10.7.0.1/24")};
    struct interface_choice choice;
    struct ip_address own;

    cr_assert(ip_parse(own_text, &own));
    adapters_choose_interfaces(&(struct adapter_survey){adapters, 6, addresses, 13, &own, 1},
                               &choice);
    check_choice(&choice, expected);
}

#define OTHERS "eth1=10.1.0.1/24,down br-lan=10.5.0.1/24 eth0=fd00::1/64 "

Test(adapter_choice, plumbing_is_left_out_unless_it_carries_the_cluster)
{
    check_with_own("10.0.0.1", "eth0=10.0.0.1/24,cluster " OTHERS);
    check_with_own("10.0.0.2", "eth0=10.0.0.2/24,cluster " OTHERS);
    check_with_own("10.0.0.77", "eth0=10.0.0.1/24 " OTHERS);
    check_with_own("127.0.0.3", "lo=127.0.0.3/8,cluster eth0=10.0.0.1/24 " OTHERS);
    check_with_own("172.17.0.1", "docker0=172.17.0.1/16,cluster eth0=10.0.0.1/24 " OTHERS);
    check_with_own("10.9.9.9", "eth0=10.9.9.9/32,cluster eth0=10.0.0.1/24 " OTHERS);
}

Test(adapter_choice, too_many_are_cut_but_not_the_one_of_the_cluster)
{
    struct adapter_address addresses[NODE_INTERFACES_MAX + 1];
    struct interface_choice choice;
    struct ip_address own;

    for (unsigned i = 0; i <= NODE_INTERFACES_MAX; i++) {
        addresses[i] = on(2, "10.0.0.1/24");
        addresses[i].address.bytes[1] = (uint8_t)i;
    }
    ip_parse("10.32.0.1", &own);
    adapters_choose_interfaces(&(struct adapter_survey){adapters, 6, addresses, 33, &own, 1},
                               &choice);
    cr_assert(choice.is_cut && choice.count == 32 && choice.items[0].carries_cluster);
    adapters_choose_interfaces(&(struct adapter_survey){adapters, 6, addresses, 32, &own, 1},
                               &choice);
    cr_assert(!choice.is_cut && choice.count == 32);
}

Test(adapter_choice, address_that_went_with_the_link_is_kept_as_failed)
{
    struct net_interface gone = {.facts = draft_interface("eth0=10.0.0.1/24")};
    struct net_interface unplugged = {.facts = draft_interface("eth1=10.1.0.1/24")};
    const struct node n = {.interfaces = (struct net_interface *[]){&gone, &unplugged},
                           .interface_count = 2};
    struct interface_choice choice = {0};

    adapters_add_failed_interfaces(
        &(struct adapter_survey){.adapters = adapters, .adapter_count = 6}, &n, &choice);
    check_choice(&choice, "eth1=10.1.0.1/24,down ");
    cr_assert(!interface_choice_matches_state(&choice, &n));
}
