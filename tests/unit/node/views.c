/* Every view is one well-formed tree, and says what the state says. */
#include "node/status/views/views.h"

#include <criterion/criterion.h>
#include <string.h>

#include "base/value.h"
#include "net/msgpack.h"
#include "resources/schema/types.h"

struct stage {
    struct cluster *cluster;
    struct view view;
    struct bytes bytes;
    struct msgpack_sink to;
    struct arena arena;
    uint64_t now_ms;
};

static uint32_t apply(struct stage *t, const struct command *cmd)
{
    struct reply reply;

    cluster_apply(t->cluster, t->now_ms += 10, cmd, &reply);
    return reply.code;
}

static void report(struct stage *t, const char *name, enum report_event event)
{
    const struct resource *r = cluster_resource_by_name(t->cluster, name);
    const struct node *owner = cluster_node(t->cluster, r->group->owner);
    struct report report = {.resource = r->id, .operation = r->operation, .event = event};

    apply(t, &(struct command){.kind = COMMAND_REPORT,
                               .report = {.node = owner->id,
                                          .incarnation = owner->incarnation,
                                          .reports = {&report, 1}}});
}

/* Two nodes; a group with `ip` and `db`, which needs it, online on the first. */
static void stage_setup(struct stage *t)
{
    *t = (struct stage){.cluster = cluster_new(), .now_ms = 1000};
    t->view = (struct view){.cluster = t->cluster, .self = 1};
    apply(t, &(struct command){
                 .kind = COMMAND_CLUSTER_INIT, .name = "stage", .cluster.level = LEVEL_MAX});
    for (uint32_t id = 1; id <= 2; id++)
        apply(t, &(struct command){
                     .kind = COMMAND_NODE_UP,
                     .name = id == 1 ? "a" : "b",
                     .node_up = {.disk = "folder", .node = id, .levels.max = LEVEL_MAX}});
    apply(t, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "g"});
    apply(t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                               .name = "ip",
                               .settings = {.group = "g", .type = "Dummy"}});
    apply(t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                               .name = "db",
                               .settings = {.group = "g", .type = "Dummy"}});
    apply(t, &(struct command){
                 .kind = COMMAND_RESOURCE_DEPEND, .name = "db", .depend.provider = "ip"});
    apply(t, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = "g"});
    report(t, "ip", REPORT_ONLINE);
    report(t, "db", REPORT_ONLINE);
    msgpack_sink_init(&t->to, &t->bytes);
}

static void stage_teardown(struct stage *t)
{
    cluster_free(t->cluster);
    bytes_release(&t->bytes);
    arena_release(&t->arena);
}

/* What was written since the last call. */
static const struct value *written(struct stage *t)
{
    const struct value *v;

    cr_assert_eq(msgpack_read(t->bytes.data, t->bytes.len, &t->arena, &v), 0,
                 "one object, with as many pairs as announced");
    bytes_clear(&t->bytes);
    return v;
}

static const struct group *the_group(const struct stage *t)
{
    return cluster_group_by_name(t->cluster, "g");
}

static void expect_str(const struct value *v, const char *key, const char *text)
{
    cr_expect(value_is_str(value_get(v, key), text), "%s is not %s", key, text);
}

Test(views, a_group_has_all_common_properties_and_its_reasons)
{
    struct stage t;
    const struct value *v, *properties, *why;
    uint64_t index = 0;

    stage_setup(&t);
    view_group(&t.view, the_group(&t), true, &t.to.sink);
    v = written(&t);
    properties = value_get_map(v, "properties");
    for (unsigned i = 0; common_property(OBJECT_GROUP, i) != NULL; i++)
        cr_expect_not_null(value_get(properties, common_property(OBJECT_GROUP, i)->name));
    expect_str(v, "state", "Online");
    why = value_get_map(v, "why");
    expect_str(why, "command", "report");
    expect_str(why, "cause", "operation-ended");
    cr_expect(value_get_uint(why, "index", &index) && index == 10);
    cr_expect_eq(value_get(v, "operation")->type, VALUE_NIL);
    cr_expect_not_null(value_get_map(v, "placement"));
    cr_expect_eq(value_get(value_get_map(v, "nowhere"), "why")->type, VALUE_NIL);
    cr_expect_eq(value_get_array(v, "resources")->len, 2u);
    stage_teardown(&t);
}

