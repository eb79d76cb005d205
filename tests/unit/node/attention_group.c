/* What needs attention in groups, and how many groups become few items. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "net/msgpack.h"
#include "node/status/views/badge.h"
#include "node/status/views/crash_loops.h"
#include "tests/unit/node/attention_stage.h"
#include "tests/unit/node/told_results.h"

static struct care t;
static struct check_record *checks; /* Those of node b. */

static void setup(void)
{
    care_setup(&t);
    t.facts.checks = checks = check_record_new(B);
}

static void teardown(void)
{
    check_record_free(checks);
    care_teardown(&t);
}

TestSuite(attention_group, .init = setup, .fini = teardown);

/* Get the key of the group's own item. It is valid until the next call. */
static const char *key_of(const char *kind, const char *group)
{
    static char key[100];

    snprintf(key, sizeof key, "%s:%llu", kind,
             (unsigned long long)cluster_group_by_name(t.cluster, group)->id);
    return key;
}

static const char *numbered(unsigned number)
{
    static char name[20];

    snprintf(name, sizeof name, "g%u", number);
    return name;
}

static void order(enum command_kind kind, const char *name)
{
    care_apply(&t, &(struct command){.kind = kind, .name = name});
}

Test(attention_group, a_group_that_is_as_wanted_needs_nothing)
{
    care_group(&t, "on", NULL, 0);
    care_group(&t, "off", NULL, 0);
    order(COMMAND_GROUP_OFFLINE, "off");
    care_report(&t, "off", REPORT_OFFLINE, NULL);
    care_expect_keys(&t, "");
}

Test(attention_group, a_failed_group_says_when_it_is_tried_again)
{
    const struct attention_item *item;

    care_group(&t, "db", "RestartDelay", 9000);
    care_report(&t, "db", REPORT_FAILED, NULL);
    t.facts.now_ms += 2000;
    item = care_expect(&t, key_of("group-failed", "db"),
                       "group db has been Failed for 2.0 s and should be Online");
    cr_expect_str_eq(item->does, "starts resource db again in 7.0 s, on a");
    cr_expect_str_eq(item->advice, "`holdfast why db`");
    cr_expect_eq(item->since_ms, t.facts.now_ms - 2000);
}

Test(attention_group, advice_quotes_a_name_for_the_shell)
{
    care_group(&t, "a&b", "RestartAction", 0);
    care_report(&t, "a&b", REPORT_FAILED, NULL);
    cr_expect_str_eq(care_find(&t, key_of("group-failed", "a&b"))->advice, "`holdfast why 'a&b'`");
}

Test(attention_group, later_failures_are_folded_and_displace_no_item)
{
    const unsigned count = ATTENTION_OWN_MAX + 7;

    for (unsigned i = 0; i < count; i++)
        care_group(&t, numbered(i), "RestartAction", 0);
    for (unsigned failed = 1; failed <= count; failed++) { /* The last group fails first. */
        t.facts.now_ms += 1000;
        care_report(&t, numbered(count - failed), REPORT_FAILED, NULL);
        for (unsigned i = 1; i <= failed; i++)
            cr_expect_eq(care_find(&t, key_of("group-failed", numbered(count - i))) != NULL,
                         i <= ATTENTION_OWN_MAX);
    }
    const struct attention_item *rest =
        care_expect(&t, "group-failed:restart-action-none",
                    "groups g0, g1, g2, g3, g4 and 2 more have been Failed for up to 6.0 s");
    cr_expect_eq(rest->names.count, 7u);
    cr_expect_eq(t.found.count, ATTENTION_OWN_MAX + 1u);
}

Test(attention_group, groups_without_a_node_are_one_item)
{
    care_group(&t, "db", NULL, 0);
    care_group(&t, "web", NULL, 0);
    order(COMMAND_NODE_PAUSE, "b");
    order(COMMAND_NODE_PAUSE, "c");
    care_node_lost(&t, A);
    cr_expect_str_eq(
        care_expect(&t, "group-offline:waits-for-node", "groups db, web have been Offline for up")
            ->advice,
        "b is paused, so `holdfast node resume b` may help; `holdfast why db`");
}

Test(attention_group, groups_that_wait_for_a_budget_are_one_item)
{
    care_group(&t, "db", "TerminateBudget", 5000);
    care_group(&t, "vm", "TerminateBudget", 60000);
    care_node_lost(&t, A);
    care_expect_keys(&t, "node-down:1 no-reserve group-ending:node-1");
    cr_expect_geq(
        care_expect(&t, "group-ending:node-1", "groups db, vm may still run on a")->until_ms,
        t.facts.now_ms + 60000);
}

