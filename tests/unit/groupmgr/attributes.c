/* Attributes and conditions; and random histories of Requires, tracked checks, GivesWay and
 * displacement. */
#include "groupmgr/state/placement/attributes.h"

#include <stdio.h>
#include <stdlib.h>

#include "groupmgr/rules/placement/displace.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/state/placement/affinity.h"
#include "groupmgr/state/placement/tracked_check.h"
#include "groupmgr/state/predicates.h"
#include "tests/lib/draft.h"
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

static uint32_t put(struct world *w, const char *node, const char *name, const char *value,
                    enum attribute_lifetime lifetime)
{
    return world_apply(
        w, &(struct command){.kind = COMMAND_ATTRIBUTE_SET,
                             .name = name,
                             .attribute = {.node = node, .value = value, .lifetime = lifetime}});
}

/* Set the cluster's attribute `a`, by a command that has been through the log's encoding. */
static uint32_t put_if(struct world *w, const char *if_value, const char *value)
{
    const struct draft d = {
        .kind = COMMAND_ATTRIBUTE_SET, .name = "a", .expression = value, .if_value = if_value};
    struct command cmd = draft_command(&d), logged;
    struct arena a = {0};

    check_code(command_read(tree_of_command(&cmd, &a), &a, &logged), 0);
    uint32_t code = world_apply(w, &logged);

    arena_release(&a);
    return code;
}

Test(attributes, a_condition_wants_less_only_of_a_number_that_is_too_high)
{
    static const char *const exceeded[] = {"a=1", "a<2", "a<1", "a<=1", "a!=2"};
    static const char *const others[] = {"a", "a=2", "a=3", "a>2", "a>=3", "a<3", "a!=1", "a=x"};

    for (size_t i = 0; i < sizeof exceeded / sizeof exceeded[0]; i++) {
        cr_expect(attribute_condition_wants_less(exceeded[i], "2"), "%s", exceeded[i]);
        cr_expect_not(attribute_condition_wants_less(exceeded[i], NULL), "%s", exceeded[i]);
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        cr_expect_not(attribute_condition_wants_less(others[i], "2"), "%s", others[i]);
}

Test(attributes, conditions_compare_numbers_as_numbers_and_the_rest_as_text)
{
    static const char *const holding[][2] = {
        {"a", ""},        {"a>=2", "10"},         {"a=1", "01.0"},  {"a=Yes", "yes"},
        {"a!=1", NULL},   {"a<0", "-INFINITY"},   {"a<0", "-0.25"}, {"a>1.25", "1.5"},
        {"a!=1", "text"}, {"#a:b=x=y z", "x=y z"}};
    static const char *const failing[][2] = {
        {"a", NULL},  {"a<1", NULL}, {"a<1", "text"}, {"a>1", "text"},
        {"a=", NULL}, {"a>2", "2"},  {"a!=2", "+2"},  {"a>1", "99999999999999999999"}};
    static const char *const invalid[] = {"",    "=1",  "a==1", "a=>1", "a >= 1",
                                          "a>b", "a>=", "!a",   "a!",   "a<>1"};

    for (size_t i = 0; i < sizeof holding / sizeof holding[0]; i++)
        cr_expect(attribute_condition_is_valid(holding[i][0]) &&
                      attribute_condition_holds(holding[i][0], holding[i][1]),
                  "%s", holding[i][0]);
    for (size_t i = 0; i < sizeof failing / sizeof failing[0]; i++)
        cr_expect_not(attribute_condition_holds(failing[i][0], failing[i][1]), "%s", failing[i][0]);
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++)
        cr_expect_not(attribute_condition_is_valid(invalid[i]), "%s", invalid[i]);
}

Test(attributes, the_shortest_lifetime_is_in_effect)
{
    struct world w;

    world_setup(&w, "A B");
    check_code(world_do(&w, "configure A Attributes a=fixed"), 0);
    check_code(put(&w, "A", "a", "brief", ATTRIBUTE_REBOOT), 0);
    check_code(put(&w, "A", "a", "lasting", ATTRIBUTE_FOREVER), 0);
    check_text(cluster_attribute(w.cluster, 1, "a"), "brief");
    cr_assert_null(cluster_attribute(w.cluster, 0, "a"));
    cr_assert_null(cluster_attribute(w.cluster, 1, "A"));
    world_do(&w, "up A");
    check_text(cluster_attribute(w.cluster, 1, "a"), "lasting");
    check_code(world_do(&w, "configure A Attributes a=fixed"), 0);
    check_text(cluster_attribute(w.cluster, 1, "a"), "fixed");
    world_teardown(&w);
}