static uint64_t group_number(struct stage *t, const char *key)
{
    uint64_t n = 0;

    view_group(&t->view, the_group(t), true, &t->to.sink);
    cr_assert(value_get_uint(written(t), key, &n), "%s", key);
    return n;
}

static void lose(struct stage *t, uint32_t id)
{
    apply(t,
          &(struct command){.kind = COMMAND_NODE_DOWN,
                            .node_down = {.node = id,
                                          .incarnation = cluster_node(t->cluster, id)->incarnation,
                                          .cause = CAUSE_NODE_STOPPED}});
}

Test(views, a_group_says_until_when_a_cold_start_waits_for_its_owner)
{
    struct stage t;

    stage_setup(&t);
    lose(&t, 2);
    lose(&t, 1);
    cr_expect_eq(group_number(&t, "cold_start_at_ms"), 0u);
    apply(&t, &(struct command){.kind = COMMAND_NODE_UP,
                                .name = "b",
                                .node_up = {.disk = "folder", .node = 2, .levels.max = LEVEL_MAX}});
    cr_expect_eq(group_number(&t, "cold_start_at_ms"), t.now_ms + 5000);
    apply(&t, &(struct command){.kind = COMMAND_NODE_UP,
                                .name = "a",
                                .node_up = {.disk = "folder", .node = 1, .levels.max = LEVEL_MAX}});
    cr_expect_eq(group_number(&t, "cold_start_at_ms"), 0u);
    stage_teardown(&t);
}

Test(views, a_failure_says_what_comes_next)
{
    struct stage t;
    const struct value *v, *recovery;
    uint64_t in_ms = 0;

    stage_setup(&t);
    report(&t, "db", REPORT_FAILED);
    view_group(&t.view, the_group(&t), true, &t.to.sink);
    v = written(&t);
    cr_expect(value_get(v, "recovers")->boolean);
    recovery = value_get_map(&value_get_array(v, "resources")->items[1], "recovery");
    expect_str(recovery, "step", "restart");
    expect_str(recovery, "node", "a");
    cr_expect(value_get_uint(recovery, "in_ms", &in_ms) && in_ms == 500, "RestartDelay");
    stage_teardown(&t);
}

Test(views, a_running_group_says_that_its_failovers_are_used_up)
{
    struct property never = {
        .name = (char *)"RestartThreshold", .type = PROPERTY_DWORD, .dword = 0};
    struct stage t;
    const struct value *used;
    uint64_t count = 0, since_ms = 0, until_ms = 0;

    stage_setup(&t);
    apply(&t, &(struct command){
                  .kind = COMMAND_RESOURCE_SET, .name = "db", .settings.properties = {&never, 1}});
    apply(&t, &(struct command){
                  .kind = COMMAND_RESOURCE_SET,
                  .name = "db",
                  .settings.properties = {&(struct property){.name = (char *)"RetryPeriodOnFailure",
                                                             .type = PROPERTY_DWORD,
                                                             .dword = 3600000},
                                          1}});
    view_groups(&t.view, &t.to.sink);
    cr_expect_eq(value_get(&written(&t)->items[0], "failovers_used_up")->type, VALUE_NIL);
    report(&t, "db", REPORT_FAILED);
    since_ms = t.now_ms;
    report(&t, "ip", REPORT_OFFLINE);
    report(&t, "ip", REPORT_ONLINE);
    report(&t, "db", REPORT_ONLINE);
    view_groups(&t.view, &t.to.sink);
    used = value_get_map(&written(&t)->items[0], "failovers_used_up");
    cr_assert_not_null(used);
    cr_expect(value_get_uint(used, "count", &count) && count == 1);
    cr_expect(value_get_uint(used, "until_ms", &until_ms));
    cr_expect_eq(until_ms, since_ms + UINT64_C(6) * 3600 * 1000);
    stage_teardown(&t);
}

