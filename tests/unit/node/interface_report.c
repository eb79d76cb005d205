/* How often a node reports its interfaces, in a network namespace of its own. */
#include "node/network/interface_report.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/clock.h"
#include "tests/unit/node/world.h"

enum { BURST = 10, PACE_MS = 30000 };

static struct world w;
static struct interface_report *report;

TestSuite(interface_report, .timeout = 60);

static const struct node *self(void)
{
    return cluster_node(replica_cluster(w.replica), 1);
}

static void step(void)
{
    interface_report_on_state_change(report, w.incarnation);
    world_step(&w);
}

static void on_changed(uint32_t code, const struct reply *reply, void *data)
{
    cr_assert(code == 0 && reply->code == 0);
    *(bool *)data = true;
}

/* Give the state other facts than the node has, so that it owes a report. */
static void falsify(const struct interface_facts *facts)
{
    const struct command cmd = {
        .kind = COMMAND_NODE_INTERFACES,
        .node_interfaces = {.node = 1, .incarnation = w.incarnation, .list = {facts, 1}}};
    bool is_done = false;

    world_change(&w, &cmd, PACE_MS, on_changed, &is_done);
    RUN_UNTIL(&w, is_done);
}

static bool state_has(const struct interface_facts *facts)
{
    return interface_facts_equal(&self()->interfaces[0]->facts, facts);
}

Test(interface_report, the_end_of_an_isolation_is_not_paced)
{
    if (unshare(CLONE_NEWNET) != 0)
        cr_skip_test("a network namespace needs root");
    cr_assert_eq(system("ip link set lo up"), 0);
    world_setup(&w);
    world_pulse(&w);
    world_start(&w);
    pulse_join(w.pulse, 0);
    RUN_UNTIL(&w, w.joined == 1);
    uint64_t earned_ms = clock_boot_ms() + PACE_MS; /* No report is earned back before this. */
    report = interface_report_open(&w.loop, w.replica, w.relay, 1, "127.0.0.1:1");
    while (self()->interface_count == 0)
        step();
    const struct interface_facts real = self()->interfaces[0]->facts;
    struct interface_facts unplugged = real, isolated = real;

    unplugged.has_link = false;
    isolated.is_isolated = true;
    isolated.unreached = 2;
    for (unsigned reports = 1; reports < BURST; reports++)
        for (falsify(&unplugged); !state_has(&real);)
            step();
    falsify(&unplugged);
    for (unsigned until = w.leases + 3; w.leases < until;)
        step();
    cr_assert(state_has(&unplugged), "the reports are not used up");
    for (falsify(&isolated); !state_has(&real);)
        step();
    cr_assert_lt(clock_boot_ms(), earned_ms);
    interface_report_close(report);
    world_teardown(&w);
    interface_report_free(report);
}
