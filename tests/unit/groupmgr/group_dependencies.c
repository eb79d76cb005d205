/* Dependencies between groups: outcomes of calls, and random histories. tests/scenarios/ has the
 * single rules. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/outcomes.h"
#include "tests/lib/dependency_oracle.h"
#include "tests/unit/groupmgr/throw.h"
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

static uint32_t depend(struct world *w, const char *name, const char *on, uint64_t kind)
{
    return world_apply(
        w, &(struct command){.kind = kind != 0 ? COMMAND_GROUP_DEPEND : COMMAND_GROUP_UNDEPEND,
                             .name = name,
                             .depend = {on, (uint32_t)kind}});
}

/* ---------------------------------------------------------------- outcomes */

static uint64_t call_on_pair(struct world *w, enum group_dependency_kind kind, const char *call)
{
    world_setup_online(w, "A B; db: sql; app: server");
    check_code(depend(w, "app", "db", kind), 0);
    world_do(w, "%s", call);
    return w->reply.index;
}

Test(group_dependencies, move_that_must_wait_for_a_provider_stays_open)
{
    struct world w;
    uint64_t call = call_on_pair(&w, GROUP_DEPENDENCY_ANY_NODE, "move app to B");

    world_do(&w, "offline db");
    world_run(&w);
    cr_assert_eq(cluster_outcome(w.cluster, call)->result, OUTCOME_OPEN);
    world_do(&w, "online db");
    world_run(&w);
    cr_assert_eq(cluster_outcome(w.cluster, call)->result, OUTCOME_DONE);
    world_teardown(&w);
}

Test(group_dependencies, restart_that_loses_its_provider_fails)
{
    struct world w;
    uint64_t call = call_on_pair(&w, GROUP_DEPENDENCY_ANY_NODE, "restart server");

    world_do(&w, "offline db");
    world_run(&w);
    check_code(cluster_outcome(w.cluster, call)->code, ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED);
    world_teardown(&w);
}

Test(group_dependencies, unclean_stop_of_a_dependent_fails_the_call)
{
    struct world w;
    uint64_t call = call_on_pair(&w, GROUP_DEPENDENCY_ANY_NODE, "offline db");

    world_do(&w, "report server failed");
    world_run(&w);
    cr_assert_eq(cluster_outcome(w.cluster, call)->result, OUTCOME_FAILED);
    check_text(cluster_outcome(w.cluster, call)->fault.resource, "server");
    world_teardown(&w);
}

Test(group_dependencies, drain_is_done_when_the_dependents_run_again)
{
    struct world w;
    uint64_t call = call_on_pair(&w, GROUP_DEPENDENCY_SAME_NODE, "pause A drain");

    while (cluster_outcome(w.cluster, call)->result == OUTCOME_OPEN)
        cr_assert_gt(world_step(&w), 0);
    cr_assert_eq(cluster_outcome(w.cluster, call)->result, OUTCOME_DONE);
    check_text(world_state(&w, "app"), "Online");
    world_teardown(&w);
}

/* --------------------------------------------------------------- histories */

#define PICK(d, array) ((array)[roll(d, sizeof(array) / sizeof((array)[0]))])

static const char *const groups[] = {"a", "b", "c", "d", "s", "t"};
static const char *const resources[] = {"a1", "a2",   "b1",   "b2",   "c1",
                                        "d1", "s1@A", "s1@B", "t1@A", "t1@C"};
static const char *const nodes[] = {"A", "B", "C"};

/* G, R and N stand for any group, resource and node. The first ones never leave a group offline
 * against its desired state. */
enum { TAME_CALLS = 24 };
static const char *const calls[] = {"online G",
                                    "online G",
                                    "online G",
                                    "online G on N",
                                    "offline G",
                                    "move G",
                                    "move G to N",
                                    "move G to N flags 4",
                                    "restart R",
                                    "report R failed",
                                    "report R locked",
                                    "report R unlocked",
                                    "up N",
                                    "up N",
                                    "down N",
                                    "leaving N",
                                    "pause N drain",
                                    "pause N drain flags 4",
                                    "pause N",
                                    "resume N",
                                    "resume N flags 1",
                                    "resume N",
                                    "wait 700",
                                    "wait 6000",
                                    "cancel G",
                                    "stop R",
                                    "stop R flags 2",
                                    "bring R",
                                    "bring R flags 8",
                                    "maintain R flags 1",
                                    "maintain R flags 0",
                                    "forbid R N",
                                    "allow R N",
                                    "report R cannot-here",
                                    "move G flags 2",
                                    "want G 1",
                                    "pause N drain flags 5",
                                    "set G Needs memory=1",
                                    "configure N Capacities memory=2",
                                    "set G Priority 3000",
                                    "set G Priority 1000",
                                    "set G AutoFailbackType 1",
                                    "set G GroupStartDelay 500",
                                    "set R RestartThreshold 0",
                                    "set R TerminateBudget 500",
                                    "ended N 500",
                                    "offline s@A",
                                    "online s@A",
                                    "regroup R to G"};

static void report_any(struct world *w, struct dice *d, bool tame)
{
    const struct resource *r = world_resource(w, PICK(d, resources));
    const struct node *n = cluster_node(w->cluster, r->group->owner);
    struct report report = {.resource = r->id, .operation = r->operation, .event = REPORT_ONLINE};

    if (r->state == RESOURCE_OFFLINE_PENDING)
        report.event = roll(d, 3) == 0 ? REPORT_STAYS_ONLINE : REPORT_OFFLINE;
    else if (!tame && roll(d, 30) == 0)
        report.event = REPORT_ENDED;
    world_apply(
        w, &(struct command){
               .kind = COMMAND_REPORT,
               .report = {.node = n->id, .incarnation = n->incarnation, .reports = {&report, 1}}});
}