Test(views, a_group_in_a_list_is_short)
{
    struct stage t;
    const struct value *v;

    stage_setup(&t);
    view_groups(&t.view, &t.to.sink);
    cr_expect_lt(t.bytes.len, 400u, "%zu bytes: there may be 8192 of them", t.bytes.len);
    v = written(&t);
    cr_expect_null(value_get(&v->items[0], "properties"));
    stage_teardown(&t);
}

Test(views, an_operation_tells_where_from_and_where_to)
{
    struct stage t;
    const struct value *v;
    bool cancelled = true;

    stage_setup(&t);
    view_operations(&t.view, &t.to.sink);
    cr_expect_eq(written(&t)->len, 0u);
    apply(&t, &(struct command){.kind = COMMAND_GROUP_MOVE, .name = "g", .operate.target = "b"});
    view_operations(&t.view, &t.to.sink);
    v = written(&t);
    cr_assert_eq(v->len, 1u);
    expect_str(&v->items[0], "group", "g");
    expect_str(&v->items[0], "kind", "move");
    expect_str(&v->items[0], "source", "a");
    expect_str(&v->items[0], "target", "b");
    expect_str(&v->items[0], "cause", "requested-move");
    view_group(&t.view, the_group(&t), false, &t.to.sink);
    v = written(&t);
    expect_str(value_get_map(v, "operation"), "target", "b");
    value_get_bool(value_get_map(v, "operation"), "cancelled", &cancelled);
    cr_expect_not(cancelled);
    apply(&t, &(struct command){.kind = COMMAND_GROUP_CANCEL, .name = "g"});
    view_group(&t.view, the_group(&t), false, &t.to.sink);
    v = written(&t);
    value_get_bool(value_get_map(v, "operation"), "cancelled", &cancelled);
    cr_expect(cancelled);
    stage_teardown(&t);
}

/* Give a command for the group, and get the id of its operation. */
static uint64_t begin(struct stage *t, enum command_kind kind, uint32_t flags)
{
    apply(t, &(struct command){.kind = kind, .name = "g", .operate.flags = flags});
    return cluster_index(t->cluster);
}

static const struct value *expect_ended(struct stage *t, uint64_t id, const char *outcome)
{
    const struct value *v;

    cr_assert(view_finished_operation(&t->view, id, &t->to.sink));
    v = written(t);
    expect_str(v, "outcome", outcome);
    return v;
}

Test(views, an_operation_that_has_ended_is_told_while_its_end_is_kept)
{
    const struct value *v;
    struct stage t;

    stage_setup(&t);
    uint64_t id = begin(&t, COMMAND_GROUP_OFFLINE, 0), since_ms = t.now_ms;
    report(&t, "db", REPORT_OFFLINE);
    report(&t, "ip", REPORT_OFFLINE);
    uint64_t ended_ms = t.now_ms;
    view_events(&t.view, 0, UINT64_MAX, 1, false, &t.to.sink);
    cr_expect_eq(value_number(&written(&t)->items[0], "operation"), id);
    begin(&t, COMMAND_GROUP_ONLINE, 0);
    v = expect_ended(&t, id, "done");
    expect_str(v, "state", "Offline");
    cr_expect_eq(value_number(v, "since_ms"), since_ms);
    cr_expect_eq(value_number(v, "ended_ms"), ended_ms);
    cr_expect_not(view_finished_operation(&t.view, 0, &t.to.sink));
    cr_expect_not(view_finished_operation(&t.view, id + 1, &t.to.sink), "a report is no operation");

    for (unsigned i = 0; i < EVENTS_MAX && cluster_event(t.cluster, 0)->index <= id; i++)
        apply(&t, &(struct command){.kind = i % 2 ? COMMAND_NODE_RESUME : COMMAND_NODE_PAUSE,
                                    .name = "b"});
    cr_expect_eq(value_number(expect_ended(&t, id, "done"), "since_ms"), 0u);
    for (unsigned i = 0; i < 20; i++)
        apply(&t, &(struct command){.kind = i % 2 ? COMMAND_NODE_RESUME : COMMAND_NODE_PAUSE,
                                    .name = "b"});
    cr_expect_not(view_finished_operation(&t.view, id, &t.to.sink));
    stage_teardown(&t);
}

