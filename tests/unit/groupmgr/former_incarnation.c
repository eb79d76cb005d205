/* How long leases last and where a node is led: what no single node is to be believed about. The
 * stories stand in tests/scenarios/lease-*.txt and node-elsewhere-*.txt. */
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

static const struct life_facts here = {2000, 11, 12, 13, 0, false};

static uint32_t up(struct world *w, const char *name, struct life_facts life)
{
    const struct node *n = world_node(w, name);
    char *disk = xstrdup(n->disk);
    uint32_t code = world_apply(
        w, &(struct command){
               .kind = COMMAND_NODE_UP,
               .name = name,
               .node_up = {.node = n->id, .disk = disk, .life = life, .levels.max = LEVEL_MAX}});

    free(disk);
    return code;
}

static uint32_t down(struct world *w, const char *name, uint32_t ms)
{
    const struct node *n = world_node(w, name);

    return world_apply(w, &(struct command){.kind = COMMAND_NODE_DOWN,
                                            .node_down = {.node = n->id,
                                                          .incarnation = n->incarnation,
                                                          .renewed_seq = n->renewed_seq,
                                                          .cause = CAUSE_NODE_LEASE_EXPIRED,
                                                          .silent_ms = ms}});
}

static uint32_t say(struct world *w, const char *name, struct life_facts life)
{
    const struct node *n = world_node(w, name);

    return world_apply(
        w, &(struct command){
               .kind = COMMAND_NODE_LIFE,
               .node_life = {.node = n->id, .incarnation = n->incarnation, .life = life}});
}

Test(life, that_another_daemon_goes_on_with_is_in_the_events)
{
    const struct event *e;
    struct world w;
    uint64_t life;

    world_setup_online(&w, "A B; db: app");
    life = world_node(&w, "A")->incarnation;
    check_code(say(&w, "A", (struct life_facts){0}), 0);
    e = cluster_event(w.cluster, cluster_event_count(w.cluster) - 1);
    check_text(cause_name(e->cause), "daemon-restarted");
    check_text(e->name, "A");
    cr_assert_eq(world_node(&w, "A")->incarnation, life);
    check_text(world_states(&w, "db"), "Online: app Online");
    world_teardown(&w);
}

/* ------------------------------------------------------------------ the length */

Test(life, nobody_is_declared_down_before_its_own_lease_can_have_run_out)
{
    struct world w;

    world_setup_online(&w, "A B; db prefers A: app");
    check_code(say(&w, "A", (struct life_facts){10000, 1, 2, 3, 0, false}), 0);
    check_code(down(&w, "A", 2021), ERROR_INVALID_STATE); /* What a leader with 2 s would wait. */
    check_code(down(&w, "A", 10100), ERROR_INVALID_STATE);
    check_text(world_owner(&w, "db"), "A");
    check_code(down(&w, "A", 10101), 0);
    check_text(world_owner(&w, "db"), "B");
    world_teardown(&w);
}

Test(life, length_is_that_of_the_present_life)
{
    struct world w;

    world_setup(&w, "A B");
    check_code(say(&w, "A", (struct life_facts){10000, 1, 2, 3, 0, false}), 0);
    check_code(up(&w, "A", (struct life_facts){1000, 1, 2, 3, 0, false}), 0);
    check_code(down(&w, "A", 1011), 0);
    world_teardown(&w);
}

Test(life, begun_without_saying_so_it_says_it_once)
{
    struct world w;

    world_setup(&w, "A B");
    check_code(say(&w, "A", (struct life_facts){.boot = 1}), ERROR_INVALID_PARAMETER);
    check_code(say(&w, "A", here), 0);
    cr_assert_eq(world_node(&w, "A")->life.lease_ms, 2000);
    check_code(say(&w, "A", (struct life_facts){1, 1, 1, 1, 0, false}), ERROR_INVALID_STATE);
    cr_assert_eq(world_node(&w, "A")->life.lease_ms, 2000);
    check_code(down(&w, "A", 2000), ERROR_INVALID_STATE);
    check_code(down(&w, "A", 2021), 0);
    check_code(say(&w, "A", here), ERROR_INVALID_STATE);
    world_teardown(&w);
}