Test(attention_group, a_group_that_may_still_run_is_not_called_offline)
{
    const struct property required = {
        .name = (char *)"FencingRequired", .type = PROPERTY_DWORD, .dword = 1};

    care_group(&t, "db", NULL, 0);
    care_apply(&t, &(struct command){.kind = COMMAND_NODE_SET,
                                     .name = "a",
                                     .settings.properties = {&required, 1}});
    care_node_lost(&t, A);
    care_expect(&t, "group-unfenced:node-1", "group db may still run on a, which is down");
    care_node(&t, A)->fencing.state = FENCING_UNDER_WAY;
    cr_expect_str_eq(care_find(&t, "group-unfenced:node-1")->does, "fences node a");
    for (unsigned i = 0; i < t.found.count; i++)
        cr_expect_neq(t.found.items[i].kind, ATTENTION_GROUP_OFFLINE);
}

Test(attention_group, a_resource_cannot_end)
{
    care_group(&t, "db", NULL, 0);
    order(COMMAND_GROUP_OFFLINE, "db");
    care_report(&t, "db", REPORT_OBSTACLE, "/srv is busy");
    care_expect(&t, key_of("group-obstacle", "db"),
                "resource db of group db is being stopped on a, and /srv is busy");
}

Test(attention_group, a_notice_needs_attention_if_it_warns_and_ends_with_the_run)
{
    care_group(&t, "db", NULL, 0);
    const struct resource *r = cluster_resource_by_name(t.cluster, "db");
    const struct report warning = {r->id, r->operation, REPORT_NOTICE, 1, "the guest is paused"};

    care_report(&t, "db", REPORT_NOTICE, "the guest is asleep");
    cr_expect_str_eq(r->notice, "the guest is asleep");
    care_expect_keys(&t, "");
    care_apply(&t, &(struct command){.kind = COMMAND_REPORT,
                                     .report = {.node = A,
                                                .incarnation = care_node(&t, A)->incarnation,
                                                .reports = {&warning, 1}}});
    care_expect(&t, key_of("resource-warning", "db"), "resource db of db: the guest is paused");
    order(COMMAND_GROUP_OFFLINE, "db");
    care_report(&t, "db", REPORT_OFFLINE, NULL);
    cr_expect_null(r->notice);
    care_expect_keys(&t, "");
}

Test(attention_group, a_running_resource_has_lost_a_required_property)
{
    struct property line = {.name = (char[]){"CommandLine"},
                            .type = PROPERTY_SZ,
                            .text = (char[]){"serve"},
                            .text_len = 5};
    struct command cmd = {
        .kind = COMMAND_RESOURCE_CREATE,
        .name = "app",
        .settings = {.group = "db", .type = "Generic Application", .properties = {&line, 1}}};

    care_group(&t, "db", NULL, 0);
    care_apply(&t, &cmd);
    order(COMMAND_GROUP_ONLINE, "db");
    care_report(&t, "app", REPORT_ONLINE, NULL);
    care_expect_keys(&t, "");
    line.text[0] = '\0';
    line.text_len = 0;
    cmd.kind = COMMAND_RESOURCE_SET;
    care_apply(&t, &cmd);
    care_expect(&t, key_of("group-unstartable", "db"), "CommandLine");
}

Test(attention_group, a_node_that_has_refused_a_start_is_no_standby)
{
    care_group(&t, "db", NULL, 0);
    order(COMMAND_GROUP_OFFLINE, "db");
    care_report(&t, "db", REPORT_OFFLINE, NULL);
    order(COMMAND_GROUP_ONLINE, "db");
    care_report(&t, "db", REPORT_CANNOT_ONLINE_HERE, "no link");
    care_report(&t, "db", REPORT_ONLINE, NULL);
    care_expect(&t, "standby-unfit:1", "node a could not start resource db of group db");
    care_node_lost(&t, A);
    cr_expect_null(care_find(&t, "standby-unfit:1"));
}

static void add_defect(const char *resource, struct check_result defect)
{
    add_result(checks, cluster_resource_by_name(t.cluster, resource)->id, defect);
    check_record_publish(checks);
}

Test(attention_group, the_fault_of_one_guest_does_not_hide_that_of_another)
{
    static const char *const names[] = {"mail", "wiki"}, *const texts[] = {"undone", "refused"};

    for (unsigned i = 0; i < 2; i++) {
        care_group(&t, names[i], nullptr, 0);
        add_defect(names[i], (struct check_result){.check = CHECK_DEFINITIONS,
                                                   .kind = RESULT_FACT,
                                                   .text = (char *)texts[i]});
    }
    care_expect(&t, "definition-unsynced:2", "guest mail: undone. Guest wiki: refused");
}

Test(attention_group, each_reason_of_an_unfit_standby_is_named)
{
    static const struct check_result defects[] = {
        {.check = CHECK_PREREQUISITES,
         .kind = RESULT_CANNOT_START,
         .text = "the user shop does not exist"},
        {.check = CHECK_FIREWALL,
         .kind = RESULT_UNFIT,
         .text = "unlike on a, a firewall blocks TCP port 80"},
        {.check = CHECK_CONFIGURATION,
         .kind = RESULT_NO_IMAGE,
         .text = "the image is not on this node"}};

    for (unsigned i = 0; i < 3; i++) {
        care_group(&t, numbered(i), NULL, 0);
        add_defect(numbered(i), defects[i]);
    }
    const struct attention_item *unfit = care_expect(&t, "standby-unfit:2", "g0");

    cr_expect_str_eq(
        unfit->text,
        "node b could not start resource g0 of group g0: the user shop does not exist");
    cr_assert_eq(unfit->defects.count, 2);
    cr_expect_not(unfit->defects.items[1].is_in_text);
    cr_expect_str_eq(unfit->defects.items[1].text, defects[1].text);
    cr_expect_eq(care_expect(&t, "image-missing:2", "g2")->severity, SEVERITY_NOTICE);
}