Test(views, the_call_for_a_set_is_one_operation)
{
    const struct property copies = {.name = (char *)"Copies", .type = PROPERTY_DWORD, .dword = 2};
    struct stage t;

    stage_setup(&t);
    apply(&t, &(struct command){.kind = COMMAND_GROUP_CREATE,
                                .name = "web",
                                .settings.properties = {&copies, 1}});
    apply(&t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                .name = "r",
                                .settings = {.group = "web", .type = "Dummy"}});
    apply(&t, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = "web"});
    uint64_t id = cluster_index(t.cluster);
    view_operations(&t.view, &t.to.sink);
    const struct value *list = written(&t);
    cr_assert_eq(list->len, 1u);
    expect_str(&list->items[0], "group", "web");
    report(&t, "r@a", REPORT_ONLINE);
    report(&t, "r@b", REPORT_ONLINE);
    expect_str(expect_ended(&t, id, "done"), "group", "web");
    stage_teardown(&t);
}

Test(views, an_operation_that_did_not_do_its_work_is_not_done)
{
    struct stage t;
    uint64_t id;

    stage_setup(&t);
    report(&t, "db", REPORT_LOCKED);
    id = begin(&t, COMMAND_GROUP_MOVE, GROUP_MOVE_QUEUE_ENABLED);
    begin(&t, COMMAND_GROUP_CANCEL, 0);
    expect_ended(&t, id, "cancelled");
    report(&t, "db", REPORT_UNLOCKED);

    id = begin(&t, COMMAND_GROUP_OFFLINE, 0);
    report(&t, "db", REPORT_STAYS_ONLINE);
    cr_expect_neq(value_number(expect_ended(&t, id, "failed"), "code"), 0u);

    id = begin(&t, COMMAND_GROUP_MOVE, 0);
    lose(&t, 1);
    expect_ended(&t, id, "aborted");
    stage_teardown(&t);
}

Test(views, an_operation_that_gives_way_to_a_failover_is_not_done)
{
    struct stage t;

    stage_setup(&t);
    begin(&t, COMMAND_GROUP_OFFLINE, 0);
    report(&t, "db", REPORT_OFFLINE);
    report(&t, "ip", REPORT_OFFLINE);
    uint64_t id = begin(&t, COMMAND_GROUP_ONLINE, 0);
    report(&t, "ip", REPORT_CANNOT_ONLINE_HERE);
    cr_assert_neq(the_group(&t)->operation.id, id);
    expect_str(expect_ended(&t, id, "aborted"), "state", "Pending");
    stage_teardown(&t);
}

Test(views, events_name_a_node_that_was_evicted)
{
    struct stage t;
    const struct value *v;
    uint32_t named = 0;

    stage_setup(&t);
    apply(&t, &(struct command){.kind = COMMAND_GROUP_MOVE, .name = "g", .operate.target = "b"});
    report(&t, "db", REPORT_OFFLINE);
    report(&t, "ip", REPORT_OFFLINE);
    report(&t, "ip", REPORT_ONLINE);
    report(&t, "db", REPORT_ONLINE);
    cr_assert_eq(apply(&t, &(struct command){.kind = COMMAND_NODE_EVICT, .name = "a"}), 0);
    cr_assert_null(cluster_node(t.cluster, 1));
    view_events(&t.view, 0, UINT64_MAX, 1000, true, &t.to.sink);
    v = written(&t);
    for (uint32_t i = 0; i < v->len; i++)
        named += value_is_str(value_get(&v->items[i], "name"), "db") &&
                 value_is_str(value_get(&v->items[i], "node"), "a");
    cr_expect_geq(named, 3u, "it started there, and was stopped: %u", named);
    cr_expect_null(cluster_node_name(t.cluster, 0));
    cr_expect_null(cluster_node_name(t.cluster, 9), "there never was one");
    stage_teardown(&t);
}

