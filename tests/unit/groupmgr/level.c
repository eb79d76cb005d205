/* The functional level: who may come up, when it is raised, what waits for it. */
#include <string.h>

#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

/* A cluster founded at level 1, with nodes A B C that know `a`, `b` and `c`. */
static struct cluster *founded(uint32_t a, uint32_t b, uint32_t c)
{
    const uint32_t levels[] = {a, b, c};
    static const char *const names[] = {"A", "B", "C"};
    struct cluster *cluster = cluster_new();
    struct reply reply;

    cluster_apply(cluster, 1000, &(struct command){.kind = COMMAND_CLUSTER_INIT, .name = "w"},
                  &reply);
    for (uint32_t i = 0; i < 3; i++) {
        cluster_apply(cluster, 1000,
                      &(struct command){.kind = COMMAND_NODE_UP,
                                        .name = names[i],
                                        .node_up = {.node = i + 1,
                                                    .disk = names[i],
                                                    .levels.max = levels[i],
                                                    .levels.min = LEVEL_MIN}},
                      &reply);
        cr_assert_eq(reply.code, 0, "%s", reply.detail);
    }
    return cluster;
}

static struct reply raise_to(struct cluster *c, uint32_t level)
{
    struct reply reply;

    cluster_apply(c, 2000, &(struct command){.kind = COMMAND_CLUSTER_LEVEL, .cluster.level = level},
                  &reply);
    cluster_check(c);
    return reply;
}

static struct reply node_up(struct cluster *c, uint32_t id, const char *name, uint32_t level)
{
    struct reply reply;

    cluster_apply(c, 3000,
                  &(struct command){.kind = COMMAND_NODE_UP,
                                    .name = name,
                                    .node_up = {.node = id, .disk = name, .levels.max = level}},
                  &reply);
    cluster_check(c);
    return reply;
}

Test(level, a_new_cluster_has_that_of_its_founder)
{
    struct world w;

    world_setup(&w, "A B; db");
    cr_assert_eq(cluster_level(w.cluster), LEVEL_MAX);
    world_teardown(&w);
    struct cluster *c = founded(2, 2, 2); /* By one that knows no levels. */
    cr_assert_eq(cluster_level(c), 1);
    cr_assert_eq(highest_common_level(c), 2);
    cluster_free(c);
}

Test(level, founding_waits_for_nobody_and_leaves_nobody_behind)
{
    struct cluster *c = cluster_new();
    struct reply reply;

    cr_assert_eq(node_up(c, 1, "A", 1).code, 0);
    cluster_apply(c, 1000,
                  &(struct command){.kind = COMMAND_CLUSTER_INIT, .name = "w", .cluster.level = 2},
                  &reply);
    cr_assert_eq(cluster_level(c), 1);
    cluster_check(c);
    cluster_free(c);
}

Test(level, raised_only_when_all_know_it)
{
    struct cluster *c = founded(2, 1, 0);
    uint64_t before = cluster_objects_digest(c);
    struct reply reply = raise_to(c, 2);

    cr_assert_eq(reply.code, ERROR_CLUSTER_UPGRADE_INCOMPLETE);
    cr_assert_not_null(strstr(reply.detail, "B (1), C (1)"), "%s", reply.detail);
    cr_assert_null(strstr(reply.detail, "A ("));
    cr_assert_eq(cluster_objects_digest(c), before);
    cr_assert_eq(raise_to(c, 0).code, 0); /* To what all know: it is there. */
    cr_assert_eq(cluster_level(c), 1);
    cr_assert_eq(node_up(c, 2, "B", 2).code, 0);
    cr_assert_eq(node_up(c, 3, "C", 3).code, 0);
    cr_assert_eq(raise_to(c, 0).code, 0);
    cr_assert_eq(cluster_level(c), 2);
    cr_assert_neq(cluster_objects_digest(c), before);
    cr_assert_eq(raise_to(c, 2).code, 0); /* Twice is once. */
    cr_assert_eq(raise_to(c, 1).code, ERROR_INVALID_PARAMETER);
    cr_assert_eq(raise_to(c, 3).code, ERROR_CLUSTER_UPGRADE_INCOMPLETE);
    cluster_free(c);
}

