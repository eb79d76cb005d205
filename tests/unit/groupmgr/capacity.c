/* The limits and the accounts of capacities. The scenarios capacity-*.txt have the rules. */
#include <stdio.h>

#include "groupmgr/rules/recovery/auto_start.h"
#include "tests/unit/groupmgr/choice.h"
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

Test(capacity, what_is_asked_before_a_start_takes_the_room)
{
    struct world w;

    world_setup(&w, "A; g1: r1; g2: r2");
    world_do(&w, "configure A Capacities memory=10");
    world_do(&w, "set g1 Needs memory=6");
    world_do(&w, "set g2 Needs memory=6");
    cr_assert(capacity_take_for_start(w.cluster, choice_group(&w, "g1")));
    cr_assert(!capacity_take_for_start(w.cluster, choice_group(&w, "g2")));
    cr_assert(capacity_take_for_start(w.cluster, choice_group(&w, "g1")));
    /* Nobody started it: the end of the command gives the room back. */
    world_do(&w, "wait 1");
    cr_assert_eq(choice_used(&w, "A", "memory"), 0);
    world_teardown(&w);
}

static uint32_t set_many(struct world *w, const char *what, unsigned count)
{
    char text[1024];
    size_t len = 0;

    for (unsigned i = 0; i < count; i++)
        len += (size_t)snprintf(text + len, sizeof text - len, "%sq%u=1", i > 0 ? "," : "", i);
    return world_do(w, "%s %s", what, text);
}

Test(capacity, lists_have_at_most_32_names_and_each_a_number)
{
    struct world w;

    world_setup(&w, "A; db");
    check_code(set_many(&w, "set db Needs", QUANTITIES_MAX), 0);
    check_code(set_many(&w, "set db Needs", QUANTITIES_MAX + 1), ERROR_INVALID_PARAMETER);
    check_code(set_many(&w, "configure A Capacities", QUANTITIES_MAX), 0);
    check_code(set_many(&w, "configure A Capacities", QUANTITIES_MAX + 1), ERROR_INVALID_PARAMETER);
    check_code(world_do(&w, "set db Needs memory"), ERROR_INVALID_PARAMETER);
    check_code(world_do(&w, "set db Needs memory=1,Memory=2"), ERROR_INVALID_PARAMETER);
    check_code(world_do(&w, "set db Needs memory=-1"), ERROR_INVALID_PARAMETER);
    cr_assert_eq(choice_group(&w, "db")->need_count, QUANTITIES_MAX);
    cr_assert_eq(HASH_CNT(by_name, w.cluster->quantities), QUANTITIES_MAX);
    check_code(world_do(&w, "set db Needs"), 0);
    check_code(world_do(&w, "configure A Capacities"), 0);
    cr_assert_eq(HASH_CNT(by_name, w.cluster->quantities), 0);
    world_teardown(&w);
}

/* However much is asked for, sums stay sums. */
Test(capacity, the_largest_amounts_add_up)
{
    struct world w;
    const char *largest = "28147497671065";

    world_setup(&w, "A; g1: r1; g2: r2");
    check_code(world_do(&w, "set g1 Needs memory=99999999999999999999"), ERROR_INVALID_PARAMETER);
    check_code(world_do(&w, "configure A Capacities memory=%s", largest), 0);
    check_code(world_do(&w, "set g1 Needs memory=%s", largest), 0);
    check_code(world_do(&w, "set g2 Needs memory=%s", largest), 0);
    check_code(world_do(&w, "online g1"), ERROR_IO_PENDING);
    check_code(world_do(&w, "online g2"), ERROR_CLUSTER_GROUP_QUEUED);
    world_teardown(&w);
}

/* The account is made anew from a snapshot, at every moment of a story. */
Test(capacity, a_snapshot_has_the_same_accounts)
{
    static const char *const story[] = {
        "online g1", "move g1 to B", "online g2", "offline g1", "set g2 Needs memory=3",
        "down A",    "up A",         "down B"};
    struct world w;

    world_setup(&w, "A B; g1 prefers A: r1; g2 prefers A: r2");
    world_do(&w, "configure A Capacities memory=10");
    world_do(&w, "configure B Capacities memory=10");
    world_do(&w, "set g1 Needs memory=6");
    world_do(&w, "set g2 Needs memory=5");
    for (unsigned i = 0; i < sizeof story / sizeof story[0]; i++) {
        struct arena a = {0};
        struct cluster *again = NULL;

        world_do(&w, "%s", story[i]);
        check_code(cluster_read(tree_of_cluster(w.cluster, &a), &again), 0);
        cluster_check(again);
        cr_assert_eq(again->nodes[0]->offers[0].used, w.cluster->nodes[0]->offers[0].used);
        cr_assert_eq(again->nodes[1]->offers[0].used, w.cluster->nodes[1]->offers[0].used);
        cr_assert_eq(again->nodes[1]->arriving, w.cluster->nodes[1]->arriving);
        arena_release(&a);
        cluster_free(w.cluster);
        w.cluster = again;
        if (i % 2 == 1)
            world_run(&w);
    }
    world_teardown(&w);
}

struct dice {
    uint64_t state;
};

static uint64_t roll(struct dice *d, uint64_t sides)
{
    d->state ^= d->state >> 12;
    d->state ^= d->state << 25;
    d->state ^= d->state >> 27;
    return d->state * 2685821657736338717u % sides;
}

/* Whatever happens: what the cluster places never exceeds what a node offers,
 * as long as nobody lowers that or asks for more. */
Test(capacity, no_node_is_given_more_than_it_offers)
{
    static const char *const words[] = {"online", "online", "offline", "move"};
    struct world w;

    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct dice d = {seed};

        world_setup(&w, "A B C; g0: r0; g1: r1; g2: r2; g3: r3; g4: r4; g5: r5; g6: r6; g7: r7");
        for (unsigned i = 0; i < 3; i++)
            world_do(&w, "configure %c Capacities memory=10,cpu=10", 'A' + i);
        for (unsigned i = 0; i < 8; i++) {
            world_do(&w, "set g%u Needs memory=%u,cpu=%u", i, (unsigned)roll(&d, 6),
                     (unsigned)roll(&d, 6));
            world_do(&w, "set g%u Priority %u", i, 1000 * (unsigned)roll(&d, 5));
        }
        for (unsigned i = 0; i < 400; i++) {
            unsigned g = (unsigned)roll(&d, 8);
            char node = (char)('A' + roll(&d, 3));

            switch (roll(&d, 8)) {
            case 0:
                if (world_node(&w, (char[]){node, '\0'})->state == NODE_UP)
                    world_do(&w, "down %c", node);
                break;
            case 1:
            case 2:
                world_do(&w, "up %c", node);
                break;
            case 3:
            case 4:
                world_step(&w);
                break;
            default:
                world_do(&w, "%s g%u", words[roll(&d, 4)], g);
            }
            world_do(&w, "wait %u", (unsigned)roll(&d, 4000));
            for (unsigned n = 0; n < 3; n++)
                for (unsigned q = 0; w.cluster->nodes[n]->node.state == NODE_UP && q < 2; q++)
                    cr_assert_leq(w.cluster->nodes[n]->offers[q].used, 10, "seed %llu step %u",
                                  (unsigned long long)seed, i);
        }
        world_teardown(&w);
    }
}
