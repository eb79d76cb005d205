/* What the standing checks of all nodes say together, and when fence devices are asked. */
#include "node/checks/evidence.h"

#include <criterion/criterion.h>

#include "net/message.h"
#include "node/quorum/fencing/device_health.h"
#include "tests/unit/node/attention_stage.h"

enum { NOW_MS = 1000000, INTERVAL_MS = 300000 };

static struct care t;
static struct evidence all;

static struct node_evidence *of(uint32_t node)
{
    return &all.nodes[node - A];
}

static void setup(void)
{
    care_setup(&t);
    for (uint32_t id = A; id <= C; id++)
        *of(id) =
            (struct node_evidence){.node = id, .checked_ms = {NOW_MS, NOW_MS, NOW_MS, NOW_MS}};
    t.facts.evidence = &all;
}

static void teardown(void)
{
    for (uint32_t id = A; id <= C; id++)
        evidence_release(of(id));
    care_teardown(&t);
}

TestSuite(evidence, .init = setup, .fini = teardown);

static enum fencing_outlook fencing_of(uint32_t node)
{
    return evidence_on_fencing(&all, t.cluster, node, &(struct fault_report){0});
}

Test(evidence, a_node_can_be_fenced_while_any_other_can_do_it)
{
    evidence_add_fault(of(A), EVIDENCE_FENCING, C, false, "no route");
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_SOME_NODES);
    cr_expect_eq(fencing_of(B), FENCING_OUTLOOK_WORKS);
    care_node_lost(&t, B);
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_FAILS, "a lost node fences nobody");
}

Test(evidence, a_node_that_has_not_asked_the_devices_vouches_for_nothing)
{
    evidence_add_fault(of(B), EVIDENCE_FENCING, C, false, "");
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_WORKS);
    evidence_add_fault(of(A), EVIDENCE_FENCING, C, false, "wrong password");
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_FAILS);
}

Test(evidence, a_second_level_is_a_fallback)
{
    evidence_add_fault(of(A), EVIDENCE_FENCING, C, false, "wrong password");
    evidence_add_fault(of(B), EVIDENCE_FENCING, C, true, "wrong password");
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_FALLBACK);
}

Test(evidence, blocked_connections_matter_for_the_loss_of_a_third_node)
{
    evidence_add_fault(of(A), EVIDENCE_CONNECTIONS, B, false, "timed out");
    cr_expect_null(evidence_against_election(&all, t.cluster, A).fault);
    cr_expect_null(evidence_against_election(&all, t.cluster, B).fault);
    cr_expect_not_null(evidence_against_election(&all, t.cluster, C).fault);
    care_expect_keys(&t, "connections-blocked:2");
}

Test(evidence, a_missing_check_is_named_unless_its_node_is_down)
{
    enum evidence_topic topic;

    cr_expect_null(evidence_find_gap(&all, t.cluster, &topic));
    of(B)->checked_ms[EVIDENCE_FENCING] = 0;
    cr_expect_eq(evidence_find_gap(&all, t.cluster, &topic), care_node(&t, B));
    cr_expect_eq(topic, EVIDENCE_FENCING);
    care_node_lost(&t, B);
    cr_expect_null(evidence_find_gap(&all, t.cluster, &topic));
}

Test(evidence, ages_and_faults_reach_a_node_with_another_clock)
{
    struct arena a = {0};
    struct message m;

    of(A)->checked_ms[EVIDENCE_MACHINE] = 0;
    evidence_add_fault(of(A), EVIDENCE_FENCING, C, true, "no route");
    evidence_write(of(A), NOW_MS + 2000, message_begin_map(&m));
    evidence_read(of(B), A, message_to_value(&m, &a), 50000);
    arena_release(&a);
    cr_expect_eq(of(B)->checked_ms[EVIDENCE_CONNECTIONS], 48000);
    cr_expect_eq(of(B)->checked_ms[EVIDENCE_MACHINE], 0);
    cr_assert_eq(of(B)->fault_count, 1);
    cr_expect(of(B)->faults[0].has_fallback);
    cr_expect_str_eq(of(B)->faults[0].text, "no route");
}

Test(evidence, a_failing_device_is_asked_again_once_and_then_gently)
{
    static struct devices_health devices = {.interval_ms = INTERVAL_MS};
    struct device_health *h = device_health_of(&devices, t.cluster, care_node(&t, B), NOW_MS);
    struct device_test failed = {.settings = h->last.settings, .fault = "wrong password"};

    cr_expect_not(device_test_is_due(&devices, h, NOW_MS));
    device_health_record(&devices, h, &failed, true, NOW_MS);
    cr_expect_str_empty(h->last.fault, "the device may have been busy");
    cr_expect(device_test_is_due(&devices, h, NOW_MS + 20000));
    device_health_record(&devices, h, &failed, true, NOW_MS);
    cr_expect_str_eq(h->last.fault, "wrong password");
    cr_expect_not(device_test_is_due(&devices, h, NOW_MS + INTERVAL_MS - 1));
    cr_expect(device_test_holds(&devices, h, NOW_MS + INTERVAL_MS));
    cr_expect_not(device_test_holds(&devices, h, NOW_MS + 4 * INTERVAL_MS));
}