static void add_file_finding(const char *resource, enum result_kind kind, unsigned rank,
                             const char *path)
{
    char text[100];

    snprintf(text, sizeof text, "the file %s is wrong", path);
    add_defect(resource,
               (struct check_result){
                   .check = CHECK_FILES, .kind = kind, .rank = rank, .path = path, .text = text});
}

Test(attention_group, each_resource_keeps_a_defect_in_a_list_that_is_too_long)
{
    enum { GROUPS = 30, EACH = 8 };

    for (unsigned i = 0; i < GROUPS; i++) {
        care_group(&t, numbered(i), NULL, 0);
        for (unsigned rank = 0; rank < EACH; rank++)
            add_file_finding(numbered(i), RESULT_UNFIT, rank, "/etc/x");
    }
    const struct attention_defects *all = &care_expect(&t, "standby-unfit:2", "g0")->defects;

    cr_expect_eq(all->count, ATTENTION_DEFECTS_MAX);
    cr_expect_eq(all->count + all->omitted, GROUPS * EACH);
    for (unsigned i = 0; i < GROUPS; i++)
        cr_expect_str_eq(all->items[i].resource->name, numbered(i));
}

Test(attention_group, a_file_that_another_check_has_named_is_not_named_again)
{
    care_group(&t, "db", NULL, 0);
    add_defect("db", (struct check_result){.check = CHECK_PREREQUISITES,
                                           .kind = RESULT_CANNOT_START,
                                           .text = "the program /opt/db2 does not exist"});
    add_file_finding("db", RESULT_UNFIT, 0, "/opt/db2");
    add_file_finding("db", RESULT_UNFIT, 1, "/opt/db");
    const struct attention_defects *all = &care_expect(&t, "standby-unfit:2", "/opt/db2")->defects;

    cr_assert_eq(all->count, 2);
    cr_expect_str_eq(all->items[1].accept, "holdfast resource set db MayBeMissing+=/opt/db");
}

Test(attention_group, notices_about_files_have_the_command_that_accepts_them)
{
    care_group(&t, "db", NULL, 0);
    add_file_finding("db", RESULT_DIFFERS, 0, "/etc/a b");
    add_file_finding("db", RESULT_DIFFERS, 1, "/etc/$(c)");
    const struct attention_item *item = care_expect(&t, "standby-differs:2", "/etc/a b");

    cr_expect_not_null(strstr(item->advice, "`holdfast resource set db MayDiffer+='/etc/a b'`"));
    cr_expect_str_eq(item->defects.items[1].accept,
                     "holdfast resource set db MayDiffer+='/etc/$(c)'");
}

Test(attention_group, no_file_is_to_be_copied_from_owners_that_differ)
{
    const struct check_result differs = {.check = CHECK_FILES,
                                         .kind = RESULT_DIFFERS,
                                         .text = "/etc/key differs",
                                         .path = "/etc/key",
                                         .remedy = "copy it"};
    struct check_record *of_owner = check_record_new(A);

    care_group(&t, "db", NULL, 0);
    care_group(&t, "web", NULL, 0);
    add_defect("db", differs);
    cr_expect_not_null(strstr(care_expect(&t, "standby-differs:2", "/etc/key")->advice, "copy it"));
    add_result(of_owner, cluster_resource_by_name(t.cluster, "web")->id, differs);
    tell_results(of_owner, A, checks);
    check_record_publish(checks);
    cr_expect_not_null(
        strstr(care_expect(&t, "standby-differs:2", "/etc/key")->advice, "the owners differ"));
    check_record_free(of_owner);
}

Test(attention_group, a_group_with_one_possible_owner_has_no_standby_unless_that_is_meant)
{
    struct command ban = {
        .kind = COMMAND_RESOURCE_REMOVE_OWNER, .name = "db", .possible_owner.node = "b"};

    care_group(&t, "db", NULL, 0);
    care_apply(&t, &ban);
    care_expect_keys(&t, "");
    ban.possible_owner.node = "c";
    care_apply(&t, &ban);
    care_expect(&t, "no-standby:node-1", "group db cannot fail over");
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_SET,
                                     .name = "db",
                                     .settings.has_owners = true,
                                     .settings.owners = {(const char *[]){"a"}, 1}});
    care_expect_keys(&t, "");
}

