#include "tests/sim/promoted.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/attributes.h"
#include "groupmgr/management.h"
#include "groupmgr/promotion.h"
#include "groupmgr/sets.h"
#include "node/daemon.h"
#include "tests/sim/truth.h"

/* For a name N: the set N.s with the original N, and the group N.g with the promotion N.p and the
 * service N.a. Clients never change these numbers. */
static const struct database {
    const char *name;
    uint32_t copies, primaries;
    bool listens;
} databases[] = {
    {"pa", COPIES_ALL, 1, true},
    {"pb", 2, 1, false},
    {"pc", COPIES_ALL, 2, true},
    {"pd", COPIES_ALL, 1, false},
};
enum { DATABASES = sizeof databases / sizeof databases[0] };

/* ---------------------------------------------------------------- workload */

#define CALL(format, ...) schedule_add(to, at_ms, "call c%u " format, DBA, __VA_ARGS__)

static void create(struct schedule *to, struct rng *r, uint64_t at_ms, const struct database *d)
{
    const char *n = d->name;

    CALL("group-create name=%s.s Copies:%u", n, d->copies);
    CALL("resource-create name=%s other=%s.s type=Dummy PendingTimeout:2000 RestartThreshold:9 "
         "TerminateBudget:%u",
         n, n, rng_chance(r, 600) ? 3000 : 0);
    CALL("group-create name=%s.g FailoverThreshold:20 Copies:%u", n,
         d->primaries > 1 ? d->primaries : 0);
    CALL("resource-create name=%s.p other=%s.g type=Promotion Of:%s PendingTimeout:2000 "
         "TerminateBudget:%u",
         n, n, n, rng_chance(r, 500) ? 2000 : 300);
    CALL("resource-create name=%s.a other=%s.g type=Dummy PendingTimeout:2000", n, n);
    if (rng_chance(r, 500))
        CALL("resource-depend name=%s.a other=%s.p", n, n);
    else
        CALL("resource-depend name=%s.p other=%s.a", n, n);
    CALL("group-online name=%s.g", n);
    CALL("group-online name=%s.s", n);
}

static void meddle(struct schedule *to, struct rng *r, uint64_t at_ms, const struct database *d)
{
    unsigned node = 1 + (unsigned)rng_below(r, to->profile.machines);
    uint64_t later_ms = at_ms + rng_range(r, 1, 4000);
    const char *n = d->name;
    char part = rng_chance(r, 500) ? 's' : 'g';

    switch (rng_below(r, 15)) {
    case 0:
        CALL("group-offline name=%s.%c flags=1", n, part);
        at_ms = later_ms;
        CALL("group-online name=%s.%c flags=1", n, part);
        break;
    case 1:
        CALL("resource-restart name=%s@n%u", n, node);
        break;
    case 2:
        CALL("resource-%s name=%s.p", part == 's' ? "fail" : "restart", n);
        break;
    case 3:
        schedule_add(to, at_ms, "fail %s@n%u", n, node);
        break;
    case 4:
        if (d->primaries > 1)
            schedule_add(to, at_ms, "isolate n%u", node);
        else
            schedule_add(to, at_ms, "isolate owner:%s.g", n);
        schedule_add(to, later_ms + to->profile.lease_ms, "mend");
        break;
    case 5:
        CALL("group-move name=%s.g flags=1", n);
        at_ms += rng_below(r, 300);
        CALL("group-cancel name=%s.g", n);
        break;
    case 6:
    case 7:
        CALL("group-move name=%s.g other=n%u flags=1", n, node);
        if (part == 's')
            CALL("attribute-delete name=master-%s other=n%u flags=%d", n, node, ATTRIBUTE_REBOOT);
        break;
    case 8:
        CALL("group-online name=%s.%c flags=1", n, part);
        break;
    case 9:
        schedule_add(to, at_ms, "%s n%u", part == 's' ? "off" : "kill-daemon", node);
        schedule_add(to, later_ms, "on n%u", node);
        break;
    case 10:
    case 11:
        CALL("resource-lock name=%s other=backup ms=%u", n, (unsigned)(later_ms - at_ms));
        CALL("group-%s name=%s.g", part == 's' ? "move" : "offline", n);
        at_ms = later_ms;
        CALL("group-online name=%s.g flags=1", n);
        break;
    default:
        CALL("attribute-set name=master-%s other=n%u node=%u flags=%d expression=%d", n, node, node,
             ATTRIBUTE_REBOOT, (int)rng_below(r, 20) - 5);
    }
}

/* Undo what would keep `d` down for the rest of the history. */
static void revive(struct schedule *to, struct rng *r, uint64_t at_ms, const struct database *d)
{
    CALL("node-resume name=n%u", 1 + (unsigned)rng_below(r, to->profile.machines));
    CALL("group-online name=%s.s flags=1", d->name);
    CALL("group-online name=%s.g flags=1", d->name);
}

void promoted_plan(struct schedule *to, uint64_t at_ms)
{
    struct rng r;

    rng_seed(&r, to->seed, 197);
    unsigned first = (unsigned)rng_below(&r, DATABASES);
    for (unsigned i = 0; i < 2; i++) {
        const struct database *d = &databases[(first + i) % DATABASES];
        struct rng same = r;

        create(to, &r, at_ms, d);
        create(to, &same, at_ms + 3000, d); /* A new cluster may not have had its level yet. */
        for (uint64_t ms = at_ms; (ms += rng_range(&r, 3000, 9000)) < DURATION_MS;)
            revive(to, &r, ms, d);
    }
    while ((at_ms += rng_range(&r, 10, 2500)) < DURATION_MS)
        meddle(to, &r, at_ms, &databases[(first + rng_below(&r, 2)) % DATABASES]);
}