Test(level, the_last_word_of_one_that_is_down_counts)
{
    struct cluster *c = founded(2, 2, 1);
    struct reply reply;

    cluster_apply(c, 2000,
                  &(struct command){.kind = COMMAND_NODE_DOWN,
                                    .node_down = {.node = 3,
                                                  .incarnation = cluster_node(c, 3)->incarnation,
                                                  .cause = CAUSE_NODE_STOPPED}},
                  &reply);
    cr_assert_eq(reply.code, 0);
    reply = raise_to(c, 0);
    cr_assert_eq(cluster_level(c), 1);
    reply = raise_to(c, 2);
    cr_assert_not_null(strstr(reply.detail, "C (1, down)"), "%s", reply.detail);
    cluster_apply(c, 2000, &(struct command){.kind = COMMAND_NODE_EVICT, .name = "C"}, &reply);
    cr_assert_eq(reply.code, 0);
    cr_assert_eq(raise_to(c, 2).code, 0);
    cluster_free(c);
}

Test(level, who_does_not_know_it_can_neither_come_up_nor_join)
{
    struct cluster *c = founded(2, 2, 2);
    struct command join = {.kind = COMMAND_NODE_JOIN,
                           .name = "D",
                           .join = {.address = "d:1", .disk = "d", .levels.max = 1}};
    struct reply reply;

    raise_to(c, 2);
    reply = node_up(c, 3, "C", 1);
    cr_assert_eq(reply.code, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    cr_assert_not_null(strstr(reply.detail, "knows functional level 1 at most"));
    cr_assert_eq(cluster_node(c, 3)->level_max, 2);
    cr_assert_eq(node_up(c, 3, "C", 0).code, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    cluster_apply(c, 3000, &join, &reply);
    cr_assert_eq(reply.code, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    cr_assert_null(cluster_node_by_name(c, "D"));
    /* One that has unlearned the old level is too new. */
    join.join.levels.max = 4;
    join.join.levels.min = 3;
    cluster_apply(c, 3000, &join, &reply);
    cr_assert_eq(reply.code, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    join.join.levels.min = 5;
    cluster_apply(c, 3000, &join, &reply);
    cr_assert_eq(reply.code, ERROR_INVALID_PARAMETER);
    join.join.levels.min = 2;
    cluster_apply(c, 3000, &join, &reply);
    cr_assert_eq(reply.code, 0);
    cr_assert_eq(cluster_node_by_name(c, "D")->level_max, 4);
    cluster_free(c);
}

Test(level, a_snapshot_of_an_unknown_level_is_told_apart_from_a_damaged_one)
{
    struct cluster *c = founded(LEVEL_MAX + 1, LEVEL_MAX + 1, LEVEL_MAX + 1), *copy;
    struct arena a = {0};

    raise_to(c, LEVEL_MAX);
    cr_assert_eq(cluster_read(tree_of_cluster(c, &a), &copy), 0);
    cr_assert_eq(cluster_level(copy), LEVEL_MAX);
    cr_assert_eq(cluster_digest(copy), cluster_digest(c));
    cluster_free(copy);
    raise_to(c, LEVEL_MAX + 1);
    cr_assert_eq(cluster_read(tree_of_cluster(c, &a), &copy), ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    arena_release(&a);
    cluster_free(c);
}

static struct reply set_budget(struct cluster *c)
{
    struct property budget = {
        .name = (char *)"TerminateBudget", .type = PROPERTY_DWORD, .dword = 700};
    struct command set = {
        .kind = COMMAND_RESOURCE_SET, .name = "r", .settings.properties = {&budget, 1}};
    struct reply reply;

    cluster_apply(c, 4000, &set, &reply);
    cluster_check(c);
    return reply;
}

/* As older builds take it, whatever this one knows of it: all replicas stay equal. */
Test(level, a_later_property_is_unknown_and_not_refused)
{
    struct cluster *c = founded(2, 2, 2), *copy;
    struct property budget = {.name = (char *)"TerminateBudget", .type = PROPERTY_DWORD};
    struct command set = {
        .kind = COMMAND_RESOURCE_SET, .name = "r", .settings.properties = {&budget, 1}};
    struct property now = {0};
    struct arena a = {0};
    struct reply reply;

    cluster_apply(c, 2000, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "g"}, &reply);
    cluster_apply(c, 2000,
                  &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                    .name = "r",
                                    .settings = {.group = "g", .type = "dummy"}},
                  &reply);
    cr_assert_eq(check_command_functional_level(c, &set, &reply),
                 ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    cr_assert_not_null(strstr(reply.detail, "TerminateBudget needs functional level 2"));
    cr_assert_eq(set_budget(c).code, 0);
    const struct resource *r = cluster_resource_by_name(c, "r");
    cr_assert_eq(r->property_count, 1);
    cr_assert_eq(cluster_read(tree_of_cluster(c, &a), &copy), 0);
    cr_assert_eq(cluster_digest(copy), cluster_digest(c));
    cluster_free(copy);

    cr_assert_eq(raise_to(c, 2).code, 0);
    cr_assert_eq(check_command_functional_level(c, &set, &reply), 0);
    cr_assert_eq(set_budget(c).code, 0);
    r = cluster_resource_by_name(c, "r");
    if (property_is_common("TerminateBudget")) {
        cr_assert_eq(r->property_count, 0); /* What was taken for a private one is gone. */
        cr_assert(common_property_value(OBJECT_RESOURCE, r, "TerminateBudget", &now));
        cr_assert_eq(now.dword, 700);
    }
    arena_release(&a);
    cluster_free(c);
}

/* Clients may be faster than the first leader. */
/* Answers are remembered, so below that level they are those of older builds. */
Test(level, a_witness_is_told_as_such_where_a_group_is_to_go_there)
{
    struct cluster *c = founded(3, 3, 3);
    const struct command moves[] = {
        {.kind = COMMAND_GROUP_MOVE, .name = "g", .operate.target = "D"},
        {.kind = COMMAND_NODE_PAUSE, .name = "A", .pause = {.drain = true, .target = "D"}}};
    struct reply reply;

    cluster_apply(
        c, 1000,
        &(struct command){
            .kind = COMMAND_NODE_UP,
            .name = "D",
            .node_up = {.node = 4, .disk = "D", .levels.max = 3, .flags = NODE_UP_WITNESS}},
        &reply);
    cr_assert_eq(reply.code, 0, "%s", reply.detail);
    cluster_apply(c, 1000, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "g"}, &reply);
    for (uint32_t level = 2; level <= 3; level++) {
        cr_assert_eq(raise_to(c, level).code, 0);
        for (size_t i = 0; i < sizeof moves / sizeof moves[0]; i++) {
            cluster_apply(c, 3000, &moves[i], &reply);
            cr_expect_eq(reply.code, ERROR_NODE_CANT_HOST_RESOURCE);
            cr_expect_str_eq(reply.detail,
                             level < 3 ? "D" : "D is a witness: it votes and owns no groups");
        }
    }
    cluster_free(c);
}

Test(level, the_state_says_when_a_lease_was_lost)
{
    for (uint32_t level = 2; level <= 3; level++) {
        struct cluster *c = founded(3, 3, 3);
        struct reply reply;

        cr_assert_eq(raise_to(c, level).code, 0);
        cluster_apply(
            c, 3000,
            &(struct command){.kind = COMMAND_NODE_DOWN,
                              .node_down = {.node = 2,
                                            .incarnation = cluster_node(c, 2)->incarnation,
                                            .renewed_seq = UINT64_MAX,
                                            .cause = CAUSE_NODE_LEASE_EXPIRED,
                                            .silent_ms = 2000}},
            &reply);
        cr_assert_eq(reply.code, 0, "%s", reply.detail);
        cr_expect_eq(cluster_node(c, 2)->lapse.down_ms, level < 3 ? 0u : 3000u);
        cluster_free(c);
    }
}

/* Above level 2 a resource's properties have a digest of their own. */
Test(level, a_copy_that_is_read_has_the_same_digest_before_and_after)
{
    const struct property command_line = {
        .name = "CommandLine", .type = PROPERTY_SZ, .text = "true", .text_len = 4};
    struct cluster *c = founded(LEVEL_MAX, LEVEL_MAX, LEVEL_MAX), *copy;
    struct arena a = {0};
    struct reply reply;

    raise_to(c, 2);
    cluster_apply(c, 3000, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "db"}, &reply);
    cluster_apply(
        c, 3000,
        &(struct command){
            .kind = COMMAND_RESOURCE_CREATE,
            .name = "app",
            .settings = {.group = "db", .type = "process", .properties = {&command_line, 1}}},
        &reply);
    cr_assert_eq(reply.code, 0, "%s", reply.detail);
    for (uint32_t level = 2; level <= LEVEL_MAX; level++) {
        raise_to(c, level);
        cr_assert_eq(cluster_read(tree_of_cluster(c, &a), &copy), 0);
        cr_expect_eq(cluster_digest(copy), cluster_digest(c), "at level %u", level);
        cluster_free(copy);
    }
    arena_release(&a);
    cluster_free(c);
}

Test(level, what_was_set_before_the_cluster_was_founded_becomes_what_it_was_meant_to_be)
{
    struct property said[] = {
        {.name = (char *)"TerminateBudget", .type = PROPERTY_DWORD, .dword = 900},
        {.name = (char *)"SelfFencing",
         .type = PROPERTY_SZ,
         .text = (char *)"maybe",
         .text_len = 5}};
    struct cluster *c = cluster_new(), *copy;
    struct property now = {0};
    struct arena a = {0};
    struct reply reply;

    cluster_apply(c, 1000,
                  &(struct command){.kind = COMMAND_NODE_UP,
                                    .name = "A",
                                    .node_up = {.node = 1, .disk = "A", .levels = {LEVEL_MIN, 2}}},
                  &reply);
    cluster_apply(c, 1000, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "g"}, &reply);
    cluster_apply(
        c, 1000,
        &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                          .name = "r",
                          .settings = {.group = "g", .type = "dummy", .properties = {said, 2}}},
        &reply);
    cr_assert_eq(reply.code, 0, "%s", reply.detail);
    cr_assert_eq(cluster_resource_by_name(c, "r")->property_count, 2);
    cluster_apply(c, 1000,
                  &(struct command){.kind = COMMAND_CLUSTER_INIT, .name = "w", .cluster.level = 2},
                  &reply);
    cluster_check(c);
    cr_assert_eq(cluster_level(c), 2);
    const struct resource *r = cluster_resource_by_name(c, "r");
    cr_assert_eq(r->property_count, 0);
    cr_assert(common_property_value(OBJECT_RESOURCE, r, "TerminateBudget", &now));
    cr_assert_eq(now.dword, 900);
    cr_assert(common_property_value(OBJECT_RESOURCE, r, "SelfFencing", &now));
    cr_assert_eq(now.dword, 0, "no number, so it stays what it is by itself");
    cr_assert_eq(cluster_read(tree_of_cluster(c, &a), &copy), 0);
    cr_assert_eq(cluster_digest(copy), cluster_digest(c));
    cluster_free(copy);
    arena_release(&a);
    cluster_free(c);
}

Test(level, continuing_without_a_lease_is_refused_below_level_5_with_the_remedy)
{
    struct cluster *c = founded(5, 5, 5);
    struct property action = {.name = (char *)"leaselossaction", .type = PROPERTY_DWORD};
    struct command set = {
        .kind = COMMAND_RESOURCE_SET, .name = "r", .settings.properties = {&action, 1}};
    struct reply reply;

    cr_assert_eq(raise_to(c, 4).code, 0);
    action.dword = LEASE_LOSS_STOP;
    cr_assert_eq(check_command_functional_level(c, &set, &reply), 0);
    action.dword = LEASE_LOSS_CONTINUE;
    cr_assert_eq(check_command_functional_level(c, &set, &reply),
                 ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    cr_assert_not_null(strstr(reply.detail, "LeaseLossAction=continue needs functional level 5"));
    cr_assert_not_null(strstr(reply.detail, "update-level"));
    cr_assert_eq(raise_to(c, 5).code, 0);
    cr_assert_eq(check_command_functional_level(c, &set, &reply), 0);
    cluster_free(c);
}