Test(attention_group, the_next_failure_is_the_last)
{
    const struct property two = {
        .name = (char *)"FailoverThreshold", .type = PROPERTY_DWORD, .dword = 2};

    care_group(&t, "db", "RestartThreshold", 0);
    care_apply(&t, &(struct command){
                       .kind = COMMAND_GROUP_SET, .name = "db", .settings.properties = {&two, 1}});
    for (unsigned i = 0; i < 2; i++) {
        care_expect_keys(&t, "");
        care_report(&t, "db", REPORT_FAILED, NULL);
        care_report(&t, "db", REPORT_ONLINE, NULL);
    }
    t.facts.now_ms += 3600000;
    care_expect(&t, key_of("failovers-used-up", "db"),
                "group db has had 2 failovers within 60 min, as many as FailoverThreshold allows: "
                "if it fails again within 5 h and");
}

/* Let the resource fail after 12 s, and come up again. */
static void crash(const char *name)
{
    t.facts.now_ms += 12000;
    care_report(&t, name, REPORT_FAILED, "exited with status 1");
    t.facts.now_ms += 1000;
    order(COMMAND_TICK, NULL);
    care_report(&t, name, REPORT_ONLINE, NULL);
}

Test(attention_group, a_crash_loop_is_a_warning_until_a_quiet_time_has_passed)
{
    care_group(&t, "job", "RestartPeriod", 5000); /* The state counts each restart as the first. */
    crash("job");
    crash("job");
    care_expect_keys(&t, "");
    crash("job");
    const char *key = key_of("group-failing", "job");
    const struct attention_item *item = care_expect(
        &t, key, "3 failures within 26 s; the last one 1.0 s ago: job failed on a: exited with");
    cr_expect_str_eq(item->title, "job keeps failing");
    cr_expect_eq(item->severity, SEVERITY_WARNING);
    t.facts.now_ms = item->until_ms - 1;
    care_expect_keys(&t, key);
    t.facts.now_ms++;
    care_expect_keys(&t, "");
    crash("job");
    care_expect_keys(&t, "");
}

Test(attention_group, a_crash_loop_that_failovers_do_not_end_is_critical_until_a_stable_run)
{
    care_group(&t, "job", NULL, 0);
    for (unsigned i = 0; i < 3; i++)
        crash("job");
    for (unsigned i = 0; i < 200; i++) /* The failures drop out of the events. */
        care_group(&t, numbered(i), NULL, 0);
    const struct resource *job = cluster_resource_by_name(t.cluster, "job");

    cr_assert_eq(job->state, RESOURCE_ONLINE);
    t.facts.now_ms = job->since_ms + STABLE_RUN_MS - 1;
    cr_expect_eq(care_expect(&t, key_of("group-failing", "job"), "3 failures")->severity,
                 SEVERITY_CRITICAL);
    t.facts.now_ms++;
    cr_expect_eq(care_expect(&t, key_of("group-failing", "job"), "3 failures")->severity,
                 SEVERITY_WARNING);
}

Test(attention_group, a_crash_loop_outlasts_its_events_and_each_failure)
{
    care_group(&t, "job", "RestartThreshold", 100);
    for (unsigned i = 0; i < 4; i++)
        crash("job");
    for (unsigned i = 0; i < 200; i++)
        care_group(&t, numbered(i), NULL, 0);
    care_expect(&t, key_of("group-failing", "job"), "4 failures within 39 s");
    care_report(&t, "job", REPORT_FAILED, NULL);
    care_expect(&t, key_of("group-failing", "job"), "5 failures");
}

Test(attention_group, rare_failures_within_one_restart_period_are_no_crash_loop)
{
    const struct property day = {
        .name = (char *)"RestartPeriod", .type = PROPERTY_DWORD, .dword = 86400000};

    care_group(&t, "job", "RestartThreshold", 100);
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_SET,
                                     .name = "job",
                                     .settings.properties = {&day, 1}});
    for (unsigned i = 0; i < 4; i++) {
        t.facts.now_ms += CRASH_LOOP_QUIET_MS;
        crash("job");
    }
    care_expect_keys(&t, "");
}

Test(attention_group, a_group_that_was_given_up_and_started_anew_has_a_clean_record)
{
    const struct property hour = {
        .name = (char *)"RetryPeriodOnFailure", .type = PROPERTY_DWORD, .dword = 3600000};

    care_group(&t, "job", "RestartThreshold", 0);
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_SET,
                                     .name = "job",
                                     .settings.properties = {&hour, 1}});
    crash("job");
    crash("job");
    care_report(&t, "job", REPORT_FAILED, NULL);
    care_expect_keys(&t, key_of("group-failed", "job"));
    order(COMMAND_GROUP_ONLINE, "job");
    care_report(&t, "job", REPORT_ONLINE, NULL);
    care_expect_keys(&t, "");
}

