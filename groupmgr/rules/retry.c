#include "groupmgr/rules/retry.h"

#include "groupmgr/state/digest.h"
#include "groupmgr/state/network.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refused_nodes.h"
#include "groupmgr/state/tried_nodes.h"

enum {
    EARLY_RETRY_MS_MIN = 5000,
    /* A switch or a storage server comes back for all nodes at about the same time. If another node
     * reports that first, the owner has this long to follow, which spares the group a move. */
    OWNER_GRACE_MS = 2000,
    /* A retry that can start nothing plans the next one at once. Without a delay that one would be
     * due in the same command, which would never finish. */
    EXCLUDED_RETRY_MS_MIN = 1000,
};

static uint64_t shorter(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

static uint64_t longer(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* ---------------------------------------------------------------- by time */

static void waited_add(struct cluster *c, struct resource_record *r, uint64_t ms)
{
    r->retry_waited_ms += shorter(ms, UINT64_MAX - r->retry_waited_ms);
    digest_touch(c, &r->tracked);
}

void retry_note_failure(struct cluster *c, struct resource_record *r, enum cause cause)
{
    if (c->level < EARLY_RETRY_LEVEL)
        return;
    r->start_failed =
        r->resource.state == RESOURCE_ONLINE_PENDING && cause != CAUSE_CANNOT_ONLINE_ANYWHERE;
    /* A start that hangs for minutes must not be repeated within seconds, again and again. */
    if (resource_is_retried_early(r))
        waited_add(c, r, shorter(c->now_ms - r->resource.since_ms, r->resource.pending_timeout_ms));
}

void retry_plan(struct cluster *c, struct resource_record *r)
{
    struct resource *res = &r->resource;
    uint64_t delay_ms = longer(res->retry_period_ms, res->restart_period_ms);

    assert(res->state == RESOURCE_FAILED && r->plan == PLAN_NONE && res->restart_at_ms == 0);
    if (res->retry_period_ms == PERIOD_ENDLESS)
        return;
    res->retry_early = false;
    if (resource_is_excluded_here(r)) {
        delay_ms = longer(delay_ms, EXCLUDED_RETRY_MS_MIN);
    } else if (r->start_failed && delay_ms > 0) {
        uint64_t until_full_ms = delay_ms - r->retry_waited_ms % delay_ms;
        uint64_t early_ms = longer(shorter(r->retry_waited_ms, res->retry_period_ms),
                                   longer(EARLY_RETRY_MS_MIN, res->restart_delay_ms));

        res->retry_early = early_ms < until_full_ms;
        delay_ms = shorter(early_ms, until_full_ms);
        waited_add(c, r, delay_ms);
    } else if (res->since_ms < res->lingers_ms &&
               c->now_ms < res->lingers_ms + EARLY_RETRY_MS_MIN) {
        uint64_t early_ms = longer(EARLY_RETRY_MS_MIN, res->restart_delay_ms);

        res->retry_early = early_ms < delay_ms;
        delay_ms = shorter(early_ms, delay_ms);
    }
    timer_set_in(c, &r->retry, delay_ms);
}

bool retry_is_imminent(const struct cluster *c, const struct resource_record *r)
{
    const struct resource *res = &r->resource;

    return res->retry_at_ms != 0 && res->retry_early &&
           res->retry_at_ms - shorter(res->retry_at_ms, c->now_ms) <= OWNER_GRACE_MS;
}

/* -------------------------------------------------------------- by events */

/* Bring the planned retry of `r` forward, if there is one and a change on `n` can help. */
static void retry_hasten(struct cluster *c, struct resource_record *r, const struct node_record *n)
{
    struct resource *res = &r->resource;
    const struct group_record *g = group_record(res->group);

    if (res->retry_at_ms <= c->now_ms || resource_is_excluded_here(r) ||
        (n != g->owner && (res->restart_action != 2 || !group_may_own(g, n))))
        return;
    uint64_t planned_ms = res->retry_at_ms - c->now_ms;
    uint64_t rested_ms = shorter(c->now_ms - res->since_ms, res->restart_delay_ms);
    uint64_t delay_ms =
        longer(res->restart_delay_ms - rested_ms, n == g->owner ? 1 : OWNER_GRACE_MS);

    if (delay_ms >= planned_ms)
        return;
    r->retry_waited_ms -= shorter(planned_ms - delay_ms, r->retry_waited_ms);
    res->retry_early = true;
    timer_set_in(c, &r->retry, delay_ms);
}

void retry_on_startable(struct cluster *c, struct resource_record *r, const struct node_record *n)
{
    struct group_record *g = group_record(r->resource.group);

    if (c->level < EARLY_RETRY_LEVEL)
        return;
    refusal_lift(c, r, n->node.id);
    if (r->resource.state != RESOURCE_FAILED && r->resource.state != RESOURCE_ONLINE_PENDING)
        return;
    tried_outdate(c, g, n->node.id);
    retry_hasten(c, r, n);
    /* The next start may still come too soon, as when a switch has links but does not forward. */
    r->retry_waited_ms = 0;
    digest_touch(c, &r->tracked);
}

void retries_on_link(struct cluster *c, const struct node_record *n, const struct net_interface *i)
{
    for (struct group_record *g = c->groups; g != NULL; g = g->next) {
        if (g->group.state == GROUP_ONLINE && g->group.refusals_until_ms == 0)
            continue;
        for (unsigned k = 0; k < g->group.resource_count; k++) {
            struct resource_record *r = resource_record(g->group.resources[k]);

            if (resource_interface(&r->resource, &n->node) == i)
                retry_on_startable(c, r, n);
            else if (r->start_failed) /* Any start may need a network, as for NFS or iSCSI. */
                retry_hasten(c, r, n);
        }
    }
}

void retries_on_host(struct cluster *c, const struct node_record *n, enum cause cause)
{
    for (unsigned i = 0; i < c->failed.count; i++) {
        struct group_record *g = c->failed.groups[i];

        for (unsigned k = 0; k < g->group.resource_count; k++) {
            struct resource_record *r = resource_record(g->group.resources[k]);

            if (!r->start_failed || r->resource.retry_at_ms == 0)
                continue;
            if (cause == CAUSE_NODE_UP)
                tried_outdate(c, g, n->node.id);
            retry_hasten(c, r, n);
        }
    }
}

/* Lower levels have stored neither the age of a refusal, nor which other failures were starts. */
void retries_migrate(struct cluster *c)
{
    for (struct group_record *g = c->groups; g != NULL; g = g->next) {
        tried_outdate_all(c, g);
        for (unsigned k = 0; k < g->group.resource_count; k++) {
            struct resource_record *r = resource_record(g->group.resources[k]);

            refusals_clear(c, r);
            if (r->resource.why.cause != CAUSE_CANNOT_ONLINE_HERE)
                continue;
            r->start_failed = true;
            digest_touch(c, &r->tracked);
            retry_hasten(c, r, g->owner);
        }
    }
}
