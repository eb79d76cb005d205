/* What happens to a pair, besides the faults that all clusters meet. */
#include "tests/sim/pair.h"

struct plan {
    struct schedule *to;
    struct rng rng;
    uint64_t at_ms;
    unsigned one, other; /* The two founders, in either order. */
};

const char *pair_draw_store_fault(struct rng *r)
{
    static const char *const moods[] = {"slow", "slow", "failing", "deaf",
                                        "hung", "hung", "full",    "unmounted"};

    return moods[rng_below(r, sizeof moods / sizeof moods[0])];
}

static uint64_t after(struct plan *p, uint64_t low_ms, uint64_t high_ms)
{
    return p->at_ms += rng_skewed(&p->rng, low_ms, high_ms);
}

/* The store is needed only when a node is lost, so most of its faults come with a partition. */
static void plan_store_fault(struct plan *p)
{
    if (rng_chance(&p->rng, 500))
        schedule_add(p->to, p->at_ms, "store all %s", pair_draw_store_fault(&p->rng));
    else
        schedule_add(p->to, p->at_ms, "store n%u %s", p->one, pair_draw_store_fault(&p->rng));
    if (rng_chance(&p->rng, 700)) {
        schedule_add(p->to, after(p, 1, 500), "part 1");
        schedule_add(p->to, p->at_ms + rng_range(&p->rng, 500, 6000), "mend");
    }
    schedule_add(p->to, p->at_ms + rng_range(&p->rng, 500, 10000), "store all fine");
}

/* The store forgets while a claim is fresh, and the loser still asks for it. */
static void plan_lost_claims(struct plan *p)
{
    schedule_add(p->to, p->at_ms, "part 1");
    schedule_add(p->to, after(p, 300, 3000), "expire %u",
                 rng_chance(&p->rng, 500) ? 1000 : (unsigned)rng_range(&p->rng, 1, 3));
    schedule_add(p->to, after(p, 100, 4000), "mend");
    schedule_add(p->to, after(p, 1000, 8000), "witness %s again",
                 tiebreaker_kind_name(p->to->profile.tiebreaker));
}

static void plan_reboots(struct plan *p)
{
    schedule_add(p->to, p->at_ms, "stop n%u", p->one);
    if (rng_chance(&p->rng, 600))
        schedule_add(p->to, after(p, 1000, 4000), "on n%u", p->one);
    schedule_add(p->to, after(p, 1, 3000), "stop n%u", p->other);
    schedule_add(p->to, after(p, 1000, 4000), "on n%u", p->one);
    schedule_add(p->to, after(p, 1, 4000), "on n%u", p->other);
}

/* A node returns while the other one, which may have gone on alone, is off. */
static void plan_stale_return(struct plan *p)
{
    schedule_add(p->to, p->at_ms, "off n%u", p->one);
    if (rng_chance(&p->rng, 500))
        schedule_add(p->to, after(p, 1000, 4000), "confirm n%u", p->one);
    schedule_add(p->to, after(p, 300, 6000), "off n%u", p->other);
    schedule_add(p->to, after(p, 1, 500), "on n%u", p->one);
    schedule_add(p->to, after(p, 1000, 6000), "on n%u", p->other);
}

/* A second fault hits about when the winner opens the next round. */
static void plan_broken_reunion(struct plan *p)
{
    static const char *const verbs[] = {"off", "kill-daemon", "isolate", "stop", "freeze"};

    schedule_add(p->to, p->at_ms, "off n%u", p->one);
    schedule_add(p->to, after(p, 1500, 6000), "on n%u", p->one);
    schedule_add(p->to, after(p, 20, 1500), "%s n%u", verbs[rng_below(&p->rng, 5)],
                 rng_chance(&p->rng, 500) ? p->one : p->other);
    schedule_add(p->to, after(p, 500, 5000), "mend");
    schedule_add(p->to, p->at_ms, "thaw all");
    schedule_add(p->to, p->at_ms, "on all");
}

/* The change of the voters that follows is often interrupted. */
static void plan_other_witness(struct plan *p)
{
    static const char *const verbs[] = {"off", "kill-daemon", "isolate"};

    schedule_add(p->to, p->at_ms, "witness %s again",
                 tiebreaker_kind_name((enum tiebreaker_kind)rng_below(&p->rng, 4)));
    if (rng_chance(&p->rng, 500))
        return;
    schedule_add(p->to, after(p, 5, 1500), "%s n%u", verbs[rng_below(&p->rng, 3)], p->one);
    schedule_add(p->to, after(p, 500, 5000), "mend");
    schedule_add(p->to, p->at_ms, "on all");
}

static void plan_lost_record(struct plan *p)
{
    schedule_add(p->to, p->at_ms, "lose-record n%u", p->one);
    schedule_add(p->to, after(p, 10, 4000), "on n%u", p->one);
}

static void plan_third_node(struct plan *p, uint64_t at_ms)
{
    p->at_ms = rng_range(&p->rng, at_ms, DURATION_MS);
    schedule_add(p->to, p->at_ms, "return n3");
    if (rng_chance(&p->rng, 500))
        schedule_add(p->to, after(p, 100, 15000), "witness none");
}

/* The winner is lost, and the operator recovers the cluster on the node that has returned. */
static void plan_recovery(struct plan *p, uint64_t at_ms)
{
    p->at_ms = rng_range(&p->rng, at_ms, 35000);
    schedule_add(p->to, p->at_ms, "off n%u", p->one);
    schedule_add(p->to, after(p, 1000, 6000), "lose n%u off", p->other);
    schedule_add(p->to, after(p, 100, 3000), "recover n%u", p->one);
    schedule_add(p->to, after(p, 8000, 15000), "return n%u", p->other);
    while (p->at_ms < DURATION_MS)
        schedule_add(p->to, after(p, 500, 4000), "replace n%u", p->other);
}

void pair_plan(struct schedule *to, uint64_t at_ms)
{
    static void (*const episodes[])(struct plan *p) = {
        plan_store_fault,    plan_store_fault, plan_store_fault,   plan_lost_claims,
        plan_reboots,        plan_reboots,     plan_stale_return,  plan_broken_reunion,
        plan_broken_reunion, plan_lost_record, plan_other_witness, plan_other_witness,
    };
    struct plan p = {.to = to, .at_ms = at_ms};

    rng_seed(&p.rng, to->seed, 191);
    for (uint64_t t = 300; t < DURATION_MS; t += rng_range(&p.rng, 3000, 20000))
        schedule_add(to, t, "witness %s", tiebreaker_kind_name(to->profile.tiebreaker));
    for (uint64_t gap_ms = rng_range(&p.rng, 1000, 10000); p.at_ms < DURATION_MS;
         p.at_ms += rng_range(&p.rng, 1, 2 * gap_ms)) {
        p.one = 1 + (unsigned)rng_below(&p.rng, 2);
        p.other = 3 - p.one;
        episodes[rng_below(&p.rng, sizeof episodes / sizeof episodes[0])](&p);
    }
    if (to->profile.machines > 2)
        plan_third_node(&p, at_ms);
    if (to->profile.recovered != 0)
        plan_recovery(&p, at_ms);
}
