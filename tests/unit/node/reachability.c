/* Which interface takes the blame for a dead path, and what then needs attention. */
#include "node/peers/paths/reachability.h"

#include <criterion/criterion.h>

#include "tests/unit/node/attention_stage.h"

static struct care t;
static struct reach_findings findings; /* Of node a. */
static enum path_verdict verdicts[C + 1];
static uint64_t now_ms;

static struct interface_facts second_of(uint8_t id)
{
    return (struct interface_facts){
        .adapter = "eth1", .address = {4, 24, {10, 1, 0, id}}, .has_link = true};
}

static void report(uint32_t id, struct interface_facts facts)
{
    care_apply(&t,
               &(struct command){.kind = COMMAND_NODE_INTERFACES,
                                 .node_interfaces = {.node = id,
                                                     .incarnation = care_node(&t, id)->incarnation,
                                                     .list = {&facts, 1}}});
}

static void setup(void)
{
    char name[] = "ClusterNetworks", subnet[] = "10.1.0.0/24\0";
    struct property chosen = {
        .name = name, .type = PROPERTY_MULTI_SZ, .text = subnet, .text_len = sizeof subnet - 1};

    care_setup(&t);
    care_apply(&t,
               &(struct command){.kind = COMMAND_CLUSTER_SET, .settings.properties = {&chosen, 1}});
    for (uint8_t id = A; id <= (uint8_t)C; id++)
        report(id, second_of(id));
}

static void teardown(void)
{
    care_teardown(&t);
}

TestSuite(reach, .init = setup, .fini = teardown);

static enum path_verdict verdict_of(const struct net_interface *to, const void *data)
{
    (void)data;
    return verdicts[to->node];
}

/* Let node a have these verdicts for so long, and report its findings. */
static void lasts(enum path_verdict b, enum path_verdict c, uint64_t ms)
{
    verdicts[B] = b;
    verdicts[C] = c;
    for (uint64_t end_ms = now_ms + ms; now_ms <= end_ms; now_ms += 1000) {
        struct interface_facts facts = second_of(A);

        reachability_update(&findings, t.cluster, care_node(&t, A), now_ms, verdict_of, NULL);
        reachability_fill_interface_report(&findings, care_node(&t, A), true, &facts);
        report(A, facts);
    }
}

static const char lost[] = "network-lost:10.1.0.0/24";
static const char unreachable[] = "group-unreachable:node-1";

Test(reach, only_a_lasting_change_counts)
{
    for (int i = 0; i < 3; i++) {
        lasts(PATH_FAILS, PATH_FAILS, REACH_HOLD_MS - 1);
        care_expect_keys(&t, "");
        lasts(PATH_WORKS, PATH_WORKS, REACH_HOLD_MS);
    }
    lasts(PATH_FAILS, PATH_FAILS, REACH_HOLD_MS);
    lasts(PATH_UNKNOWN, PATH_UNKNOWN, 60000);
    care_expect(&t, lost, "for a: eth1 of a reaches no other node");
    lasts(PATH_WORKS, PATH_FAILS, REACH_PARTIAL_HOLD_MS);
    lasts(PATH_WORKS, PATH_WORKS, REACH_HOLD_MS - 1);
    care_expect(&t, lost, "for a: eth1 of a does not reach c");
    lasts(PATH_WORKS, PATH_WORKS, REACH_HOLD_MS);
    care_expect_keys(&t, "");
}

Test(reach, a_silent_port_counts_after_three_short_probe_intervals)
{
    char name[] = "LinkProbeInterval";
    struct property interval = {.name = name, .type = PROPERTY_DWORD, .dword = 20};

    care_apply(
        &t, &(struct command){.kind = COMMAND_CLUSTER_SET, .settings.properties = {&interval, 1}});
    findings.silent = 1;
    lasts(PATH_FAILS, PATH_FAILS, 0);
    now_ms = 59;
    lasts(PATH_FAILS, PATH_FAILS, 0);
    care_expect_keys(&t, "");
    now_ms = 60;
    lasts(PATH_FAILS, PATH_FAILS, 0);
    care_expect(&t, lost, "for a: eth1 of a reaches no other node");
}

Test(reach, the_end_of_an_isolation_counts_at_once)
{
    lasts(PATH_FAILS, PATH_FAILS, REACH_HOLD_MS);
    care_expect(&t, lost, "for a: eth1 of a reaches no other node");
    lasts(PATH_WORKS, PATH_FAILS, 0);
    care_expect_keys(&t, "");
}

