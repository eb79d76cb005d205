/* What the standing checks of all nodes say together, and when fence devices are asked. */
#include "node/checks/evidence.h"

#include <criterion/criterion.h>

#include "node/quorum/fencing/device_health.h"
#include "tests/unit/node/attention_stage.h"
#include "tests/unit/node/told_results.h"

enum { NOW_MS = 1000000, INTERVAL_MS = 300000 };

static struct care t;
static struct check_record *all, *own[C + 1];

static void tell(uint32_t node, enum check_id check, uint32_t about, enum result_kind kind)
{
    add_result(own[node], 0,
               (struct check_result){.check = check, .resource = about, .kind = kind, .text = "x"});
    tell_results(own[node], node, all);
}

static void setup(void)
{
    care_setup(&t);
    t.facts.checks = all = check_record_new(0);
    for (uint32_t id = A; id <= C; id++) {
        own[id] = check_record_new(id);
        for (enum check_id check = 0; check <= CHECK_RESOURCES; check++)
            tell(id, check, 0, RESULT_PASSED);
    }
}

static void teardown(void)
{
    for (uint32_t id = A; id <= C; id++)
        check_record_free(own[id]);
    check_record_free(all);
    care_teardown(&t);
}

TestSuite(evidence, .init = setup, .fini = teardown);

static enum fencing_outlook fencing_of(uint32_t node)
{
    return evidence_on_fencing(all, t.cluster, node, &(const struct check_result *){});
}

Test(evidence, a_node_can_be_fenced_while_any_other_can_do_it)
{
    tell(A, CHECK_FENCING, C, RESULT_FAULT);
    tell(B, CHECK_FENCING, C, RESULT_PASSED);
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_SOME_NODES);
    cr_expect_eq(fencing_of(B), FENCING_OUTLOOK_WORKS);
    care_node_lost(&t, B);
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_FAILS, "a lost node fences nobody");
}

Test(evidence, a_node_that_has_not_asked_the_devices_vouches_for_nothing)
{
    tell(B, CHECK_FENCING, C, RESULT_PENDING);
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_WORKS);
    tell(A, CHECK_FENCING, C, RESULT_FAULT);
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_FAILS);
}

Test(evidence, a_second_level_is_a_fallback)
{
    tell(A, CHECK_FENCING, C, RESULT_FAULT);
    tell(B, CHECK_FENCING, C, RESULT_HAS_FALLBACK);
    cr_expect_eq(fencing_of(C), FENCING_OUTLOOK_FALLBACK);
}

Test(evidence, blocked_connections_matter_for_the_loss_of_a_third_node)
{
    tell(A, CHECK_CONNECTIONS, B, RESULT_FAULT);
    cr_expect_null(evidence_against_election(all, t.cluster, A));
    cr_expect_null(evidence_against_election(all, t.cluster, B));
    cr_expect_not_null(evidence_against_election(all, t.cluster, C));
    care_expect_keys(&t, "connections-blocked:2");
}

Test(evidence, a_missing_check_is_named_unless_its_node_is_down)
{
    enum check_id check;

    cr_expect_null(evidence_find_gap(all, t.cluster, &check));
    check_record_put(own[B], CHECK_FENCING, 0, nullptr, false);
    tell_results(own[B], B, all);
    cr_expect_eq(evidence_find_gap(all, t.cluster, &check), care_node(&t, B));
    cr_expect_eq(check, CHECK_FENCING);
    care_node_lost(&t, B);
    cr_expect_null(evidence_find_gap(all, t.cluster, &check));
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