static void ask(void *text)
{
    client_ask(AGENT, text);
}

/* Make a call from inside a process. */
__attribute__((format(printf, 2, 3))) static void ask_after(uint64_t ms, const char *format, ...)
{
    char *text = malloc(STEP_BYTES);
    va_list args;

    va_start(args, format);
    vsnprintf(text, STEP_BYTES, format, args);
    va_end(args);
    event_at(sim.now_ns + ms * MS, NULL, ask, text, free);
}

void promoted_restart_primary(const char *copy, struct rng *r)
{
    ask_after(rng_range(r, 300, 3000), "resource-restart name=%s flags=1", copy);
}

void promoted_disturb_take_over(const char *original, struct rng *r)
{
    uint64_t ms = rng_below(r, 300);

    ask_after(ms, "group-offline name=%s.g flags=1", original);
    ms += rng_skewed(r, 1, 1500);
    for (unsigned machine = 1; machine <= sim.profile.machines; machine++)
        if (machine != sim.current->machine->id)
            ask_after(ms, "group-online name=%s.g other=n%u flags=1", original, machine);
    ask_after(ms, "group-online name=%s.g flags=1", original);
}

/* ------------------------------------------------------------------- agent */

bool agent_listens(const char *original)
{
    for (const struct database *d = databases; d < databases + DATABASES; d++)
        if (original != NULL && strcmp(d->name, original) == 0)
            return d->listens;
    return false;
}

void agent_score(const char *original, uint32_t machine, int score)
{
    const struct process *daemon = sim.current->machine->daemon;

    if (daemon == NULL || !daemon->started)
        return;
    ask_after(0, "attribute-set name=master-%s other=n%u node=%u flags=%d expression=%d", original,
              machine, daemon->daemon->self, ATTRIBUTE_REBOOT, score);
}

/* ------------------------------------------------------------------ oracle */

/* A release leaves the primaries promoted, and this operator adopts without looking for them. Only
 * the checks at the end of the maintenance find them. */
static bool follows_release;

void oracle_count_copies(void)
{
    for (const struct database *d = databases; d < databases + DATABASES; d++) {
        if (!follows_release && truth_count_copies(d->name, true) > d->primaries)
            fail("%u copies of %s are promoted", truth_count_copies(d->name, true), d->name);
        if (truth_count_copies(d->name, false) > d->copies)
            fail("%u copies of %s run", truth_count_copies(d->name, false), d->name);
    }
}

static bool runs(const struct resource *r)
{
    return r != NULL && r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED;
}

static bool has_score(const struct cluster *c, const struct resource *copy)
{
    char name[32];

    snprintf(name, sizeof name, "master-%s", copy->original->name);
    const char *score = cluster_attribute(c, copy->group->owner, name);
    return score != NULL && score[0] != '-';
}

static bool has_just_been_released(const struct cluster *c, const struct resource *r)
{
    unsigned count;
    const uint64_t *ids = resources_changed_by_clone_steps(c, &count);

    for (unsigned i = 0; i < count; i++)
        if (ids[i] == r->id)
            return true;
    return false;
}

/* `p` is the promotion on the node of a copy, or NULL. */
static bool may_take_over(const struct resource *p)
{
    return p != NULL && (resource_visible_state(p) == RESOURCE_ONLINE_PENDING ||
                         p->group->persistent_online || p->persistent == 1);
}

static void judge_copy(const struct cluster *c, const struct resource *copy, bool due)
{
    const struct resource *p = promotion_of_instance(copy);

    if (p != NULL && p->state == RESOURCE_ONLINE_PENDING && !instance_is_promoted(copy) &&
        (resource_awaits_clone_step(p) || (!due && has_just_been_released(c, p))) &&
        !has_score(c, copy))
        fail("[%" PRIu64 "] %s is to be promoted without a score", cluster_index(c), copy->name);
    if (follows_release)
        return;
    if (copy->state == RESOURCE_ONLINE && truth_is_promoted(copy->id) && !runs(p) &&
        !instance_is_promoted(copy))
        fail("[%" PRIu64 "] %s is promoted, and the cluster does not know", cluster_index(c),
             copy->name);
    if (resource_visible_state(copy) == RESOURCE_ONLINE && copy->group->state == GROUP_ONLINE &&
        truth_is_promoted(copy->id) && !runs(p) && !may_take_over(p))
        fail("[%" PRIu64 "] %s stays promoted, and no promotion is wanted there", cluster_index(c),
             copy->name);
}

void oracle_judge_promotions(const struct cluster *c, bool due)
{
    follows_release = cluster_management(c) != MANAGEMENT_MANAGED ||
                      (follows_release && cluster_in_maintenance(c));
    oracle_count_copies();
    for (const struct database *d = databases; d < databases + DATABASES; d++) {
        const struct resource *original = cluster_resource_by_name(c, d->name);

        for (unsigned i = 0; original != NULL && i < original->group->member_count; i++)
            judge_copy(c, clone_instance_in_member(original, original->group->members[i]), due);
    }
}

void oracle_judge_resting_promotion(const struct resource *p)
{
    const struct resource *original = resource_promoted_by(p);

    for (unsigned i = 0; i < original->group->member_count; i++) {
        const struct resource *copy =
            clone_instance_in_member(original, original->group->members[i]);

        if (truth_is_promoted(copy->id) != runs(promotion_of_instance(copy)))
            fail("at rest %s is %s, unlike its promotion", copy->name,
                 truth_is_promoted(copy->id) ? "promoted" : "not promoted");
    }
}
