/* What the loss of a node is predicted to do: node/status/forecast/prediction.c and forecast.c. */
#include "node/status/forecast/prediction.h"

#include <criterion/criterion.h>
#include <string.h>

#include "net/msgpack.h"
#include "node/calls/server/forecast_child.h"
#include "tests/unit/node/attention_stage.h"

static struct care t;
static struct arena arena;

static void setup(void)
{
    care_setup(&t);
    care_group(&t, "web", NULL, 0);
}

static void teardown(void)
{
    care_teardown(&t);
    arena_release(&arena);
}

TestSuite(prediction, .init = setup, .fini = teardown);

static void give_device(void)
{
    const struct property agent = {.name = arena_printf(&arena, "agent"),
                                   .type = PROPERTY_SZ,
                                   .text = arena_printf(&arena, "fence_test")};
    static const char *const devices[] = {"bmc"};

    care_apply(&t, &(struct command){.kind = COMMAND_FENCE_CREATE,
                                     .name = "bmc",
                                     .settings.properties = {&agent, 1}});
    care_apply(&t, &(struct command){.kind = COMMAND_FENCE_LEVEL,
                                     .name = "a",
                                     .fence_level = {.level = 1, .devices = {devices, 1}}});
}

static void fail_a_fencing(void)
{
    care_apply(&t, &(struct command){.kind = COMMAND_FENCE_NODE, .name = "a"});
    care_apply(&t, &(struct command){.kind = COMMAND_FENCE_RESULT,
                                     .fence_result = {.node = A,
                                                      .incarnation = care_node(&t, A)->incarnation,
                                                      .result = FENCE_RESULT_FAILED,
                                                      .text = "no answer"}});
}

static struct cluster *copy_of_state(void)
{
    struct bytes encoded = BYTES_INIT;
    struct cluster *copy = NULL;
    const struct value *tree;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &encoded);
    cluster_write(t.cluster, &m.sink);
    cr_assert_eq(msgpack_read(encoded.data, encoded.len, &arena, &tree), 0);
    cr_assert_eq(cluster_read(tree, &copy), 0);
    bytes_release(&encoded);
    return copy;
}

/* Expect a dry run and the forecast to agree on the loss of node a. `words` NULL: no sentence. */
static void expect_loss(enum fencing_step step, bool fails_over, const char *words)
{
    struct cluster *copy = copy_of_state(), *second = copy_of_state();
    struct prediction p = {
        .how = {.horizon_ms = REHEARSAL_HORIZON_MS, .commands_max = REHEARSAL_COMMANDS_MAX}};
    const struct command down = make_simulated_node_down_command(cluster_node(copy, A));
    struct forecast f;

    prediction_simulate(&p, copy, &down, 1, &(struct reply){0});
    const char *text = prediction_fencing_text(copy, prediction_find_node_loss(&p, A), &arena);
    cr_expect_eq(prediction_find_node_loss(&p, A)->step, step);
    cr_expect_eq(cluster_group_by_name(copy, "web")->state == GROUP_ONLINE, fails_over);
    cr_expect(words == NULL ? text == NULL : text != NULL && strstr(text, words) != NULL, "%s",
              text != NULL ? text : "no sentence");

    forecast_make(second, NULL, A, &arena, &f);
    cr_expect_eq(f.fencing, step);
    cr_expect_eq(f.fates[FATE_MOVES].count == 1 && f.fencing != FENCING_STEP_BY_HAND, fails_over);
    prediction_release(&p);
    cluster_free(copy);
    cluster_free(second);
}

Test(prediction, required_fencing_needs_a_device_that_has_not_failed)
{
    expect_loss(FENCING_STEP_NONE, true, NULL);
    care_node(&t, A)->fencing_required = 1;
    expect_loss(FENCING_STEP_BY_HAND, false, "Node a has no fence device");
    give_device();
    expect_loss(FENCING_STEP_DEVICE, true, "Node a would be fenced first");
    fail_a_fencing();
    expect_loss(FENCING_STEP_BY_HAND, false, "`holdfast fence confirm a`");
}

Test(prediction, optional_fencing_only_delays_the_failover)
{
    give_device();
    expect_loss(FENCING_STEP_DEVICE, true, "Node a would be fenced first");
    fail_a_fencing();
    expect_loss(FENCING_STEP_NONE, true, "fail over without fencing");
}

Test(prediction, maintenance_stops_the_failover_and_not_the_fencing)
{
    give_device();
    care_apply(&t, &(struct command){.kind = COMMAND_CLUSTER_MAINTENANCE, .maintenance.on = 1});
    expect_loss(FENCING_STEP_DEVICE, false, "would be fenced, although recovery is suspended");
    care_expect(&t, "cluster-maintenance", "but a lost node is still fenced");
}

static void expect_same_groups(const struct fated *found, const struct fated *expected)
{
    cr_assert_eq(found->count, expected->count);
    for (unsigned i = 0; i < expected->count && i < FORECAST_NAMES_MAX; i++) {
        const struct fated_group *a = &found->first[i], *b = &expected->first[i];

        cr_expect_str_eq(a->name, b->name);
        cr_expect_str_eq(a->to != NULL ? a->to : "", b->to != NULL ? b->to : "");
    }
}

Test(prediction, the_child_forecasts_each_node_as_a_decoded_copy_does)
{
    struct forecasts all = {0};
    uint64_t cpu_ms;

    for (unsigned i = 0; i <= FORECAST_NAMES_MAX; i++)
        care_group(&t, arena_printf(&arena, "%0*u", NAME_BYTES_MAX, i), NULL, 0);
    care_set(&t, "everywhere");
    uint64_t digest = cluster_digest(t.cluster);

    cr_assert_eq(forecasts_list_nodes(&all, t.cluster), 7);
    struct fork_snapshot *child = forecast_child_begin(t.cluster, NULL);
    cr_assert(child != NULL && forecast_child_wait(child, &all, &cpu_ms));
    fork_snapshot_free(child);
    cr_expect_eq(cluster_digest(t.cluster), digest);
    cr_expect_eq(all.of[0].fates[FATE_MOVES].count, FORECAST_NAMES_MAX + 2);
    for (unsigned i = 0; i < all.count; i++) {
        struct cluster *copy = copy_of_state();
        struct forecast expected;

        /* If the losses added up, the set would have no copy left after the third. */
        forecast_make(copy, NULL, A + i, &arena, &expected);
        cr_expect_eq(all.of[i].node, A + i);
        for (unsigned fate = 0; fate < FATE_COUNT; fate++)
            expect_same_groups(&all.of[i].fates[fate], &expected.fates[fate]);
        cluster_free(copy);
    }
    arena_release(&all.arena);
}
