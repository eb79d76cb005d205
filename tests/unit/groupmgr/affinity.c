/* The limits and the lifetime of classes. The scenarios *affinity-*.txt have the rules. */
#include <stdio.h>

#include "tests/unit/groupmgr/choice.h"
#include "tests/unit/groupmgr/world.h"

/* Two groups that share "sql", on A and B, of which db1 runs on A. */
static void setup(struct world *w, const char *plot)
{
    world_setup(w, plot);
    check_code(world_do(w, "set db1 AntiAffinityClassNames sql,other"), 0);
    check_code(world_do(w, "set db2 AntiAffinityClassNames x,SQL"), 0);
    world_do(w, "online db1");
    world_run(w);
}

static uint32_t set_names(struct world *w, const char *property, unsigned count)
{
    char text[1024];
    size_t len = 0;

    for (unsigned i = 0; i < count; i++)
        len += (size_t)snprintf(text + len, sizeof text - len, "%sc%u", i > 0 ? "," : "", i);
    return world_do(w, "set db %s %s", property, text);
}

Test(affinity, a_group_names_at_most_32_of_each)
{
    struct world w;

    world_setup(&w, "A; db: r");
    check_code(set_names(&w, "AntiAffinityClassNames", CLASSES_MAX), 0);
    check_code(set_names(&w, "AffinityClassNames", CLASSES_MAX), 0);
    world_do(&w, "online db");
    check_code(set_names(&w, "AntiAffinityClassNames", CLASSES_MAX + 1), ERROR_INVALID_PARAMETER);
    check_code(set_names(&w, "AffinityClassNames", CLASSES_MAX + 1), ERROR_INVALID_PARAMETER);
    cr_assert_eq(choice_group(&w, "db")->apart.count, CLASSES_MAX);
    world_teardown(&w);
}

Test(affinity, a_class_goes_with_the_last_group_that_names_it)
{
    struct world w;

    setup(&w, "A B; db1 prefers A: r1; db2 prefers A");
    cr_assert_eq(HASH_CNT(by_name, w.cluster->apart), 3);
    check_code(world_do(&w, "drop db2"), 0);
    cr_assert_eq(HASH_CNT(by_name, w.cluster->apart), 2);
    world_do(&w, "offline db1");
    world_run(&w);
    world_do(&w, "remove r1");
    check_code(world_do(&w, "drop db1"), 0);
    cr_assert_eq(HASH_CNT(by_name, w.cluster->apart), 0);
    world_teardown(&w);
}
