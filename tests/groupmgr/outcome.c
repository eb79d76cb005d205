/* Random histories in which handlers stay online whenever they can. The rules themselves are told
 * by tests/scenarios/stay-*.txt and ended-*.txt. */
#include "tests/groupmgr/throw.h"
#include "tests/groupmgr/world.h"

struct tally {
    unsigned stayed, terminated;
};

/* Report that `r` stays online, and check what came of it. */
static void report_stay(struct world *w, const struct resource *r, struct tally *tally)
{
    const struct group *g = r->group;
    const struct group before = *g;
    const struct resource was = *r;
    const struct report report = {r->id, r->operation, REPORT_STAYS_ONLINE, ERROR_DISK_FULL, NULL};
    bool may_stay = resource_may_stay(r);

    world_apply(w, &(struct command){
                       .kind = COMMAND_REPORT,
                       .report = {.node = g->owner,
                                  .incarnation = cluster_node(w->cluster, g->owner)->incarnation,
                                  .reports = {&report, 1}}});
    cr_assert_eq(g->owner, before.owner);
    cr_assert_eq(g->token, before.token);
    cr_assert_eq(r->restarts, was.restarts);
    cr_assert_eq(r->budget_ms, was.budget_ms);
    cr_assert_eq(r->in_force_count, was.in_force_count);
    if (r->terminate) {
        tally->terminated++;
        return;
    }
    cr_assert(may_stay);
    /* Another operation may have begun to stop it again. */
    cr_assert(r->state == RESOURCE_ONLINE || r->operation > was.operation);
    tally->stayed++;
}

/* Let a resource that is being stopped in order stay; false if there is none. */
static bool stay_one(struct world *w, struct tally *tally)
{
    for (const struct group *g = NULL; (g = cluster_next_group(w->cluster, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];

            if (r->state != RESOURCE_OFFLINE_PENDING || r->terminate)
                continue;
            report_stay(w, r, tally);
            return true;
        }
    }
    return false;
}

/* No drain, failback or queued move may try again for ever. */
static void run_stubbornly(struct world *w, struct tally *tally)
{
    enum { STEPS_MAX = 500 };
    unsigned steps = 0;

    while (stay_one(w, tally) || world_step(w) > 0)
        cr_assert_lt(++steps, STEPS_MAX, "%s", world_story(w));
}

static void play(uint64_t seed, struct tally *tally)
{
    struct dice d = {seed};
    struct world w;
    struct throw t;

    world_setup(&w, "A B C D");
    for (unsigned i = 0; i < 1000; i++) {
        bytes_clear(&w.story);
        throw_any(w.cluster, &d, &t);
        world_apply(&w, &t.cmd);
        if (roll(&d, 8) == 0)
            stay_one(&w, tally);
        if (roll(&d, 4) == 0)
            world_step(&w);
        if (roll(&d, 30) == 0)
            run_stubbornly(&w, tally);
    }
    run_stubbornly(&w, tally);
    for (const struct group *g = NULL; (g = cluster_next_group(w.cluster, g)) != NULL;)
        cr_assert(!operation_runs(&g->operation) || cluster_next_deadline(w.cluster) != UINT64_MAX,
                  "seed %llu: %s", (unsigned long long)seed, g->name);
    world_teardown(&w);
}

Test(outcome, every_operation_ends_although_handlers_stay_online)
{
    struct tally tally = {0};

    for (uint64_t seed = 1; seed <= 30; seed++)
        play(seed, &tally);
    cr_assert_gt(tally.stayed, 20);
    cr_assert_gt(tally.terminated, 5);
}
