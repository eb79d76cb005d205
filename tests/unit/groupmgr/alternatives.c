/* Alternatives under random changes. tests/scenarios/alternatives-*.txt have the single rules. */
#include "groupmgr/state/resources/alternatives.h"

#include "tests/unit/groupmgr/throw.h"
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

static void add_address(struct world *w, const char *name, const char *address)
{
    check_code(
        world_apply(w, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                         .name = name,
                                         .settings = {.group = "web", .type = ADDRESS_TYPE}}),
        0);
    check_code(world_do(w, "set %s Address %s", name, address), 0);
}

#define PICK(d, words) ((words)[roll(d, sizeof(words) / sizeof((words)[0]))])

static void change_something(struct world *w, struct dice *d)
{
    static const char *const of_nodes[] = {"interfaces @ eth0=10.0.0.1/24",
                                           "interfaces @ eth0=10.0.1.1/24",
                                           "interfaces @ eth0=10.0.2.1/24",
                                           "interfaces @ eth0=10.0.0.1/24 eth1=10.0.1.1/24",
                                           "interfaces @ eth0=10.0.0.1/24,down",
                                           "down @",
                                           "up @",
                                           "up @",
                                           "pause @ drain",
                                           "resume @ flags 1",
                                           "move web to @",
                                           "online web on @",
                                           "forbid west @",
                                           "allow west @"};
    static const char *const of_resources[] = {"bring @",           "stop @",
                                               "report @ failed",   "report @ cannot-here",
                                               "restart @",         "maintain @ flags 1",
                                               "maintain @ flags 0"};
    static const char *const of_group[] = {"online web",
                                           "online web",
                                           "offline web",
                                           "move web",
                                           "cancel web",
                                           "wait 600",
                                           "wait 20000",
                                           "needs app [east] or [west]",
                                           "needs app [east] or [route]",
                                           "set west Interface eth0",
                                           "undepend app west"};
    static const char *const nodes[] = {"A", "B", "C"};
    static const char *const resources[] = {"east", "west", "route", "app"};
    uint64_t kind = roll(d, 4);
    const char *line = kind < 2    ? PICK(d, of_nodes)
                       : kind == 2 ? PICK(d, of_resources)
                                   : PICK(d, of_group);
    const char *name = kind < 2 ? PICK(d, nodes) : PICK(d, resources);

    world_do(w, "%s", phrase_fill(line, name, NULL, &(struct phrase){0}));
}

/* A mark must never be out of date, and a snapshot must keep it. */
static void check_marks(const struct cluster *c)
{
    const struct group *g = cluster_group_by_name(c, "web");
    const struct node *owner = cluster_node(c, g->owner);
    bool is_allowed = first_resource_lacking_provider(g, owner) == g->resource_count;
    struct cluster *again = NULL;
    struct arena a = {0};

    check_code(cluster_read(tree_of_cluster(c, &a), &again), 0);
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if (resource_is_unused(r) || (is_allowed && r->state == RESOURCE_OFFLINE))
            cr_assert_eq(resource_is_unused(r), resource_is_unused_on(r, owner), "%s", r->name);
        cr_assert_eq(resource_is_unused(r), resource_is_unused(cluster_resource(again, r->id)));
    }
    cluster_free(again);
    arena_release(&a);
}

Test(alternatives, marks_follow_random_changes)
{
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct dice d = {seed};
        struct world w;

        world_setup(&w, "A B C; web prefers A B: route app");
        add_address(&w, "east", "10.0.0.80");
        add_address(&w, "west", "10.0.1.80");
        check_code(world_do(&w, "depend route west"), 0);
        check_code(world_do(&w, "needs app [east] or [route]"), 0);
        check_code(world_do(&w, "set web AutoFailbackType %u", (unsigned)(seed % 2)), 0);
        for (unsigned i = 0; i < 150; i++) {
            change_something(&w, &d);
            check_marks(w.cluster);
            for (uint64_t steps = roll(&d, 4); steps > 0; steps--)
                world_step(&w);
        }
        world_teardown(&w);
    }
}

/* Each layer doubles the paths from the top to the bottom. */
Test(alternatives, a_deep_lattice_is_judged_at_once)
{
    enum { LAYERS = 90 };
    struct world w;

    world_setup(&w, "A B; web prefers A: a0 b0 top");
    for (unsigned i = 1; i < LAYERS; i++) {
        for (const char *side = "ab"; *side != '\0'; side++) {
            check_code(world_do(&w, "add %c%u to web", *side, i), 0);
            check_code(world_do(&w, "needs %c%u [a%u] and [b%u]", *side, i, i - 1, i - 1), 0);
        }
    }
    check_code(world_do(&w, "needs top [a%u] or [b%u]", LAYERS - 1, LAYERS - 1), 0);
    check_code(world_do(&w, "forbid a0 B"), 0);
    check_code(world_do(&w, "move web to B"), ERROR_NODE_CANT_HOST_RESOURCE);
    world_teardown(&w);
}
