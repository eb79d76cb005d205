/* "Is about to stop" is said of the right node, before and after the group has moved. */
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

/* All events of groups and resources since the last call that have `cause` are about `node`, and
 * there are some. */
static void check_about(struct world *w, uint64_t *since, enum cause cause, const char *node)
{
    unsigned count = cluster_event_count(w->cluster), found = 0;

    for (unsigned i = 0; i < count; i++) {
        const struct event *e = cluster_event(w->cluster, i);

        if (e->index <= *since || e->cause != cause || e->object == OBJECT_NODE)
            continue;
        cr_assert_eq(e->about, world_node(w, node)->id, "[%d] %s of %s is about %u", (int)e->index,
                     cause_name(cause), e->name, e->about);
        found++;
    }
    cr_assert_gt(found, 0u, "%s", cause_name(cause));
    *since = cluster_index(w->cluster);
}

static uint32_t placed_by(struct world *w, const char *group)
{
    const struct group *g = world_group(w, group);

    return node_named_by_group_cause(g, g->placement.why.cause, g->placement.why.index);
}

Test(cause_node, is_the_one_that_the_group_leaves)
{
    struct world w;
    uint64_t since;

    world_setup_online(&w, "A B C; db: disk app>disk");
    since = cluster_index(w.cluster);
    world_do(&w, "leaving A");
    world_run(&w);
    check_text(world_owner(&w, "db"), "B");
    check_about(&w, &since, CAUSE_NODE_LEAVING, "A");
    cr_assert_eq(placed_by(&w, "db"), world_node(&w, "A")->id);
    world_do(&w, "leaving B");
    world_run(&w);
    check_text(world_owner(&w, "db"), "C");
    check_about(&w, &since, CAUSE_NODE_LEAVING, "B");
    cr_assert_eq(placed_by(&w, "db"), world_node(&w, "B")->id);
    world_teardown(&w);
}

Test(cause_node, is_the_one_that_died_also_for_what_starts_later)
{
    struct world w;
    uint64_t since;

    world_setup_online(&w, "A B C; db: disk app>disk");
    since = cluster_index(w.cluster);
    world_do(&w, "down A");
    world_run(&w);
    check_about(&w, &since, CAUSE_NODE_LEASE_EXPIRED, "A");
    world_do(&w, "down B");
    world_run(&w);
    check_about(&w, &since, CAUSE_NODE_LEASE_EXPIRED, "B");
    cr_assert_eq(placed_by(&w, "db"), world_node(&w, "B")->id);
    world_teardown(&w);
}

Test(cause_node, is_the_one_on_which_the_restarts_are_used_up)
{
    struct world w;
    const struct resource *app;
    uint64_t since;

    world_setup_online(&w, "A B; db: app");
    world_do(&w, "set app RestartThreshold 0");
    since = cluster_index(w.cluster);
    world_do(&w, "report app failed");
    world_run(&w);
    check_text(world_owner(&w, "db"), "B");
    check_about(&w, &since, CAUSE_FAILOVER, "A");
    app = world_resource(&w, "app");
    cr_assert_eq(node_named_by_group_cause(app->group, app->verdict.cause, app->verdict.index),
                 world_node(&w, "A")->id);
    world_do(&w, "move db to A"); /* Where it had failed before that is not known any more. */
    world_run(&w);
    app = world_resource(&w, "app");
    cr_assert_eq(node_named_by_group_cause(app->group, app->verdict.cause, app->verdict.index), 0);
    world_teardown(&w);
}

Test(cause_node, is_kept_over_a_snapshot_and_forgotten_with_the_node)
{
    struct arena a = {0};
    struct cluster *copy;
    struct world w;

    world_setup_online(&w, "A B; db: app");
    world_do(&w, "down A");
    world_run(&w);
    check_code(cluster_read(tree_of_cluster(w.cluster, &a), &copy), 0);
    cr_assert_eq(cluster_digest(copy), cluster_digest(w.cluster));
    cr_assert_eq(cluster_group_by_name(copy, "db")->placement.from, world_node(&w, "A")->id);
    cluster_free(copy);
    arena_release(&a);
    check_code(world_do(&w, "evict A"), 0);
    cr_assert_eq(world_group(&w, "db")->placement.from, 0);
    world_teardown(&w);
}

Test(cause_node, is_the_one_that_came_up_and_takes_no_groups)
{
    struct world w;
    uint64_t since;

    world_setup_online(&w, "A B; db: disk app>disk");
    world_do(&w, "cluster QuarantineThreshold 1");
    world_do(&w, "set db ResiliencyPeriod 600");
    world_do(&w, "down A");
    world_run(&w);
    since = cluster_index(w.cluster);
    world_do(&w, "up A"); /* It comes into quarantine. */
    world_run(&w);
    check_text(world_owner(&w, "db"), "B");
    check_about(&w, &since, CAUSE_NODE_UP, "A");
    world_teardown(&w);
}