Test(life, survives_a_snapshot_and_is_in_the_digest)
{
    struct arena a = {0};
    struct cluster *copy;
    struct world w;
    uint64_t before;

    world_setup(&w, "A B");
    before = cluster_objects_digest(w.cluster);
    check_code(say(&w, "A", here), 0);
    cr_assert_neq(cluster_objects_digest(w.cluster), before);
    check_code(cluster_read(tree_of_cluster(w.cluster, &a), &copy), 0);
    cr_assert_eq(cluster_digest(copy), cluster_digest(w.cluster));
    const struct life_facts *again = &cluster_node_by_name(copy, "A")->life;
    cr_assert(again->lease_ms == here.lease_ms && again->machine == here.machine &&
              again->boot == here.boot && again->folder == here.folder);
    cluster_free(copy);
    arena_release(&a);
    world_teardown(&w);
}

/* -------------------------------------------------------------- where clients go */

Test(life, has_an_address_for_clients_of_its_own)
{
    struct command up_again = {
        .kind = COMMAND_NODE_UP,
        .name = "A",
        .node_up = {.node = 1, .levels.max = LEVEL_MAX, .client_address = "outside:7401"}};
    struct arena a = {0};
    struct cluster *copy;
    struct world w;
    uint64_t before;
    char *disk;

    world_setup(&w, "A B");
    disk = xstrdup(world_node(&w, "A")->disk); /* The state frees its own text on the way. */
    up_again.node_up.disk = disk;
    check_code(world_apply(&w, &up_again), 0);
    check_text(world_node(&w, "A")->client_address, "outside:7401");
    check_text(world_node(&w, "B")->client_address, "");
    check_code(cluster_read(tree_of_cluster(w.cluster, &a), &copy), 0);
    check_text(cluster_node_by_name(copy, "A")->client_address, "outside:7401");
    cr_assert_eq(cluster_digest(copy), cluster_digest(w.cluster));
    cluster_free(copy);
    arena_release(&a);

    before = cluster_objects_digest(w.cluster);
    check_code(world_apply(&w, &(struct command){.kind = COMMAND_NODE_LIFE,
                                                 .node_life = {.node = 1,
                                                               .incarnation =
                                                                   world_node(&w, "A")->incarnation,
                                                               .life = here,
                                                               .client_address = "outside:7402"}}),
               0);
    check_text(world_node(&w, "A")->client_address, "outside:7402");
    cr_assert_neq(cluster_objects_digest(w.cluster), before);
    check_code(up(&w, "A", here), 0);
    check_text(world_node(&w, "A")->client_address, "");
    free(disk);
    world_teardown(&w);
}

/* ------------------------------------------------------------------- the place */

