/* The warnings that keep a roll from taking a node down. */
#include <criterion/criterion.h>

#include "base/format/json.h"
#include "clients/routines/roll/private.h"

static bool stops_roll(const char *item)
{
    const struct value *parsed;
    struct arena a = {0};
    const char *why;
    struct roll r;

    cr_assert_eq(json_read(item, strlen(item), &a, &parsed, &why), 0);
    roll_init(&r, NULL, NULL, &a);
    r.attention = (struct value){.type = VALUE_ARRAY, .len = 1, .items = parsed};
    bool stops = !roll_check_cluster_health(&r);
    roll_release(&r);
    arena_release(&a);
    return stops;
}

Test(roll_health, the_daemon_decides)
{
    cr_expect(
        stops_roll("{\"kind\":\"of-tomorrow\",\"severity\":\"warning\",\"stops_roll\":true}"));
    cr_expect_not(
        stops_roll("{\"kind\":\"node-disk\",\"severity\":\"critical\",\"stops_roll\":false}"));
}

Test(roll_health, a_copy_of_a_mirror_must_be_in_sync_even_with_a_score)
{
    static const char *const states[] = {"in-sync", "alone"};

    for (unsigned i = 0; i < 2; i++) {
        [[gnu::cleanup(arena_release)]] struct arena a = {};
        const char *text = arena_printf(&a,
                                        "[{\"name\":\"disk@n2\",\"role\":\"unpromoted\","
                                        "\"score\":\"1\",\"replication\":{\"state\":\"%s\"}}]",
                                        states[i]);
        const struct value *parsed;
        const char *why;
        struct roll r;

        cr_assert_eq(json_read(text, strlen(text), &a, &parsed, &why), 0);
        roll_init(&r, nullptr, nullptr, &a);
        r.resources = *parsed;
        cr_expect_eq(roll_check_cluster_health(&r), i == 0, "%s", states[i]);
        roll_release(&r);
    }
}

/* Expect why the roll does not take n1 of a pair down; "": it does. `n2` has JSON fields. */
static void expect_pair_blocker(const char *phase, const char *latest, const char *n2,
                                const char *reason)
{
    struct arena a = {0};
    const char *node = "\"state\":\"Up\",\"role\":\"voter\",\"log\":\"current\"";
    const char *text =
        arena_printf(&a,
                     "{\"voters\":3,\"nodes\":[{\"name\":\"n1\",%s},{\"name\":\"n2\",%s}],"
                     "\"tiebreaker\":{\"votes\":true,\"phase\":\"%s\",\"latest\":\"%s\","
                     "\"nodes\":[{\"name\":\"n1\",\"can_go_on\":true},{\"name\":\"n2\",%s}]}}",
                     node, node, phase, latest, n2);
    const char *why;
    struct roll r;

    roll_init(&r, NULL, NULL, &a);
    cr_assert_eq(json_read(text, strlen(text), &a, &r.status, &why), 0);
    r.nodes = tree_array_at(r.status, "nodes");
    cr_expect_str_eq(roll_check_quorum(&r, &r.nodes.items[0]) ? "" : r.blocker.reason, reason, "%s",
                     text);
    roll_release(&r);
    arena_release(&a);
}

Test(roll_health, a_node_of_a_pair_is_taken_only_if_the_other_could_go_on)
{
    expect_pair_blocker("together", "", "\"can_go_on\":true", "");
    expect_pair_blocker("peer-alone", "n2", "\"can_go_on\":true", "");
    expect_pair_blocker("alone", "n1", "\"can_go_on\":false", "quorum-at-risk");
    expect_pair_blocker("alone", "n1", "\"problem\":\"full\"", "quorum-at-risk");
    expect_pair_blocker("claiming", "", "\"can_go_on\":true", "quorum-at-risk");
    expect_pair_blocker("together", "", "\"known\":false", "quorum-at-risk");
    expect_pair_blocker("together", "", "\"problem\":\"full\"", "witness-unusable");
}