Test(views, a_resource_tells_what_it_needs_and_where_it_may_run)
{
    static const char *const owners[] = {"b"};
    struct stage t;
    const struct value *v;

    stage_setup(&t);
    view_resource(&t.view, cluster_resource_by_name(t.cluster, "db"), &t.to.sink);
    v = written(&t);
    expect_str(v, "expression", "[ip]");
    cr_expect_eq(value_get(v, "possible")->type, VALUE_NIL, "all nodes");
    for (unsigned i = 0; common_property(OBJECT_RESOURCE, i) != NULL; i++)
        cr_expect_not_null(
            value_get(value_get_map(v, "properties"), common_property(OBJECT_RESOURCE, i)->name));
    if (apply(&t, &(struct command){.kind = COMMAND_RESOURCE_SET,
                                    .name = "ip",
                                    .settings = {.owners = {owners, 1}, .has_owners = true}}) ==
        0) {
        view_resource(&t.view, cluster_resource_by_name(t.cluster, "ip"), &t.to.sink);
        v = written(&t);
        cr_expect_eq(value_get(v, "expression")->type, VALUE_NIL);
    }
    stage_teardown(&t);
}

Test(views, nodes_and_the_cluster_have_all_common_properties)
{
    struct property offset = {
        .name = (char *)"UtcOffset", .type = PROPERTY_DWORD, .dword = (uint32_t)-60};
    struct stage t;
    const struct value *v, *p;

    stage_setup(&t);
    view_nodes(&t.view, &t.to.sink);
    v = written(&t);
    cr_assert_eq(v->len, 2u);
    for (unsigned i = 0; common_property(OBJECT_NODE, i) != NULL; i++)
        cr_expect_not_null(value_get(value_get_map(&v->items[0], "properties"),
                                     common_property(OBJECT_NODE, i)->name));
    expect_str(&v->items[0], "drain", "not-initiated");
    cr_assert_eq(apply(&t, &(struct command){.kind = COMMAND_CLUSTER_SET,
                                             .settings.properties = {&offset, 1}}),
                 0u);
    view_settings(&t.view, &t.to.sink);
    p = value_get(value_get_map(written(&t), "properties"), "UtcOffset");
    cr_assert(p->type == VALUE_INT && p->integer == -60, "signed, as people write it");
    stage_teardown(&t);
}

Test(views, a_type_says_what_its_numbers_mean)
{
    const struct value *v, *own, *common;
    struct stage t;
    uint32_t number = 0;

    stage_setup(&t);
    view_type(&t.view, type_find("process"), &t.to.sink);
    v = written(&t);
    common = value_get_array(v, "common_properties");
    cr_assert_eq(common->len, value_get_array(v, "common")->len);
    expect_str(&common->items[0], "name", "RestartAction");
    expect_str(&common->items[0], "default", "2");
    cr_expect(value_get_u32(value_get_map(&common->items[0], "words"), "failover", &number));
    cr_expect_eq(number, 2u);
    own = value_get_array(v, "properties");
    for (uint32_t i = 0; i < own->len; i++)
        if (value_is_str(value_get(&own->items[i], "name"), "StopTimeout"))
            expect_str(&own->items[i], "unit", "ms");
    stage_teardown(&t);
}