Test(life, ends_by_the_word_of_the_next_one_only_where_that_is_certain)
{
    static const struct {
        struct life_facts next;
        bool certain;
        const char *why;
    } cases[] = {
        {{2000, 11, 12, 13, 0, false}, true, "the same directory of the same kernel"},
        {{2000, 0, 12, 13, 0, false}, true, "the same, whatever is known of the hardware"},
        {{2000, 11, 99, 13, 0, false}, true, "the same hardware, started again"},
        {{2000, 11, 99, 99, 0, false},
         true,
         "the same, and a file system that renumbers its files"},
        {{2000, 11, 12, 99, 0, false},
         false,
         "another container of that host, or a copy of the directory"},
        {{2000, 99, 99, 13, 0, false}, false, "another machine"},
        {{2000, 0, 99, 13, 0, false}, false, "one that cannot be told from others"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct world w;

        world_setup_online(&w, "A B; db prefers A: app");
        check_code(say(&w, "A", here), 0);
        cr_assert_eq(node_may_run_elsewhere(w.cluster, world_node(&w, "A"), &cases[i].next),
                     !cases[i].certain, "%s", cases[i].why);
        cr_assert_eq(up(&w, "A", cases[i].next), cases[i].certain ? 0 : ERROR_INVALID_STATE, "%s",
                     cases[i].why);
        /* Once the lease has run out it may come up anywhere. */
        check_code(down(&w, "A", 2021), 0);
        check_code(up(&w, "A", cases[i].next), 0);
        world_teardown(&w);
    }
}

Test(life, unknown_hardware_equals_no_other)
{
    struct world w;

    world_setup(&w, "A B");
    check_code(say(&w, "A", (struct life_facts){2000, 0, 12, 13, 0, false}), 0);
    check_code(up(&w, "A", (struct life_facts){2000, 0, 99, 13, 0, false}), ERROR_INVALID_STATE);
    world_teardown(&w);
}

Test(life, required_fencing_is_not_confirmed_by_another_machine)
{
    struct world w;

    world_setup_online(&w, "A B; db prefers A: app");
    world_do(&w, "configure A FencingRequired 1");
    check_code(say(&w, "A", here), 0);
    check_code(down(&w, "A", 2021), 0);
    check_text(world_owner(&w, "db"), "A");
    check_code(up(&w, "A", (struct life_facts){2000, 99, 99, 99, 0, false}), ERROR_INVALID_STATE);
    check_code(up(&w, "A", (struct life_facts){2000, 11, 99, 13, 0, false}),
               0); /* It was started again. */
    world_teardown(&w);
}

/* Such incarnations began before the state kept their facts. */
Test(life, that_never_said_its_place_ends_by_the_next_word)
{
    struct world w;

    world_setup_online(&w, "A B; db prefers A: app");
    world_do(&w, "configure A FencingRequired 1");
    check_code(down(&w, "A", 2021), 0);
    cr_assert_eq(world_node(&w, "A")->life.boot, 0);
    check_code(up(&w, "A", here), 0);
    /* Nothing is known of one that is up, as if it had been cut off just then. */
    cr_assert_eq(world_node(&w, "B")->life.boot, 0);
    check_code(up(&w, "B", here), ERROR_INVALID_STATE);
    check_code(down(&w, "B", 2021), 0);
    check_code(up(&w, "B", here), 0);
    world_teardown(&w);
}

static uint32_t down_for(struct world *w, uint64_t suspicion, uint32_t ms)
{
    const struct node *n = world_node(w, "A");

    return world_apply(w,
                       &(struct command){.kind = COMMAND_NODE_DOWN,
                                         .node_down = {n->id, n->incarnation, n->renewed_seq,
                                                       CAUSE_NODE_LEASE_EXPIRED, ms, suspicion}});
}

static uint32_t suspect(struct world *w, uint64_t seen)
{
    const struct node *n = world_node(w, "A");

    return world_apply(w, &(struct command){.kind = COMMAND_NODE_SUSPECT,
                                            .node_suspect = {n->id, n->incarnation, seen}});
}

Test(life, that_renews_directly_expires_only_under_the_suspicion_in_force)
{
    struct world w;

    world_setup_online(&w, "A B; db: app");
    check_code(say(&w, "A", here), 0);
    check_code(suspect(&w, 0), ERROR_INVALID_STATE);
    check_code(say(&w, "A", (struct life_facts){.lease_ms = 1999, .direct = true}),
               ERROR_INVALID_STATE);
    check_code(say(&w, "A", (struct life_facts){.lease_ms = 3000, .direct = true}), 0);
    check_code(down_for(&w, 0, 9000), ERROR_INVALID_STATE);
    check_code(suspect(&w, 0), 0);
    uint64_t first = world_node(&w, "A")->suspicion;
    struct renewal r = {world_node(&w, "A")->id, world_node(&w, "A")->incarnation, 5, 0};

    world_apply(&w, &(struct command){.kind = COMMAND_PULSE, .pulse.renewals = {&r, 1}});
    check_code(suspect(&w, 0), ERROR_INVALID_STATE);
    check_code(suspect(&w, 5), 0);
    check_code(down_for(&w, first, 9000), ERROR_INVALID_STATE);
    check_code(down_for(&w, world_node(&w, "A")->suspicion, 2021), ERROR_INVALID_STATE);
    check_code(down_for(&w, world_node(&w, "A")->suspicion, 3031), 0);
    world_teardown(&w);
}