Test(attributes, a_conditional_write_needs_the_value_that_its_writer_has_seen)
{
    struct world w;

    world_setup(&w, "A");
    check_code(put(&w, "A", "a", "of the node", ATTRIBUTE_FOREVER), 0);
    check_code(put_if(&w, "of the node", "first"), ERROR_INVALID_DATA);
    cr_assert_null(cluster_attribute(w.cluster, 0, "a"));
    check_code(put_if(&w, "", "first"), 0);
    check_code(put_if(&w, "", "late"), ERROR_INVALID_DATA);
    check_code(put_if(&w, "FIRST", "late"), ERROR_INVALID_DATA);
    check_code(put_if(&w, "first", "second"), 0);
    check_code(put_if(&w, "first", "late"), ERROR_INVALID_DATA);
    check_code(put_if(&w, "first", "second"), ERROR_INVALID_DATA);
    check_text(cluster_attribute(w.cluster, 0, "a"), "second");
    check_code(put_if(&w, NULL, "third"), 0);
    check_text(cluster_attribute(w.cluster, 0, "a"), "third");
    world_teardown(&w);
}

Test(attributes, limits_hold_and_a_full_node_can_still_change_its_values)
{
    char name[16], value[ATTRIBUTE_VALUE_BYTES_MAX + 2] = "";
    struct world w;

    world_setup(&w, "A");
    memset(value, 'x', sizeof value - 1);
    for (unsigned i = 0; i < ATTRIBUTES_MAX; i++) {
        snprintf(name, sizeof name, "a%u", i);
        check_code(put(&w, "A", name, "", ATTRIBUTE_REBOOT), 0);
    }
    check_code(put(&w, "A", "more", "", ATTRIBUTE_REBOOT), ERROR_NOT_ENOUGH_QUOTA);
    check_code(put(&w, "A", name, value, ATTRIBUTE_REBOOT), ERROR_INVALID_PARAMETER);
    check_code(put(&w, "A", name, value + 1, ATTRIBUTE_REBOOT), 0);
    world_teardown(&w);
}

/* -------------------------------------------------------- random histories */

static unsigned draw(uint64_t *state, unsigned count)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(*state >> 33) % count;
}

static void act_at_random(struct world *w, uint64_t *state)
{
    static const char *const settings[] = {
        "Requires p>=1",     "Requires p!=0",      "Requires ,",     "Prefers p=2",
        "GivesWay 1",        "Priority 1000",      "Priority 1500",  "Priority 3000",
        "ConditionDelay 0",  "AutoFailbackType 1", "Needs slots=1",  "TrackCommand true",
        "TrackCommand true", "TrackRequired 1",    "TrackRequired 0"};
    static const char *const results[] = {TRACK_VALUE_PASSES, TRACK_VALUE_FAILS,
                                          TRACK_VALUE_CANNOT_RUN};
    static const char *const classes[] = {"x", "x", "y", "x,y"};
    static const char *const of_group[] = {"online g", "online g", "online g", "offline g",
                                           "move g",   "cancel g", "fail r",   "restart r"};
    static const char *const of_node[] = {"up", "up", "down", "stopped", "resume", "resume"};
    const char node[] = {(char)('A' + draw(state, 3)), '\0'};
    const char value[] = {(char)('0' + draw(state, 3)), '\0'};
    unsigned g = draw(state, 5), what = draw(state, 24);

    if (what < 3)
        world_do(w, "set g%u %s", g, settings[draw(state, sizeof settings / sizeof settings[0])]);
    else if (what < 6)
        put(w, node, "p", value, draw(state, 2));
    else if (what < 10)
        world_do(w, "%s%u", of_group[draw(state, sizeof of_group / sizeof of_group[0])], g);
    else if (what < 13)
        world_do(w, "%s %s", of_node[draw(state, sizeof of_node / sizeof of_node[0])], node);
    else if (what == 13 && g < 2)
        world_do(w, "pause %s drain flags %u", node, NODE_PAUSE_RETRY_DRAIN_ON_FAILURE);
    else if (what == 14 &&
             world_group(w, (char[]){'g', (char)('0' + g), '\0'})->state == GROUP_OFFLINE)
        world_do(w, "set g%u AntiAffinityClassNames %s", g, classes[draw(state, 4)]);
    else if (what == 15)
        world_do(w, "wait %u", draw(state, 6000));
    else if (what >= 20)
        put(w, node,
            track_attribute_name(world_group(w, (char[]){'g', (char)('0' + g), '\0'})->id).text,
            results[draw(state, 3)], ATTRIBUTE_REBOOT);
    else
        world_step(w);
}

