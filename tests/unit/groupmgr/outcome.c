/* Random histories in which handlers stay online whenever they can. The rules themselves are told
 * by tests/scenarios/stay-*.txt and ended-*.txt. */
#include "tests/unit/groupmgr/throw.h"
#include "tests/unit/groupmgr/world.h"

struct counters {
    unsigned stayed, terminated;
};

/* Report that `r` stays online, and check what came of it. */
static void report_stay(struct world *w, const struct resource *r, struct counters *tally)
{
    const struct group *g = r->group;
    const struct group before = *g;
    const struct resource was = *r;
    const struct report report = {r->id, r->operation, REPORT_STAYS_ONLINE, ERROR_DISK_FULL, NULL};
    bool may_stay = resource_may_refuse_stop(r);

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
static bool stay_one(struct world *w, struct counters *tally)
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
static void run_stubbornly(struct world *w, struct counters *tally)
{
    enum { STEPS_MAX = 500 };
    unsigned steps = 0;

    while (stay_one(w, tally) || world_step(w) > 0)
        cr_assert_lt(++steps, STEPS_MAX, "%s", world_story(w));
}

/* Apply a call that stops or starts something. throw_any() makes too few. */
static void call_any(struct world *w, struct dice *d)
{
    static const char *const of_groups[] = {"online",  "online", "online",
                                            "offline", "move",   "cancel"};
    static const char *const of_resources[] = {"stop", "bring", "restart", "fail"};
    unsigned group = 1 + (unsigned)roll(d, 2), resource = 1 + (unsigned)roll(d, 9);
    char node = (char)('A' + roll(d, 4));

    switch (roll(d, 12)) {
    case 0:
        world_do(w, "pause %c drain flags %u", node, 4 * (unsigned)roll(d, 2));
        break;
    case 1:
    case 2:
        world_do(w, "resume %c flags %u", node, (unsigned)roll(d, 3));
        break;
    case 3:
        world_do(w, "move g%u to %c flags 4", group, node);
        break;
    case 4:
        world_do(w, "stop r%u flags %u", resource, 2 * (unsigned)roll(d, 4));
        break;
    case 5:
    case 6:
        world_do(w, "%s r%u", of_resources[roll(d, 4)], resource);
        break;
    default:
        world_do(w, "%s g%u", of_groups[roll(d, 6)], group);
    }
}

static void play(uint64_t seed, struct counters *tally)
{
    struct dice d = {seed};
    struct world w;
    struct throw t;

    world_setup(&w, "A B C D; g1 prefers A B: r1 r2>r1 r3>r2 r4>r1 r5; g2: r6 r7 r8 r9>r8");
    world_do(&w, "needs r8 [r6] or [r7]");
    world_do(&w, "set g1 AutoFailbackType 1");
    for (unsigned i = 0; i < 500; i++) {
        bytes_clear(&w.story);
        throw_any(w.cluster, &d, &t);
        world_apply(&w, &t.cmd);
        if (roll(&d, 2) == 0)
            call_any(&w, &d);
        if (roll(&d, 4) == 0)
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
    struct counters tally = {0};

    for (uint64_t seed = 1; seed <= 12; seed++)
        play(seed, &tally);
    cr_assert_gt(tally.stayed, 20);
    cr_assert_gt(tally.terminated, 5);
}