static void call_any(struct world *w, struct dice *d, bool tame)
{
    char line[64] = "";
    size_t len = 0;

    for (const char *at = tame ? calls[roll(d, TAME_CALLS)] : PICK(d, calls); *at != '\0'; at++) {
        const char *name = at[1] > ' '  ? NULL
                           : *at == 'G' ? PICK(d, groups)
                           : *at == 'R' ? PICK(d, resources)
                           : *at == 'N' ? PICK(d, nodes)
                                        : NULL;

        len += (size_t)snprintf(line + len, sizeof line - len, name != NULL ? "%s" : "%.1s",
                                name != NULL ? name : at);
    }
    bytes_printf(&w->story, "> %s\n", line);
    world_do(w, "%s", line);
}

static void act(struct world *w, struct dice *d, bool tame)
{
    uint64_t what = roll(d, 20), kind = roll(d, 4);
    const char *name = PICK(d, groups), *on = PICK(d, groups);

    if (what < 2) {
        if (depend(w, name, on, kind) == 0)
            bytes_printf(&w->story, "> %s on %s: %s\n", name, on, group_dependency_kind_name(kind));
    } else if (what < 9) {
        call_any(w, d, tame);
    } else if (what < 15) {
        report_any(w, d, tame);
    } else {
        world_step(w);
    }
}

static void history_setup(struct world *w)
{
    world_setup(w, "A B C; a prefers A B: a1 a2>a1; b prefers B: b1 b2; c: c1; d: d1");
    for (unsigned i = 0; i < 2; i++) {
        struct property copies = {
            .name = "Copies", .type = PROPERTY_DWORD, .dword = i == 0 ? COPIES_ALL : 2};

        check_code(world_apply(w, &(struct command){.kind = COMMAND_GROUP_CREATE,
                                                    .name = groups[4 + i],
                                                    .settings.properties = {&copies, 1}}),
                   0);
        check_code(world_do(w, "add %s1 to %s", groups[4 + i], groups[4 + i]), 0);
    }
}

static void restore(struct world *w)
{
    struct arena a = {0};
    struct cluster *again = NULL;

    check_code(cluster_read(tree_of_cluster(w->cluster, &a), &again), 0);
    arena_release(&a);
    cluster_free(w->cluster);
    w->cluster = again;
}

/* Return whether one node has all that `g` needs. */
static bool could_run(const struct group *g)
{
    for (uint32_t node = 1; node <= 3; node++) {
        bool has_all = true;

        for (unsigned i = 0; i < g->provider_count; i++) {
            const struct group *p = g->providers[i].group;

            if (g->providers[i].kind == GROUP_DEPENDENCY_SAME_NODE) {
                p = group_is_set(p) ? set_member_on_node(p, node) : p;
                has_all &= p->owner == node;
            }
            has_all &=
                p->state == GROUP_ONLINE || g->providers[i].kind == GROUP_DEPENDENCY_START_ONLY;
        }
        if (has_all)
            return true;
    }
    return false;
}

static void rest(struct world *w)
{
    for (unsigned i = 0; i < 8; i++) {
        world_do(w, "wait 10000");
        world_run(w);
    }
}

static void check_end(struct world *w, unsigned seed, bool tame)
{
    rest(w);
    for (unsigned i = 0; i < 3; i++) {
        const struct node *n = world_node(w, nodes[i]);

        cr_assert_neq(n->drain, DRAIN_IN_PROGRESS, "seed %u:\n%s", seed, world_story(w));
        if (n->state == NODE_DOWN || n->leaving)
            world_do(w, "up %s", nodes[i]);
        world_do(w, "resume %s", nodes[i]);
        rest(w);
    }
    for (const struct group *g = NULL; (g = cluster_next_group(w->cluster, g)) != NULL;) {
        bool is_missing = tame && g->set == NULL && g->persistent_online &&
                          g->state == GROUP_OFFLINE && could_run(g);

        if (is_missing || operation_runs(&g->operation))
            cr_assert_fail("seed %u: %s is stuck:\n%s", seed, g->name, world_story(w));
    }
}

static void play(unsigned seed)
{
    struct dice d = {seed}, same = d;
    struct world w, twin;
    bool tame = seed % 2 == 0;

    history_setup(&w);
    history_setup(&twin);
    for (unsigned round = 0; round < 300; round++) {
        act(&w, &d, tame);
        act(&twin, &same, tame);
        if (cluster_digest(w.cluster) != cluster_digest(twin.cluster))
            cr_assert_fail("seed %u: a restored replica differs:\n%s", seed, world_story(&w));
        for (size_t i = 0; i < sizeof resources / sizeof resources[0]; i++) {
            const char *breach =
                dependency_breach(world_resource(&w, resources[i]), &(struct past_maintenance){0});

            if (breach != NULL)
                cr_assert_fail("seed %u: %s: %s:\n%s", seed, resources[i], breach, world_story(&w));
        }
        if (round % 40 == 0)
            restore(&twin);
    }
    check_end(&w, seed, tame);
    cr_assert_null(strstr(world_story(&w), "rules-cut-off"), "seed %u", seed);
    world_teardown(&w);
    world_teardown(&twin);
}

Test(group_dependencies, random_histories_keep_the_order_and_come_to_rest)
{
    unsigned seeds = getenv("HOLDFAST_TEST_LONG") != NULL ? 500 : 30;

    for (unsigned seed = 1; seed <= seeds; seed++)
        play(seed);
}
