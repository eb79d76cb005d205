#include "node/quorum/witness/pair/fence_claim.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "groupmgr/state/management.h"
#include "node/quorum/fencing/device_health.h"
#include "node/quorum/witness/pair/fence_claim_rules.h"
#include "tests/unit/node/fence_site.h"

enum { FOR_EVER_MS = 3600000 };

static struct site s;
static struct fence_claim *claim;
static bool is_done;
static char problem[FENCE_CLAIM_PROBLEM_BYTES];
static struct arena arena;

static void setup_pair(void)
{
    setup(&s);
    claim = fence_claim_open(&s.w.loop, s.w.replica, s.fence, 1);
    node_up(&s, 2, "n2");
    give_device(&s, "n2");
}

static void teardown_pair(void)
{
    fence_claim_close(claim);
    teardown(&s);
    fence_claim_free(claim);
    arena_release(&arena);
}

TestSuite(fence_claim, .init = setup_pair, .fini = teardown_pair, .timeout = 90);

static void on_done(const char *why, void *data)
{
    (void)data;
    is_done = true;
    snprintf(problem, sizeof problem, "%s", why != NULL ? why : "");
}

static void begin(unsigned delay_ms)
{
    is_done = false;
    fence_claim_begin(claim, 2, delay_ms, on_done, NULL);
    cr_assert_not(is_done);
}

/* Run an attempt to its end. Returns its problem; "": it has succeeded. */
static const char *attempt(unsigned delay_ms)
{
    begin(delay_ms);
    RUN_UNTIL(&s.w, is_done);
    return problem;
}

static const char *write_file(const char *name, const char *text)
{
    const char *path = arena_printf(&arena, "%s/%s", s.w.dir, name);
    FILE *file = fopen(path, "w");

    fputs(text, file);
    fclose(file);
    chmod(path, 0700);
    return path;
}

static void set_parameter(const char *name, const char *value)
{
    struct property p = {.name = arena_printf(&arena, "%s", name),
                         .type = PROPERTY_SZ,
                         .text = arena_printf(&arena, "%s", value),
                         .text_len = strlen(value)};

    change(&s, (struct command){
                   .kind = COMMAND_FENCE_CREATE, .name = "pdu", .settings.properties = {&p, 1}});
}

static void set_level(const char *node, unsigned level, const char *item)
{
    change(&s, (struct command){.kind = COMMAND_FENCE_LEVEL,
                                .name = node,
                                .fence_level = {.level = level, .devices = {&item, 1}}});
}

/* Count the agent's calls whose line in its log begins with `start`. */
static unsigned count_calls(const char *start)
{
    char line[300];
    unsigned count = 0;

    snprintf(line, sizeof line, "%s/log", s.w.dir);
    FILE *log = fopen(line, "r");

    while (log != NULL && fgets(line, sizeof line, log) != NULL)
        count += strncmp(line, start, strlen(start)) == 0;
    if (log != NULL)
        fclose(log);
    return count;
}

Test(fence_claim, a_node_that_is_off_already_costs_no_delay_whichever_level_says_so)
{
    set_level("n2", 2, "pdu:7");
    write_file("7", "off\n");
    cr_assert_str_empty(attempt(FOR_EVER_MS));
    cr_assert_eq(count_calls("off"), 0);
}

Test(fence_claim, one_of_two_power_supplies_that_is_off_does_not_end_the_delay)
{
    const char *both[] = {"pdu:7", "pdu:8"};

    change(&s, (struct command){.kind = COMMAND_FENCE_LEVEL,
                                .name = "n2",
                                .fence_level = {.level = 1, .devices = {both, 2}}});
    write_file("7", "off\n");
    cr_assert_str_empty(attempt(1000));
    cr_assert_eq(count_calls("off 8"), 1);
}

Test(fence_claim, a_device_that_only_says_that_it_has_switched_wins_nothing)
{
    set_parameter("mode", "lie");
    set_parameter("FenceRetries", "0");
    cr_assert_not_null(strstr(attempt(0), "the power is still on"), "%s", problem);
}

Test(fence_claim, an_agent_that_closes_a_port_is_not_used)
{
    set_parameter("agent", write_file("fabric", "#!/bin/sh\ngrep -q metadata || exit 2\necho '"
                                                "<resource-agent><action name=\"on\" "
                                                "automatic=\"1\"/></resource-agent>'\n"));
    cr_assert_not_null(strstr(attempt(0), "only closes a port"), "%s", problem);
    cr_assert_not_null(strstr(fence_claim_find_problem(claim, 2), "only closes a port"));
}