Test(attention_group, a_resource_that_was_added_to_a_running_group_is_to_be_started)
{
    care_group(&t, "db", NULL, 0);
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                     .name = "backup",
                                     .settings = {.group = "db", .type = "Dummy"}});
    const struct attention_item *item =
        care_expect(&t, key_of("group-incomplete", "db"), "backup of db was never started");
    cr_assert_eq(item->action_count, 1u);
    cr_expect_str_eq(item->actions[0].method, "resource.online");
    cr_expect_str_eq(item->actions[0].name, "backup");
    order(COMMAND_RESOURCE_OFFLINE, "backup");
    care_expect_keys(&t, "");
}

/* Give a random order about the group "g", its resources or a node. The cluster may refuse it. */
static void order_at_random(unsigned *seed)
{
    static const char *const resources[] = {"g", "r", "s"}, *const nodes[] = {"a", "b", "c"};
    const unsigned pick = (unsigned)rand_r(seed) % 3, coin = (unsigned)rand_r(seed) % 2;
    const char *resource = resources[pick];
    const struct command orders[] = {
        {.kind = COMMAND_RESOURCE_CREATE,
         .name = resource,
         .settings = {.group = "g", .type = "Dummy"}},
        {.kind = COMMAND_RESOURCE_DELETE, .name = resource},
        {.kind = coin ? COMMAND_RESOURCE_ONLINE : COMMAND_RESOURCE_OFFLINE, .name = resource},
        {.kind = COMMAND_RESOURCE_MAINTENANCE, .name = resource, .maintenance.on = coin},
        {.kind = coin ? COMMAND_GROUP_ONLINE : COMMAND_GROUP_OFFLINE, .name = "g"},
        {.kind = COMMAND_GROUP_MOVE, .name = "g", .operate.flags = GROUP_MOVE_QUEUE_ENABLED},
        {.kind = COMMAND_NODE_PAUSE, .name = nodes[pick], .pause.drain = coin},
        {.kind = COMMAND_NODE_RESUME, .name = nodes[pick]},
    };
    struct reply reply;

    cluster_apply(t.cluster, t.facts.now_ms, &orders[(unsigned)rand_r(seed) % 8], &reply);
}

/* Let a node come or go, or let the resources go on; some fail. */
static void happen_at_random(unsigned *seed)
{
    const struct group *g = cluster_group_by_name(t.cluster, "g");
    const uint32_t node = A + (uint32_t)rand_r(seed) % 3;

    if (care_node(&t, node)->state == NODE_DOWN)
        care_node_up(&t, node);
    else if (rand_r(seed) % 20 == 0)
        care_node_lost(&t, node);
    for (unsigned i = 0; i < g->resource_count && care_node(&t, g->owner)->state != NODE_DOWN;
         i++) {
        const struct resource *r = g->resources[i];

        if (r->state == RESOURCE_ONLINE_PENDING)
            care_report(&t, r->name, REPORT_ONLINE, NULL);
        else if (r->state == RESOURCE_OFFLINE_PENDING)
            care_report(&t, r->name, REPORT_OFFLINE, NULL);
        else if (r->state == RESOURCE_ONLINE && rand_r(seed) % 8 == 0)
            care_report(&t, r->name, rand_r(seed) % 2 ? REPORT_FAILED : REPORT_LOCKED, NULL);
    }
}

static bool has_group_item(void)
{
    care_find(&t, "");
    for (unsigned i = 0; i < t.found.count; i++) {
        enum attention_kind kind = t.found.items[i].kind;

        /* These two are also there while the group is as wanted. */
        if (attention_kind_info(kind)->object == OBJECT_GROUP && kind != ATTENTION_GROUP_FAILING &&
            kind != ATTENTION_FAILOVERS_USED_UP)
            return true;
    }
    return false;
}

Test(attention_group, each_group_with_a_bad_mark_has_an_item)
{
    const struct view v = {.cluster = t.cluster};
    unsigned seed = 1, bad = 0;

    care_group(&t, "g", NULL, 0);
    for (unsigned step = 0; step < 10000; step++) {
        struct arena a = {0};

        t.facts.now_ms += 60000;
        (step % 2 == 0 ? order_at_random : happen_at_random)(&seed);
        struct badge s =
            get_group_status_badge(&v, cluster_group_by_name(t.cluster, "g"), true, &a);
        if (s.sign == SIGN_CRITICAL || s.sign == SIGN_WARNING) {
            bad++;
            cr_assert(has_group_item(), "step %u: %s", step, s.word);
        }
        arena_release(&a);
    }
    cr_expect_gt(bad, 500u, "%u", bad);
}

Test(attention_group, a_restart_that_hangs_is_critical_long_before_its_time_out)
{
    care_group(&t, "db", "PendingTimeout", 3600000);
    care_report(&t, "db", REPORT_FAILED, NULL);
    t.facts.now_ms += 1000;
    order(COMMAND_TICK, NULL);
    t.facts.now_ms = cluster_group_by_name(t.cluster, "db")->since_ms + 9999;
    care_expect_keys(&t, "");
    t.facts.now_ms++;
    cr_expect_eq(care_expect(&t, key_of("group-slow", "db"), "starting on a for 10 s")->severity,
                 SEVERITY_WARNING);
    t.facts.now_ms = cluster_group_by_name(t.cluster, "db")->since_ms + BADGE_LATE_MS - 1;
    care_expect_keys(&t, key_of("group-slow", "db"));
    t.facts.now_ms++;
    const struct attention_item *item =
        care_expect(&t, key_of("group-late", "db"), "db has been starting on a for");
    cr_expect_str_eq(item->title, "db is still starting");
    cr_expect_eq(item->severity, SEVERITY_CRITICAL);
    cr_expect_str_eq(item->resource, "db");
    care_report(&t, "db", REPORT_ONLINE, NULL);
    care_expect_keys(&t, "");
}