static void check_no_better_node(struct cluster *c, const struct group_record *g, unsigned seed)
{
    struct decision d;

    if (group_track_result(&g->group, &g->owner->node) == TRACK_FAILS &&
        placement_choose(c, g, &(struct question){.not_this = g->owner}, &d) != NULL)
        cr_assert_neq(group_track_result(&g->group, &d.host->node), TRACK_PASSES,
                      "seed %u: %s stays where its check fails", seed, g->group.name);
}

static void check_rivals_are_apart(const struct cluster *c, unsigned seed)
{
    for (const struct group_record *a = c->groups; a != NULL; a = a->next)
        for (const struct group_record *b = a->next; b != NULL; b = b->next)
            if (a->owner == b->owner && group_runs(a) && group_runs(b) &&
                groups_are_anti_affine(a, b))
                cr_assert_fail("seed %u: %s runs beside %s", seed, a->group.name, b->group.name);
}

static void check_end(struct world *w, unsigned seed)
{
    const struct question anywhere = {0};

    for (unsigned i = 0; i < 30; i++) {
        world_do(w, "wait 2000");
        world_step(w);
    }
    cr_assert_eq(world_step(w), 0, "seed %u: the groups do not come to rest", seed);
    for (const struct group_record *g = w->cluster->groups; g != NULL; g = g->next) {
        if (group_runs(g))
            check_no_better_node(w->cluster, g, seed);
        if (group_runs(g))
            cr_assert(node_meets_requirements(g->owner, g), "seed %u: %s", seed, g->group.name);
        else if (group_is_wanted(g) && (g->group.operation.queued || !node_is_up(g->owner)))
            cr_assert(!placement_exists(w->cluster, g, &anywhere) &&
                          node_to_preempt_on(w->cluster, g, &anywhere) == NULL,
                      "seed %u: %s could run", seed, g->group.name);
    }
}

/* Returns the final digest. A restore drops all caches, which must change no decision. */
static uint64_t play(unsigned seed, bool restores)
{
    uint64_t state = seed;
    struct world w;

    world_setup(&w, "A B C; g0 prefers A B: r0; g1 prefers A: r1; g2: r2; g3: r3; g4: r4");
    world_do(&w, "cluster ClusterEnforcedAntiAffinity %u", seed % 2);
    world_do(&w, "cluster QuarantineThreshold 0");
    world_do(&w, "configure B Capacities slots=1");
    for (unsigned g = 0; g < 4; g++)
        world_do(&w, "set g%u AntiAffinityClassNames x", g);
    for (unsigned step = 0; step < 250; step++) {
        act_at_random(&w, &state);
        if (seed % 2 == 1)
            check_rivals_are_apart(w.cluster, seed);
        if (restores && step % 20 == 0) {
            struct cluster *copy = NULL;
            struct arena a = {0};

            check_code(cluster_read(tree_of_cluster(w.cluster, &a), &copy), 0);
            arena_release(&a);
            cluster_free(w.cluster);
            w.cluster = copy;
        }
    }
    check_end(&w, seed);
    uint64_t digest = cluster_digest(w.cluster);
    world_teardown(&w);
    return digest;
}

Test(attributes, random_histories_keep_the_rules_and_come_to_rest)
{
    unsigned count = getenv("HOLDFAST_TEST_LONG") != NULL ? 1000 : 20;

    for (unsigned seed = 0; seed < count; seed++)
        cr_assert_eq(play(seed, false), play(seed, true), "seed %u", seed);
}
