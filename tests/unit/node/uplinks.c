#include "node/network/uplinks.h"

#include <criterion/criterion.h>
#include <stdio.h>

enum { BR0 = 1, TAP, ETH0, ETH1, BOND, VLAN, VETH, COUNT };

static struct adapter devices[COUNT];

static void add(uint32_t index, const char *name, const char *kind, uint32_t master, uint32_t lower)
{
    devices[index] = (struct adapter){
        .index = index, .has_link = true, .is_up = true, .master = master, .lower = lower};
    snprintf(devices[index].name, sizeof devices[index].name, "%s", name);
    snprintf(devices[index].kind, sizeof devices[index].kind, "%s", kind);
}

static void add_bridge_with_guest(void)
{
    add(BR0, "br0", "bridge", 0, 0);
    add(TAP, "vnet0", "tun", BR0, 0);
}

static void expect(const char *name, const char *before, const char *value)
{
    struct adapter listed[COUNT];
    struct adapter_survey survey = {.adapters = listed};

    for (size_t i = 0; i < COUNT; i++)
        if (devices[i].index != 0)
            listed[survey.adapter_count++] = devices[i];
    const struct uplink_state state = uplink_state_of(&survey, name, before);

    cr_expect_str_eq(state.value, value);
}

TestSuite(uplinks, .init = add_bridge_with_guest);

Test(uplinks, a_bridge_without_uplinks_is_down_only_if_it_had_one)
{
    add(VETH, "veth3fa91c2", "veth", BR0, 0);
    expect("br0", NULL, "isolated");
    expect("br0", "isolated", "isolated");
    expect("br0", "up", "down: it has no uplink any more");
    expect("br1", "up", "missing");
}

Test(uplinks, one_uplink_is_enough_and_virtual_ports_hide_no_fault)
{
    add(ETH0, "eth0", "", BR0, 0);
    add(ETH1, "eth1", "", BR0, 0);
    add(VETH, "to-router", "veth", BR0, 0);
    devices[ETH0].has_link = false;
    expect("br0", NULL, "up");
    expect("eth0", NULL, "down: it has no carrier");
    devices[ETH1].has_link = false;
    expect("br0", NULL, "down: its uplink eth0 has no carrier");
}

Test(uplinks, a_vlan_on_a_bond_needs_a_port_with_a_carrier)
{
    add(VLAN, "bond0.7", "vlan", BR0, BOND);
    add(BOND, "bond0", "bond", 0, 0);
    add(ETH0, "eth0", "", BOND, 0);
    add(ETH1, "eth1", "", BOND, 0);
    devices[ETH0].has_link = devices[ETH0].is_up = false;
    expect("br0", NULL, "up");
    devices[ETH1].has_link = false;
    expect("br0", NULL, "down: its uplink eth0 is set down");
}
