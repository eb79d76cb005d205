/* The gaps that a standby's results leave, and the reservations that they give the status. */
#include "node/status/warnings/reservations.h"

#include <criterion/criterion.h>

#include "node/checks/node_checks.h"
#include "tests/unit/node/attention_stage.h"
#include "tests/unit/node/told_results.h"

static struct care t;
static struct check_record *notes, *all;
static struct reservations found;
static struct resource service; /* Stands for the resource "web", with another type. */

static void setup(void)
{
    care_setup(&t);
    care_group(&t, "web", NULL, 0);
    service = *cluster_resource_by_name(t.cluster, "web");
    service.type = "Generic Application";
    notes = check_record_new(B);
    all = check_record_new(0);
}

static void teardown(void)
{
    reservations_release(&found);
    check_record_free(all);
    check_record_free(notes);
    care_teardown(&t);
}

TestSuite(reservations, .init = setup, .fini = teardown);

/* Get the first reservation that the notes of node b give another node; "": none. */
static const char *first_reservation(void)
{
    struct check_result gaps[] = {{.kind = RESULT_PASSED},
                                  gap_find(notes, care_node(&t, B), &service)};
    unsigned count = gaps[1].kind == RESULT_PASSED ? 1 : 2;

    check_record_put(notes, CHECK_RESOURCES, 0, &(struct check_results){gaps, count, count}, false);
    tell_results(notes, B, all);
    reservations_release(&found);
    reservations_derive(t.cluster, all, &found);
    return found.count > 0 ? found.items[0].text : "";
}

static void note_all(enum result_kind outcome)
{
    for (enum check_id topic = CHECK_PREREQUISITES; topic <= CHECK_PROBE; topic++)
        check_record_note(notes, topic, service.id, outcome, NULL);
}

Test(reservations, only_complete_checks_leave_none)
{
    check_record_note(notes, CHECK_PREREQUISITES, service.id, RESULT_PASSED, NULL);
    cr_expect_str_eq(first_reservation(), "b has yet to compare the files of resource web");
    check_record_note(notes, CHECK_FILES, service.id, RESULT_NOT_POSSIBLE, "no fanotify");
    cr_expect_str_eq(first_reservation(), "b could not compare the files of resource web");
    add_result(notes, service.id,
               (struct check_result){.check = CHECK_FIREWALL, .kind = RESULT_UNFIT});
    cr_expect_str_eq(first_reservation(), "b blocks a port of resource web");
    note_all(RESULT_PASSED);
    cr_expect_str_eq(first_reservation(), "");
}

Test(reservations, a_type_without_a_start_to_observe_needs_none)
{
    service.type = "IP Address";
    check_record_note(notes, CHECK_PREREQUISITES, service.id, RESULT_PASSED, NULL);
    cr_expect_str_eq(first_reservation(),
                     "b has yet to probe for a second instance of resource web");
    check_record_note(notes, CHECK_PROBE, service.id, RESULT_PASSED, NULL);
    cr_expect_str_eq(first_reservation(), "");
}

Test(reservations, a_service_that_names_no_port_needs_none)
{
    note_all(RESULT_PASSED);
    check_record_note(notes, CHECK_FIREWALL, service.id, RESULT_NOT_POSSIBLE, NULL);
    cr_expect_str_eq(first_reservation(), "");
}

Test(reservations, the_gaps_of_a_node_that_is_down_do_not_count)
{
    note_all(RESULT_NOT_POSSIBLE);
    care_node_lost(&t, B);
    cr_expect_str_eq(first_reservation(), "");
}