Test(views, why_has_everything_in_one_answer)
{
    struct stage t;
    const struct value *v;

    stage_setup(&t);
    view_why_group(&t.view, the_group(&t), NULL, &t.to.sink);
    v = written(&t);
    expect_str(v, "kind", "group");
    expect_str(value_get_map(v, "node"), "name", "a");
    cr_expect_not_null(value_get_array(value_get_map(v, "group"), "resources"));
    view_why_group(&t.view, the_group(&t), cluster_resource_by_name(t.cluster, "db"), &t.to.sink);
    v = written(&t);
    expect_str(v, "kind", "resource");
    expect_str(v, "resource", "db");
    view_why_node(&t.view, cluster_node(t.cluster, 1), &t.to.sink);
    v = written(&t);
    expect_str(v, "kind", "node");
    cr_assert_eq(value_get_array(v, "groups")->len, 1u);
    expect_str(&value_get_array(v, "groups")->items[0], "name", "g");
    view_why_node(&t.view, cluster_node(t.cluster, 2), &t.to.sink);
    cr_expect_eq(value_get_array(written(&t), "groups")->len, 0u);
    stage_teardown(&t);
}

Test(views, events_name_their_command)
{
    struct stage t;
    const struct value *v;

    stage_setup(&t);
    view_events(&t.view, 0, UINT64_MAX, 100, true, &t.to.sink);
    v = written(&t);
    cr_assert_gt(v->len, 5u);
    expect_str(&v->items[v->len - 1], "command", "report");
    expect_str(&v->items[v->len - 1], "name", "g");
    view_whatif_event(&t.view, cluster_event(t.cluster, 0), 77, &t.to.sink);
    v = written(&t);
    cr_expect_not_null(value_get(v, "after_ms"));
    stage_teardown(&t);
}

Test(views, reasons_name_the_node_and_the_resource)
{
    const struct value *v;
    struct stage t;

    stage_setup(&t);
    apply(&t,
          &(struct command){
              .kind = COMMAND_NODE_LEAVING,
              .node_leaving = {.node = 1, .incarnation = cluster_node(t.cluster, 1)->incarnation}});
    view_group(&t.view, the_group(&t), true, &t.to.sink);
    v = written(&t);
    expect_str(value_get_map(v, "why"), "cause_text", "a is about to stop");
    expect_str(value_get_map(v, "operation"), "cause_text", "a is about to stop");
    report(&t, "db", REPORT_OFFLINE);
    report(&t, "ip", REPORT_OFFLINE);
    view_group(&t.view, the_group(&t), true, &t.to.sink);
    v = written(&t);
    expect_str(v, "owner", "b");
    v = value_get_map(value_get_map(v, "placement"), "why");
    expect_str(v, "cause_text", "a is about to stop");
    report(&t, "ip", REPORT_CANNOT_ONLINE_ANYWHERE);
    view_group(&t.view, the_group(&t), true, &t.to.sink);
    v = value_get_map(written(&t), "why");
    expect_str(v, "cause_text", "ip has failed, and no recovery is in progress");
    view_group(&t.view, the_group(&t), true, &t.to.sink);
    v = value_get_map(value_get_map(written(&t), "placement"), "why");
    expect_str(v, "cause_text", "a was about to stop");
    stage_teardown(&t);
}

