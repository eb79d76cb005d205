/* What a resource runs with, while something else is set for the next online. */
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

static const struct property *in_force(struct world *w, unsigned count, const char *name)
{
    const struct resource *app = world_resource(w, "app");

    cr_assert_eq(app->in_force_count, count);
    for (unsigned i = 0; i < count; i++)
        if (name_equal(app->in_force[i].name, name))
            return &app->in_force[i];
    cr_assert_eq(count, 0u, "%s", name);
    return NULL;
}

Test(in_force, keeps_what_it_was_started_with)
{
    struct arena a = {0};
    struct cluster *copy;
    struct world w;

    world_setup_online(&w, "A B; db: app");
    check_code(world_do(&w, "set app PendingTimeout 5000"), ERROR_RESOURCE_PROPERTIES_STORED);
    check_code(world_do(&w, "set app PendingTimeout 6000"), ERROR_RESOURCE_PROPERTIES_STORED);
    check_code(world_do(&w, "set app Port 80"), ERROR_RESOURCE_PROPERTIES_STORED);
    cr_assert_eq(in_force(&w, 2, "PendingTimeout")->dword, 180000u);
    cr_assert_eq(in_force(&w, 2, "Port")->text_len, 0u);
    check_code(cluster_read(tree_of_cluster(w.cluster, &a), &copy), 0);
    cr_assert_eq(cluster_digest(copy), cluster_digest(w.cluster));
    cr_assert_eq(cluster_resource_by_name(copy, "app")->in_force_count, 2u);
    cluster_free(copy);
    arena_release(&a);
    world_do(&w, "set app PendingTimeout 180000"); /* As it runs. */
    cr_assert_not_null(in_force(&w, 1, "Port"));
    world_do(&w, "restart app");
    world_run(&w);
    check_text(world_state(&w, "app"), "Online");
    in_force(&w, 0, "Port");
    world_teardown(&w);
}

Test(in_force, is_nothing_where_it_comes_into_force_at_once_or_nothing_runs)
{
    struct world w;

    world_setup_online(&w, "A; db: app");
    check_code(world_do(&w, "set app RestartDelay 700"), 0);
    check_code(world_do(&w, "set app StopTimeout 700"), 0);
    in_force(&w, 0, "");
    world_do(&w, "offline db");
    world_run(&w);
    check_code(world_do(&w, "set app Port 80"), 0);
    in_force(&w, 0, "");
    world_teardown(&w);
}