Test(attention_group, a_stop_that_hangs_is_a_warning)
{
    care_group(&t, "db", "PendingTimeout", 3600000);
    order(COMMAND_GROUP_OFFLINE, "db");
    t.facts.now_ms += BADGE_LATE_MS;
    const struct attention_item *item =
        care_expect(&t, key_of("group-late", "db"), "db has been stopping on a for");
    cr_expect_eq(item->severity, SEVERITY_WARNING);
}

Test(attention_group, a_queued_operation_says_what_it_waits_for)
{
    care_group(&t, "db", NULL, 0);
    care_report(&t, "db", REPORT_LOCKED, NULL);
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_MOVE,
                                     .name = "db",
                                     .operate.flags = GROUP_MOVE_QUEUE_ENABLED});
    care_expect(&t, "group-queued:waits-for-lock",
                "group db: its operation is queued: the group waits until a resource is unlocked");
}

Test(attention_group, resources_in_maintenance_are_one_item)
{
    struct command begin = {.kind = COMMAND_RESOURCE_MAINTENANCE, .maintenance.on = 1};

    care_group(&t, begin.name = "db", NULL, 0);
    care_apply(&t, &begin);
    cr_expect_str_eq(care_expect(&t, "maintenance", "not acted upon: db")->advice,
                     "when the work is done, run `holdfast resource maintenance db off`");
    t.facts.now_ms += 1000;
    care_group(&t, begin.name = "web", NULL, 0);
    care_apply(&t, &begin);
    cr_expect_eq(care_expect(&t, "maintenance", "not acted upon: db, web")->since_ms,
                 t.facts.now_ms - 1000);
}

/* Return whether the overview has `text` as one of its strings. */
static bool overview_says(const char *text)
{
    struct bytes answer = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &answer);
    view_overview(&(struct view){.cluster = t.cluster}, t.facts.now_ms, "", &m.sink);
    bool says = memmem(answer.data, answer.len, text, strlen(text)) != NULL;
    bytes_release(&answer);
    return says;
}

Test(attention_group, all_is_not_well_while_an_online_resource_is_stuck_in_its_termination)
{
    care_group(&t, "db", NULL, 0);
    cr_expect(overview_says("All is well"));
    care_report(&t, "db", REPORT_OBSTACLE, "the agent's stop has not ended");
    cr_assert_eq(cluster_group_by_name(t.cluster, "db")->state, GROUP_ONLINE);
    cr_expect(overview_says("1 group does not run"));
}

Test(attention_group, all_is_not_well_while_a_resource_warns)
{
    care_group(&t, "db", NULL, 0);
    const struct resource *r = cluster_resource_by_name(t.cluster, "db");
    const struct report warning = {r->id, r->operation, REPORT_NOTICE, 1, "the guest is paused"};

    care_apply(&t, &(struct command){.kind = COMMAND_REPORT,
                                     .report = {.node = A,
                                                .incarnation = care_node(&t, A)->incarnation,
                                                .reports = {&warning, 1}}});
    cr_expect_not(overview_says("All is well"));
}

Test(attention_group, a_resource_that_breaks_in_maintenance_and_stays_online_is_named)
{
    care_group(&t, "db", NULL, 0);
    care_group(&t, "web", NULL, 0);
    care_report(&t, "web", REPORT_NOTICE, "the address was put back");
    cr_expect(overview_says("All is well"));
    care_apply(&t, &(struct command){
                       .kind = COMMAND_RESOURCE_MAINTENANCE, .name = "db", .maintenance.on = 1});
    cr_expect_not(overview_says("All is well"));
    care_report(&t, "db", REPORT_NOTICE, "the unit has failed");
    const struct attention_item *item = care_find(&t, "maintenance");
    cr_expect_str_eq(item->text, "in maintenance, failures are not acted upon: db; db reports: the "
                                 "unit has failed");
    cr_expect_eq(item->severity, SEVERITY_NOTICE); /* Planned work sends no alert. */
}

Test(attention_group, the_maintenance_of_the_cluster_quotes_three_notices_and_counts_the_rest)
{
    static const char *const names[] = {"a", "b", "c", "d"};

    for (unsigned i = 0; i < 4; i++)
        care_group(&t, names[i], NULL, 0);
    care_apply(&t, &(struct command){.kind = COMMAND_CLUSTER_MAINTENANCE, .maintenance.on = 1});
    for (unsigned i = 0; i < 4; i++)
        care_report(&t, names[i], REPORT_NOTICE, "it has failed");
    care_expect(&t, "cluster-maintenance",
                "c reports: it has failed; `holdfast resource list` shows 1 more");
}