/* It is not so that none could take it. */
Test(views, a_group_tells_that_it_waits_for_a_budget)
{
    static const char text[] =
        "other nodes wait for the TerminateBudget: a may still be stopping it";
    char name[] = "TerminateBudget";
    struct property budget = {.name = name, .type = PROPERTY_DWORD, .dword = 5000};
    const struct value *v;
    const struct node *owner;
    struct stage t;
    bool told = false;

    stage_setup(&t);
    apply(&t, &(struct command){
                  .kind = COMMAND_RESOURCE_CREATE,
                  .name = "slow",
                  .settings = {.group = "g", .type = "Dummy", .properties = {&budget, 1}}});
    apply(&t, &(struct command){.kind = COMMAND_RESOURCE_ONLINE, .name = "slow"});
    owner = cluster_node(t.cluster, the_group(&t)->owner);
    apply(&t, &(struct command){.kind = COMMAND_NODE_DOWN,
                                .node_down = {.node = owner->id,
                                              .incarnation = owner->incarnation,
                                              .renewed_seq = UINT64_MAX,
                                              .cause = CAUSE_NODE_LEASE_EXPIRED}});
    view_group(&t.view, the_group(&t), true, &t.to.sink);
    v = value_get_map(value_get_map(written(&t), "nowhere"), "why");
    expect_str(v, "cause", "no-other-node");
    expect_str(v, "cause_text", text);
    view_events(&t.view, 0, UINT64_MAX, 100, false, &t.to.sink);
    v = written(&t);
    for (uint32_t i = 0; i < v->len; i++)
        told |= value_is_str(value_get(&v->items[i], "cause_text"), text);
    cr_expect(told);
    stage_teardown(&t);
}

static void expect_reason(struct stage *t, const char *state, const char *text)
{
    const struct value *v;

    view_group(&t->view, the_group(t), true, &t->to.sink);
    v = written(t);
    expect_str(v, "state", state);
    expect_str(value_get_map(v, "why"), "cause_text", text);
}

Test(views, a_group_is_as_it_is_for_reasons_that_are_true_of_it)
{
    struct stage t;

    stage_setup(&t);
    expect_reason(&t, "Online", "it started successfully");
    apply(&t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                .name = "x",
                                .settings = {.group = "g", .type = "Dummy"}});
    expect_reason(&t, "PartialOnline", "a resource was created in the group");
    apply(&t, &(struct command){.kind = COMMAND_RESOURCE_DELETE, .name = "x"});
    expect_reason(&t, "Online", "one of the group's resources was deleted");
    stage_teardown(&t);
}

/* It depends on nothing: `db`, which stops for it, does. */
Test(views, a_group_names_the_resource_that_failed_itself)
{
    char name[] = "RestartAction";
    struct property never = {.name = name, .type = PROPERTY_DWORD, .dword = 0};
    struct stage t;

    stage_setup(&t);
    report(&t, "ip", REPORT_FAILED);
    expect_reason(&t, "Failed", "ip failed");
    stage_teardown(&t);

    /* Nor has `db` failed, though its end is what the start ends with. */
    stage_setup(&t);
    apply(&t, &(struct command){
                  .kind = COMMAND_RESOURCE_SET, .name = "ip", .settings.properties = {&never, 1}});
    apply(&t, &(struct command){.kind = COMMAND_GROUP_OFFLINE, .name = "g"});
    report(&t, "db", REPORT_OFFLINE);
    report(&t, "ip", REPORT_OFFLINE);
    apply(&t, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = "g"});
    report(&t, "ip", REPORT_ONLINE);
    report(&t, "ip", REPORT_FAILED);
    report(&t, "db", REPORT_OFFLINE);
    cr_assert_eq(the_group(&t)->why.command, COMMAND_REPORT);
    expect_reason(&t, "Failed", "ip has failed, and no recovery is in progress");
    stage_teardown(&t);
}

Test(views, what_runs_again_tells_how_it_had_failed)
{
    struct stage t;
    const struct value *failures;

    stage_setup(&t);
    report(&t, "db", REPORT_FAILED);
    view_why_group(&t.view, the_group(&t), NULL, &t.to.sink);
    cr_expect_eq(value_get_array(written(&t), "failures")->len, 0u, "its state tells it");
    t.now_ms += 1000;
    apply(&t, &(struct command){.kind = COMMAND_TICK});
    report(&t, "db", REPORT_ONLINE);
    view_why_group(&t.view, the_group(&t), NULL, &t.to.sink);
    failures = value_get_array(written(&t), "failures");
    cr_assert_eq(failures->len, 1u);
    expect_str(&failures->items[0], "resource", "db");
    expect_str(&failures->items[0], "node", "a");
    stage_teardown(&t);
}
