/* What the scores and reports of promotable copies show, and when they need attention. */
#include <criterion/criterion.h>
#include <inttypes.h>

#include "groupmgr/state/placement/attributes.h"
#include "node/status/views/badge.h"
#include "node/status/views/view_role.h"
#include "tests/unit/node/attention_stage.h"

enum { REPORT_GRACE_MS = 5000, AGENT_GRACE_MS = 25000 };

static struct care t;
static struct arena arena;

static void set(const char *node, const char *name, const char *value)
{
    care_apply(&t, &(struct command){.kind = COMMAND_ATTRIBUTE_SET,
                                     .name = name,
                                     .attribute = {.node = node, .value = value}});
}

static void order(enum command_kind kind, const char *name)
{
    care_apply(&t, &(struct command){.kind = kind, .name = name});
}

/* The set db has copies of db-r on a, b and c. The group writer promotes the one on a, which alone
 * has a score. */
static void setup(void)
{
    const struct property of = {
        .name = (char *)"Of", .type = PROPERTY_SZ, .text = (char *)"db-r", .text_len = 4};

    care_setup(&t);
    care_set(&t, "db");
    order(COMMAND_GROUP_OFFLINE, "db");
    care_report_copies(&t, "db", RESOURCE_OFFLINE_PENDING, REPORT_OFFLINE);
    order(COMMAND_GROUP_CREATE, "writer");
    care_apply(&t,
               &(struct command){
                   .kind = COMMAND_RESOURCE_CREATE,
                   .name = "role",
                   .settings = {.group = "writer", .type = "Promotion", .properties = {&of, 1}}});
    set("a", "master-db-r", "10");
    order(COMMAND_GROUP_ONLINE, "db");
    care_report_copies(&t, "db", RESOURCE_ONLINE_PENDING, REPORT_ONLINE);
    t.facts.now_ms += AGENT_GRACE_MS;
    care_expect_keys(&t, ""); /* Without a primary, no standby is behind. */
    order(COMMAND_GROUP_ONLINE, "writer");
    care_report(&t, "role", REPORT_ONLINE, NULL);
}

static void teardown(void)
{
    care_teardown(&t);
    arena_release(&arena);
}

TestSuite(attention_replication, .init = setup, .fini = teardown);

static const char *key_of(const char *kind, const char *group)
{
    return arena_printf(&arena, "%s:%" PRIu64, kind, cluster_group_by_name(t.cluster, group)->id);
}

static const struct attention_item *behind(const char *member)
{
    return care_find(&t, key_of("copy-behind", member));
}

static const char *text_of(const char *copy)
{
    return replication_text(t.cluster, cluster_resource_by_name(t.cluster, copy), &arena);
}

Test(attention_replication, scores_may_be_missing_for_a_while_after_a_promotion)
{
    set("b", "copy-db-r", "role=detached timeline=2");
    t.facts.now_ms += REPORT_GRACE_MS - 1;
    care_expect_keys(&t, "");
    t.facts.now_ms++;
    care_expect(&t, key_of("copy-behind", "db@b"), "(detached, timeline 2, cannot take over)");
    t.facts.now_ms += AGENT_GRACE_MS - REPORT_GRACE_MS - 1;
    cr_expect_null(behind("db@c"));
    t.facts.now_ms++;
    cr_expect_not_null(behind("db@c"));
}

Test(attention_replication, a_restarted_standby_has_time_to_get_its_score)
{
    t.facts.now_ms += AGENT_GRACE_MS;
    order(COMMAND_RESOURCE_RESTART, "db-r@b");
    care_report(&t, "db-r@b", REPORT_OFFLINE, NULL);
    care_report(&t, "db-r@b", REPORT_ONLINE, NULL);
    cr_expect_null(behind("db@b"));
    t.facts.now_ms += AGENT_GRACE_MS;
    cr_expect_not_null(behind("db@b"));
}

Test(attention_replication, it_is_critical_if_no_standby_can_take_over)
{
    t.facts.now_ms += AGENT_GRACE_MS;
    set("b", "master-db-r", "-1000");
    cr_expect_eq(behind("db@b")->severity, SEVERITY_CRITICAL);
    set("c", "master-db-r", "0");
    cr_expect_eq(behind("db@b")->severity, SEVERITY_WARNING);
    cr_expect_null(behind("db@c"));
    set("b", "db-r-status", "HS:potential");
    cr_expect_eq(behind("db@b")->severity, SEVERITY_NOTICE);
    set("c", "outdated-db-r", "1");
    cr_expect_eq(behind("db@b")->severity, SEVERITY_CRITICAL);
    cr_expect_eq(behind("db@c")->severity, SEVERITY_CRITICAL);
}

Test(attention_replication, waiting_commits_are_critical_at_once)
{
    const struct view v = {.cluster = t.cluster};
    const struct group *writer = cluster_group_by_name(t.cluster, "writer");

    set("b", "copy-db-r", "role=standby waiting=1");
    care_expect_keys(&t, "");
    cr_expect_eq(get_group_status_badge(&v, writer, true, &arena).sign, SIGN_OK);
    set("a", "copy-db-r", "role=primary waiting=1");
    cr_expect_eq(care_expect(&t, key_of("commits-wait", "writer"), "commits wait")->severity,
                 SEVERITY_CRITICAL);
    cr_expect_eq(get_group_status_badge(&v, writer, true, &arena).sign, SIGN_CRITICAL);
}

Test(attention_replication, reports_are_read_in_any_order_and_only_of_running_copies)
{
    static const char *const cases[][2] = {
        {"synchronous=1 lag_bytes=3145728 timeline=7 role=standby",
         "standby, timeline 7, lag 3 MiB, synchronous, can take over"},
        {"old_timeline=9 timelines=8 role=standby lag_bytes=-4", "standby, lag 0 B, can take over"},
        {"role=cloning progress=42", "cloning 42%, can take over"},
        {"role=empty restart=1",
         "empty, can take over; restart pending: `holdfast resource restart --rolling db-r`"},
        {"nonsense", "can take over"},
    };

    set("b", "master-db-r", "5");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        set("b", "copy-db-r", cases[i][0]);
        cr_expect_str_eq(text_of("db-r@b"), cases[i][1]);
    }
    set("b", "copy-db-r", "role=standby");
    order(COMMAND_GROUP_OFFLINE, "db@b");
    cr_expect_null(text_of("db-r@b"));
}

Test(attention_replication, a_last_primary_that_may_not_host_the_group_is_still_awaited)
{
    const struct resource *best = NULL;

    order(COMMAND_GROUP_OFFLINE, "writer");
    care_report(&t, "role", REPORT_OFFLINE, NULL);
    set("c", "outdated-db-r", "1");
    const struct group *writer = cluster_group_by_name(t.cluster, "writer");

    cr_expect_null(group_awaited_primary(writer, &best));
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_REMOVE_OWNER,
                                     .name = "role",
                                     .possible_owner.node = "a"});
    cr_assert_eq(group_awaited_primary(writer, &best),
                 cluster_resource_by_name(t.cluster, "db-r@a"));
    cr_expect_str_eq(best->name, "db-r@b");
}