Test(reach, the_node_with_the_fault_takes_the_blame)
{
    struct interface_facts facts = second_of(C);

    lasts(PATH_WORKS, PATH_FAILS, REACH_PARTIAL_HOLD_MS - 1);
    care_expect_keys(&t, "");
    lasts(PATH_WORKS, PATH_FAILS, 0);
    care_expect(&t, lost, "for a: eth1 of a does not reach c");
    facts.unreached = A;
    facts.is_isolated = true;
    report(C, facts);
    lasts(PATH_WORKS, PATH_FAILS, 60000);
    care_expect(&t, lost, "for c: eth1 of c reaches no other node");
    facts = second_of(C);
    facts.has_link = false;
    report(C, facts);
    lasts(PATH_WORKS, PATH_FAILS, 60000);
    care_expect(&t, lost, "for c: eth1 of c has no link");
}

Test(reach, another_prefix_length_is_another_network)
{
    struct interface_facts facts = second_of(B);

    facts.address.prefix_length = 16;
    report(B, facts);
    care_expect(&t, "network-missing:10.1.0.0/24", "b has no address in it");
}

Test(reach, a_group_that_no_client_can_reach_needs_attention)
{
    char name[] = "Address", text[] = "10.1.0.80";
    struct property address = {
        .name = name, .type = PROPERTY_SZ, .text = text, .text_len = sizeof text - 1};
    struct interface_facts facts = second_of(A);

    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "web"});
    care_apply(
        &t, &(struct command){
                .kind = COMMAND_RESOURCE_CREATE,
                .name = "ip",
                .settings = {.group = "web", .type = ADDRESS_TYPE, .properties = {&address, 1}}});
    care_apply(
        &t, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = "web", .operate.target = "a"});
    care_report(&t, "ip", REPORT_ONLINE, NULL);
    care_expect_keys(&t, "");
    facts.unreached = B;
    facts.is_isolated = true;
    report(A, facts);
    cr_expect_str_eq(care_expect(&t, unreachable, "cannot reach group web")->does,
                     "moves group web to another node in 0.9 s");
    for (uint8_t id = A; id <= (uint8_t)C; id++) { /* The whole switch is away. */
        facts.address = second_of(id).address;
        facts.hearing = HEARING_NOTHING;
        report(id, facts);
    }
    cr_expect_null(care_expect(&t, unreachable, "receives nothing")->does);
    facts.address = second_of(A).address;
    facts.hearing = HEARING_NEIGHBOUR;
    report(A, facts);
    care_expect_keys(&t, lost);
    facts = second_of(A);
    facts.has_link = false;
    report(A, facts);
    care_expect(&t, unreachable, "eth1 of a has no link");
}

Test(reach, a_standby_that_clients_cannot_reach_needs_attention)
{
    char name[] = "Address", text[] = "10.2.0.80";
    struct property address = {
        .name = name, .type = PROPERTY_SZ, .text = text, .text_len = sizeof text - 1};
    const char key[] = "network-lost:10.2.0.0/24";
    struct interface_facts facts;

    for (uint8_t id = A; id <= (uint8_t)C; id++) {
        facts = second_of(id);
        facts.address.bytes[1] = 2;
        facts.has_link = id != C;
        report(id, facts);
    }
    cr_assert_null(care_find(&t, key), "nothing needs that network yet");
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "web"});
    care_apply(
        &t, &(struct command){
                .kind = COMMAND_RESOURCE_CREATE,
                .name = "ip",
                .settings = {.group = "web", .type = ADDRESS_TYPE, .properties = {&address, 1}}});
    care_apply(
        &t, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = "web", .operate.target = "a"});
    care_expect(&t, key, "for c: eth1 of c has no link");
    facts.has_link = facts.is_isolated = true;
    facts.unreached = A;
    report(C, facts);
    care_expect(&t, key, "for c: eth1 of c reaches no other node");
    facts.hearing = HEARING_GATEWAY;
    report(C, facts);
    cr_assert_null(care_find(&t, key), "the switch only keeps its ports apart");
}

static bool is_isolated(void)
{
    return care_node(&t, A)->interfaces[0]->facts.is_isolated;
}

Test(reach, outages_of_a_flapping_port_add_up)
{
    lasts(PATH_FAILS, PATH_FAILS, 5000);
    cr_assert(is_isolated());
    lasts(PATH_WORKS, PATH_WORKS, 1000);
    cr_assert_not(is_isolated(), "the first recovery counts at once");
    lasts(PATH_FAILS, PATH_FAILS, 0);
    cr_assert(is_isolated(), "the second outage counts at once");
    lasts(PATH_WORKS, PATH_WORKS, 1000);
    cr_assert(is_isolated(), "its end has to last");
    lasts(PATH_WORKS, PATH_WORKS, REACH_HOLD_MS);
    cr_assert_not(is_isolated());
}
