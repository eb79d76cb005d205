/* The gaps that a standby's coverage leaves, and the reservations that they give the status. */
#include "node/status/warnings/reservations.h"

#include <criterion/criterion.h>

#include "net/message.h"
#include "node/checks/evidence.h"
#include "node/checks/files/file_findings.h"
#include "tests/unit/node/attention_stage.h"

static struct care t;
static struct coverage *notes;
static struct evidence evidence;
static struct file_findings files;
static struct reservations found;
static struct resource service; /* Stands for the resource "web", with another type. */

static void setup(void)
{
    care_setup(&t);
    care_group(&t, "web", NULL, 0);
    service = *cluster_resource_by_name(t.cluster, "web");
    service.type = "Generic Application";
    notes = coverage_new();
    for (uint32_t id = A; id <= C; id++)
        evidence.nodes[id] = (struct node_evidence){.node = id, .gaps.is_reported = true};
}

static void teardown(void)
{
    reservations_release(&found);
    file_findings_release(&files);
    coverage_free(notes);
    care_teardown(&t);
}

TestSuite(reservations, .init = setup, .fini = teardown);

static struct gaps send_to_peer(const struct gaps *gaps)
{
    struct arena a = {0};
    struct message m;

    gaps_write(gaps, message_begin_map(&m));
    const struct gaps received = gaps_read(message_to_value(&m, &a));

    arena_release(&a);
    return received;
}

/* Get the first reservation that the notes of node b give another node; "": none. */
static const char *first_reservation(void)
{
    struct gaps own = {.is_reported = true};

    gaps_add_resource(&own, notes, care_node(&t, B), &service);
    evidence.nodes[B].gaps = send_to_peer(&own);
    reservations_release(&found);
    reservations_derive(t.cluster, &evidence, &files, &found);
    return found.count > 0 ? found.items[0].text : "";
}

static void note_all(enum coverage_outcome outcome)
{
    for (enum coverage_topic topic = 0; topic < COVERAGE_TOPIC_COUNT; topic++)
        coverage_note(notes, service.id, topic, outcome, NULL);
}

Test(reservations, only_complete_checks_leave_none)
{
    coverage_note(notes, service.id, COVERAGE_PREREQUISITES, COVERAGE_PASSED, NULL);
    cr_expect_str_eq(first_reservation(), "b has yet to compare the files of resource web");
    coverage_note(notes, service.id, COVERAGE_FILES, COVERAGE_NOT_POSSIBLE, "no fanotify");
    cr_expect_str_eq(first_reservation(), "b could not compare the files of resource web");
    coverage_note(notes, service.id, COVERAGE_FIREWALL, COVERAGE_FAULT, "port 80");
    cr_expect_str_eq(first_reservation(), "b blocks a port of resource web");
    note_all(COVERAGE_PASSED);
    cr_expect_str_eq(first_reservation(), "");
}

Test(reservations, a_type_without_a_start_to_observe_needs_none)
{
    service.type = "IP Address";
    coverage_note(notes, service.id, COVERAGE_PREREQUISITES, COVERAGE_PASSED, NULL);
    cr_expect_str_eq(first_reservation(),
                     "b has yet to probe for a second instance of resource web");
    coverage_note(notes, service.id, COVERAGE_PROBE, COVERAGE_PASSED, NULL);
    cr_expect_str_eq(first_reservation(), "");
}

Test(reservations, a_service_that_names_no_port_needs_none)
{
    note_all(COVERAGE_PASSED);
    coverage_note(notes, service.id, COVERAGE_FIREWALL, COVERAGE_NOT_POSSIBLE, NULL);
    cr_expect_str_eq(first_reservation(), "");
}

static void add_finding(uint32_t node, enum file_finding_kind kind)
{
    file_findings_add(
        &files, &(struct file_finding){
                    .node = node, .resource = service.id, .kind = kind, .path = "/x", .text = "x"});
}

Test(reservations, a_standby_has_differences_and_the_owner_has_data_that_stays_behind)
{
    note_all(COVERAGE_PASSED);
    add_finding(C, FILE_FINDING_STAYS_BEHIND);
    add_finding(A, FILE_FINDING_DIFFERS);
    cr_expect_str_eq(first_reservation(), "");
    add_finding(C, FILE_FINDING_DIFFERS);
    cr_expect_str_eq(first_reservation(), "c has other files than the owner of resource web");
    add_finding(A, FILE_FINDING_STAYS_BEHIND);
    cr_expect_str_eq(first_reservation(), "data of resource web would stay behind on a");
}

Test(reservations, the_gaps_of_a_node_that_is_down_do_not_count)
{
    note_all(COVERAGE_NOT_POSSIBLE);
    care_node_lost(&t, B);
    cr_expect_str_eq(first_reservation(), "");
}

Test(reservations, a_fault_is_listed_among_more_gaps_than_fit)
{
    enum { MANY = 3 * GAPS_LISTED_MAX };
    struct gaps own = {.is_reported = true};

    coverage_note(notes, MANY, COVERAGE_FILES, COVERAGE_FAULT, NULL);
    for (service.id = 1; service.id <= MANY; service.id++)
        gaps_add_resource(&own, notes, care_node(&t, B), &service);
    const struct gaps received = send_to_peer(&own);

    cr_expect_eq(received.total, MANY);
    cr_expect_eq(received.first[0].resource, MANY);
    cr_expect_not(gaps_have_changed(&own, &received));
    own.first[0].kind = GAP_PENDING;
    cr_expect(gaps_have_changed(&received, &own));
}