Test(attention_group, a_group_that_stays_down_in_maintenance_becomes_a_warning)
{
    care_group(&t, "db", NULL, 0);
    care_apply(&t, &(struct command){
                       .kind = COMMAND_RESOURCE_MAINTENANCE, .name = "db", .maintenance.on = 1});
    t.facts.now_ms += BADGE_OVERDUE_MS; /* The time in which it ran does not count. */
    care_report(&t, "db", REPORT_FAILED, NULL);
    t.facts.now_ms += BADGE_OVERDUE_MS - 1;
    cr_expect_eq(care_find(&t, key_of("group-failed", "db"))->severity, SEVERITY_NOTICE);
    cr_expect_not(overview_says("All is well"));
    t.facts.now_ms++;
    cr_expect_null(care_find(&t, key_of("group-failed", "db")));
    const struct attention_item *item = care_expect(
        &t, key_of("maintenance-overdue", "db"), "group db has been down in maintenance for 4 h");
    cr_expect_eq(item->severity, SEVERITY_WARNING);
    cr_expect_str_eq(item->actions[0].label, "End the maintenance");
    cr_expect(overview_says("1 group needs attention"));
    order(COMMAND_GROUP_OFFLINE, "db");
    care_report(&t, "db", REPORT_ONLINE, NULL); /* The probe has found a manual start. */
    care_report(&t, "db", REPORT_OFFLINE, NULL);
    care_expect_keys(&t, "");
}

Test(attention_group, a_lost_state_is_a_warning_until_it_is_acknowledged)
{
    care_group(&t, "mail", NULL, 0);
    order(COMMAND_RESOURCE_RESTART, "mail");
    care_report(&t, "mail", REPORT_OFFLINE, NULL);
    const struct resource *r = cluster_resource_by_name(t.cluster, "mail");
    const struct report booted = {.resource = r->id,
                                  .operation = r->operation,
                                  .event = REPORT_ONLINE,
                                  .code = ERROR_RESOURCE_FAILED,
                                  .text = "its save was cut short"};
    care_apply(&t, &(struct command){.kind = COMMAND_REPORT,
                                     .report = {.node = A,
                                                .incarnation = care_node(&t, A)->incarnation,
                                                .reports = {&booted, 1}}});
    const struct attention_item *item = care_expect(&t, key_of("state-lost", "mail"),
                                                    "was not resumed on a: its save was cut short");
    cr_expect_eq(item->severity, SEVERITY_WARNING);
    cr_expect_str_eq(item->title, "mail has lost its state");
    cr_expect_str_eq(item->actions[0].method, "resource.online");
    cr_expect_not(overview_says("All is well"));
    order(COMMAND_RESOURCE_ONLINE, "mail");
    care_expect_keys(&t, "");
}

Test(attention_group, as_many_failed_groups_as_there_can_be_take_little_room)
{
    for (unsigned i = 0; i < GROUPS_MAX; i++) {
        care_group(&t, numbered(i), "RestartAction", 0);
        care_report(&t, numbered(i), REPORT_FAILED, NULL);
    }
    cr_expect_eq(care_expect(&t, "group-failed:restart-action-none", " more have")->names.count,
                 GROUPS_MAX - ATTENTION_OWN_MAX);
    cr_expect_eq(t.found.count, ATTENTION_OWN_MAX + 1u);
    cr_expect_lt(t.found.arena.bytes, 20000u, "%zu", t.found.arena.bytes);
}

#define MINUTE_MS UINT64_C(60000)

/* Take a lock for 45 minutes, or renew the lock `id`. */
static void lock(const char *resource, uint64_t id)
{
    order(COMMAND_TICK, NULL); /* The time since the last command was no outage. */
    care_apply(&t,
               &(struct command){.kind = COMMAND_RESOURCE_LOCK,
                                 .name = resource,
                                 .lock = {.id = id, .reason = "backup", .for_ms = 45 * MINUTE_MS}});
}

Test(attention_group, a_lock_that_is_renewed_for_an_hour_is_overdue)
{
    care_group(&t, "db", NULL, 0);
    lock("db", 0);
    uint64_t id = cluster_index(t.cluster);
    t.facts.now_ms += 30 * MINUTE_MS;
    lock("db", id);
    t.facts.now_ms += 30 * MINUTE_MS - 1;
    care_expect_keys(&t, "");
    t.facts.now_ms++;
    const struct attention_item *item =
        care_expect(&t, key_of("lock-overdue", "db"), "db is locked by an operator: backup");
    cr_expect_not_null(strstr(item->advice, "`holdfast resource unlock db`"));
    order(COMMAND_RESOURCE_UNLOCK, "db");
    care_expect_keys(&t, "");
}