Test(fence_claim, a_level_that_has_called_the_running_node_off_is_passed_over)
{
    const struct cluster *c = replica_cluster(s.w.replica);
    struct devices_health *all = fence_devices_health(s.fence);

    set_level("n2", 2, "pdu:7");
    write_file("1", "off\n");
    struct device_health *h = device_health_of(all, c, node_of(&s, 2), clock_boot_ms());
    struct device_test test = {
        .settings = h->last.settings, .can_fence = true, .false_off_levels = 1 << 1, .fault = "x"};

    device_health_record(all, h, &test, false, clock_boot_ms());
    cr_assert_str_empty(attempt(0));
    cr_assert_eq(count_calls("off 7"), 0, "a test on request may have met a node that was off");
    device_health_record(all, h, &test, true, clock_boot_ms());
    cr_assert_str_empty(attempt(0));
    cr_assert_eq(count_calls("off 7"), 1);
}

Test(fence_claim, a_controller_is_believed_while_its_agent_still_sleeps)
{
    char *program = realpath("tests/unit/node/fake_agent", NULL);
    const char *link = arena_printf(&arena, "%s/fence_ipmilan", s.w.dir);

    cr_assert_eq(symlink(program, link), 0);
    free(program);
    set_parameter("agent", link);
    set_parameter("FenceTimeout", "600000");
    set_parameter("on_off",
                  write_file("sleeper", "#!/bin/sh\necho off >\"${0%/*}/1\"\nexec sleep 1000\n"));
    cr_assert_str_empty(attempt(0));
}

Test(fence_claim, can_be_withdrawn_unless_one_of_two_power_supplies_is_off)
{
    const char *both[] = {"pdu:7", "pdu:8"};

    begin(FOR_EVER_MS);
    RUN_UNTIL(&s.w, count_calls("status") == 1);
    cr_assert(fence_claim_withdraw(claim));
    write_file("mode", "hang\n");
    begin(0);
    RUN_UNTIL(&s.w, count_calls("off") == 1);
    cr_assert(fence_claim_withdraw(claim));
    write_file("mode", "\n");
    change(&s, (struct command){.kind = COMMAND_FENCE_LEVEL,
                                .name = "n2",
                                .fence_level = {.level = 1, .devices = {both, 2}}});
    set_parameter("on_off",
                  write_file("second", "#!/bin/sh\n[ ! -e \"${0%/*}/7\" ] || exec sleep 1000\n"));
    begin(0);
    RUN_UNTIL(&s.w, count_calls("off 8") == 1);
    cr_assert_not(fence_claim_withdraw(claim));
    fence_claim_cancel(claim);
    cr_assert_not(is_done);
}

Test(fence_claim, released_services_keep_their_power)
{
    change(&s,
           (struct command){.kind = COMMAND_CLUSTER_MAINTENANCE,
                            .maintenance.on = MAINTENANCE_FOR_MANAGEMENT + MANAGEMENT_RELEASED});
    cr_assert_not_null(strstr(attempt(0), "released"), "%s", problem);
    write_file("1", "off\n");
    cr_assert_str_empty(attempt(0));
    cr_assert_eq(count_calls("off"), 0);
}

Test(fence_claim, a_win_is_recorded_without_the_device_but_a_later_fencing_uses_it)
{
    cr_assert_str_empty(attempt(0));
    fence_claim_on_won(claim, 2, false);
    RUN_UNTIL(&s.w, is_fenced(&s, 2));
    cr_assert_eq(count_calls("off"), 1);
    cr_assert_eq(count_calls("on"), 1);
    change(&s, (struct command){.kind = COMMAND_FENCE_NODE, .name = "n2"});
    RUN_UNTIL(&s.w, is_fenced(&s, 2));
    cr_assert_eq(count_calls("off"), 2);
}

Test(fence_claim, the_word_of_an_operator_switches_nothing)
{
    fence_claim_on_won(claim, 2, true);
    RUN_UNTIL(&s.w, is_fenced(&s, 2));
    cr_assert_eq(count_calls("o"), 0);
}

Test(fence_claim, configured_delays_cannot_make_the_race_even)
{
    static char delay[] = "FencingDelay";
    const struct cluster *c = replica_cluster(s.w.replica);
    const struct node *n1 = node_of(&s, 1), *n2 = node_of(&s, 2);

    cr_assert_eq(fence_claim_wait_ms(c, n1, n2, 0), 0);
    cr_assert_eq(fence_claim_wait_ms(c, n2, n1, 5000), 5000);
    node_set(&s, "n2", delay, 5000);
    cr_assert_eq(fence_claim_wait_ms(c, n1, n2, 0), 5000);
    cr_assert_eq(fence_claim_wait_ms(c, n2, n1, 5000), 10000);
    /* A node that waits anyway does not wait twice. */
    cr_assert_eq(fence_claim_wait_ms(c, n1, n2, 5000), 5000);
    set_parameter("delay", "3");
    cr_assert_eq(fence_claim_wait_ms(c, n2, n1, 5000), 13000);
}
