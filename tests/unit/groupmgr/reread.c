/* A bit that flips in memory reaches the digest, although no command touches what it belongs to. */
#include <stdio.h>

#include "tests/unit/groupmgr/world.h"

/* Enough for the few objects of these tests, each of which has its turn. */
enum { ROUND = 16 };

static uint64_t digest_after_a_round(struct world *w)
{
    uint64_t digest = 0;

    for (unsigned i = 0; i < ROUND; i++) {
        cluster_reread(w->cluster);
        digest = cluster_digest(w->cluster);
    }
    return digest;
}

static void check_finds(struct world *w, char *memory, const char *what)
{
    uint64_t right = cluster_digest(w->cluster);

    cr_assert_eq(digest_after_a_round(w), right, "%s: nothing was wrong", what);
    *memory ^= 1;
    cr_assert_eq(cluster_digest(w->cluster), right, "%s: read again without a doubt", what);
    cr_assert_neq(digest_after_a_round(w), right, "%s: not found", what);
    *memory ^= 1;
    cr_assert_eq(digest_after_a_round(w), right, "%s: found, though it is right again", what);
}

Test(reread, finds_what_no_command_changes)
{
    static const char command[] = "exec sleep 1000";
    struct property p = {.name = "CommandLine",
                         .type = PROPERTY_SZ,
                         .text = (char *)command,
                         .text_len = strlen(command)};
    struct command create = {.kind = COMMAND_RESOURCE_CREATE,
                             .name = "web",
                             .settings = {.group = "db", .type = "process", .properties = {&p, 1}}};
    struct world w;

    world_setup_online(&w, "A B; db: disk app>disk; www: ip");
    check_code(world_apply(&w, &create), 0);
    check_finds(&w, world_group(&w, "www")->name, "a group");
    check_finds(&w, world_resource(&w, "disk")->name, "a resource");
    check_finds(&w, (char *)&world_resource(&w, "ip")->state, "a state");
    check_finds(&w, world_resource(&w, "web")->properties[0].text, "a property");
    check_finds(&w, world_node(&w, "B")->name, "a node");
    world_teardown(&w);
}

/* At each place in a round. */
Test(reread, goes_on_when_its_group_is_deleted)
{
    static const char *const steps[] = {"remove ip", "drop www", "remove app", "remove disk",
                                        "drop db"};

    for (unsigned before = 0; before < ROUND; before++) {
        struct world w;
        uint64_t right;

        world_setup(&w, "A; db: disk app>disk; www: ip; mail: smtp");
        for (unsigned i = 0; i < before; i++)
            cluster_reread(w.cluster);
        for (unsigned i = 0; i < sizeof steps / sizeof steps[0]; i++)
            check_code(world_do(&w, "%s", steps[i]), 0);
        right = cluster_digest(w.cluster);
        cr_assert_eq(digest_after_a_round(&w), right);
        world_teardown(&w);
    }
}

static void apply_unchecked(struct world *w, const struct command *cmd)
{
    struct reply reply;

    cluster_apply(w->cluster, cluster_now_ms(w->cluster), cmd, &reply);
    check_code(reply.code, 0);
}

/* One turn of the loop applies many small commands. If each of them renewed a portion, the turn
 * would renew all. */
Test(reread, pulses_catch_up_with_many_changes_and_other_commands_do_not)
{
    enum { GROUPS = 3000, REREADS_OF_ALL = 128, TURN = 100, PULSES = 3 };
    struct world w;
    char name[16];

    world_setup(&w, "A");
    for (unsigned i = 0; i < GROUPS; i++) {
        snprintf(name, sizeof name, "g%u", i);
        apply_unchecked(&w, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = name});
        cr_assert(cluster_digest_is_near(w.cluster), "a command pays for its own changes");
    }
    for (unsigned i = 0; i < REREADS_OF_ALL; i++)
        cluster_reread(w.cluster);
    for (unsigned i = 0; i < TURN; i++)
        apply_unchecked(&w, &(struct command){.kind = COMMAND_TICK});
    cr_assert(!cluster_digest_is_near(w.cluster));
    for (unsigned i = 0; i < PULSES; i++)
        apply_unchecked(&w, &(struct command){.kind = COMMAND_PULSE});
    cr_assert(cluster_digest_is_near(w.cluster));
    world_teardown(&w);
}