Test(attention_group, a_chain_of_new_locks_is_overdue_too)
{
    care_group(&t, "db", NULL, 0);
    for (unsigned i = 0; i < 2; i++, t.facts.now_ms += 30 * MINUTE_MS)
        lock("db", 0);
    order(COMMAND_TICK, NULL);
    cr_assert_eq(cluster_resource_by_name(t.cluster, "db")->lock_count, 1u);
    care_expect(&t, key_of("lock-overdue", "db"), "group db has been locked for");
}

Test(attention_group, the_overdue_lock_of_a_driver_is_not_to_be_unlocked)
{
    care_group(&t, "vm", NULL, 0);
    care_report(&t, "vm", REPORT_LOCKED, "a block copy");
    t.facts.now_ms += 60 * MINUTE_MS;
    const struct attention_item *item =
        care_expect(&t, key_of("lock-overdue", "vm"), "by its driver: a block copy");
    cr_expect_not_null(strstr(item->advice, "abort it on a"));
}

Test(attention_group, a_drain_names_the_lock_that_it_waits_for)
{
    care_group(&t, "db", NULL, 0);
    lock("db", 0);
    care_apply(&t, &(struct command){.kind = COMMAND_NODE_PAUSE,
                                     .name = "a",
                                     .pause = {.drain = true, .flags = NODE_PAUSE_WAIT_FOR_LOCKS}});
    cr_expect_eq(care_expect(&t, "drain-waits:1", "db is locked by an operator: backup")->severity,
                 SEVERITY_NOTICE);
    t.facts.now_ms += 10 * MINUTE_MS;
    cr_expect_eq(care_find(&t, "drain-waits:1")->severity, SEVERITY_WARNING);
    order(COMMAND_RESOURCE_UNLOCK, "db");
    care_expect_keys(&t, "node-draining:1");
}

Test(attention_group, a_set_that_runs_only_by_a_start_of_one_member_is_to_be_started)
{
    care_set(&t, "web");
    order(COMMAND_GROUP_OFFLINE, "web");
    care_report_copies(&t, "web", RESOURCE_OFFLINE_PENDING, REPORT_OFFLINE);
    care_expect_keys(&t, "");
    order(COMMAND_GROUP_ONLINE, "web@a");
    care_report(&t, "web-r@a", REPORT_ONLINE, NULL);
    const struct attention_item *item = care_expect(&t, key_of("copies-unwanted", "web"),
                                                    "web runs, but its desired state is Offline");
    cr_expect_str_eq(item->actions[0].method, "group.online");
    order(COMMAND_GROUP_ONLINE, "web");
    care_report_copies(&t, "web", RESOURCE_ONLINE_PENDING, REPORT_ONLINE);
    care_expect_keys(&t, "");
}

Test(attention_group, a_stopped_provider_names_the_dependent_that_may_still_run)
{
    const struct property required = {
        .name = (char *)"FencingRequired", .type = PROPERTY_DWORD, .dword = 1};
    const struct view v = {.cluster = t.cluster};
    struct arena a = {0};

    care_set(&t, "db");
    care_group(&t, "app", NULL, 0);
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_DEPEND,
                                     .name = "app",
                                     .depend = {"db", GROUP_DEPENDENCY_ANY_NODE}});
    care_apply(&t, &(struct command){.kind = COMMAND_NODE_SET,
                                     .name = "a",
                                     .settings.properties = {&required, 1}});
    care_node_lost(&t, A);
    order(COMMAND_GROUP_OFFLINE, "db");
    care_report_copies(&t, "db", RESOURCE_OFFLINE_PENDING, REPORT_OFFLINE);
    t.facts.now_ms += BADGE_LATE_MS;
    cr_expect_str_eq(
        get_group_status_badge(&v, cluster_group_by_name(t.cluster, "db@b"), true, &a).word,
        "waits for a dependent");
    care_expect(&t, key_of("group-late", "db@b"), "it waits for app to stop");
    arena_release(&a);
}

Test(attention_group, an_unconfirmed_offline_waits_for_fencing_and_is_not_late)
{
    const struct property required = {
        .name = (char *)"FencingRequired", .type = PROPERTY_DWORD, .dword = 1};
    const struct view v = {.cluster = t.cluster};
    struct arena a = {0};

    care_group(&t, "db", NULL, 0);
    care_apply(&t, &(struct command){.kind = COMMAND_NODE_SET,
                                     .name = "a",
                                     .settings.properties = {&required, 1}});
    care_node_lost(&t, A);
    order(COMMAND_GROUP_OFFLINE, "db");
    t.facts.now_ms += BADGE_LATE_MS;
    const struct group *g = cluster_group_by_name(t.cluster, "db");
    cr_expect_eq(g->state, GROUP_PENDING);
    cr_expect_str_eq(get_group_status_badge(&v, g, true, &a).word, "waits for fencing");
    care_expect(&t, "group-unfenced:node-1", "group db may still run on a, which is down");
    cr_expect_null(care_find(&t, key_of("group-late", "db")));
    arena_release(&a);
}
