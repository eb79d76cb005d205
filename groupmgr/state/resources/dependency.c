#include "groupmgr/state/resources/dependency.h"

#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/expression.h"

bool resource_dependencies_hold(const struct resource_record *r,
                                bool (*holds)(const struct resource_record *))
{
    bool held[PROVIDERS_MAX];
    const struct resource *res = &r->resource;

    for (unsigned i = 0; i < res->provider_count; i++) {
        held[i] = holds(resource_record(res->providers[i]));
        if (res->expression == NULL && !held[i])
            return false;
    }
    return expression_holds(res->expression, res->expression_len, held, res->provider_count);
}

bool dependencies_are_satisfied(const struct resource *r, const bool there[])
{
    return expression_holds(r->expression, r->expression_len, there, r->provider_count);
}

const char *validate_dependency_expression(const struct resource_record *r)
{
    if (r->resource.provider_count > PROVIDERS_MAX)
        return "provider_count <= PROVIDERS_MAX";
    return expression_fault(r->resource.expression, r->resource.expression_len,
                            r->resource.provider_count);
}

bool resource_stays_online(const struct resource_record *r)
{
    return r->resource.state == RESOURCE_ONLINE && (r->plan & PLAN_STOP) == 0;
}

/* Dependents of a resource in maintenance keep running even if that resource fails: its failure may
 * be part of the administrator's work. */
bool resource_supports_dependents(const struct resource_record *p)
{
    bool may_go = (p->plan & PLAN_STOP) != 0 || p->resource.state == RESOURCE_OFFLINE;

    return resource_stays_online(p) || (p->resource.maintenance && !may_go);
}

/* Return whether `r` still has the providers that it needs if all marked resources go away. */
static bool survives_loss_of_marked_providers(const struct cluster *c,
                                              const struct resource_record *r)
{
    const struct resource *res = &r->resource;
    bool held[PROVIDERS_MAX];

    for (unsigned i = 0; i < res->provider_count; i++) {
        const struct resource_record *p = resource_record(res->providers[i]);

        held[i] = p->visit != c->visit && resource_supports_dependents(p);
    }
    return expression_holds(res->expression, res->expression_len, held, res->provider_count);
}

/* A dependent that survives now is checked again when another of its providers is marked, so the
 * order of the dependents makes no difference. */
static void mark_dependents(struct cluster *c, struct resource_record *r, bool with_manual_starts)
{
    INVARIANT(r->visit != c->visit);
    r->visit = c->visit;
    for (unsigned i = 0; i < r->dependent_count; i++) {
        struct resource_record *d = r->dependents[i];
        bool may_run = resource_runs(d) || (with_manual_starts && d->may_run_manually);

        if (d->visit != c->visit && may_run && !survives_loss_of_marked_providers(c, d))
            mark_dependents(c, d, with_manual_starts);
    }
}

void mark_lost_dependents(struct cluster *c, struct resource_record *r)
{
    mark_dependents(c, r, false);
}

void mark_dependents_that_may_run(struct cluster *c, struct resource_record *r)
{
    mark_dependents(c, r, true);
}

void mark_needed_providers(struct cluster *c, struct resource_record *r)
{
    const struct resource *res = &r->resource;
    const struct node *owner = &group_record(res->group)->owner->node;
    bool held[PROVIDERS_MAX], fits[PROVIDERS_MAX], needed[PROVIDERS_MAX], needs_unfit = false;

    if (r->visit == c->visit)
        return;
    r->visit = c->visit;
    for (unsigned i = 0; i < res->provider_count; i++)
        held[i] = res->providers[i]->state == RESOURCE_ONLINE;
    expression_needs(res->expression, res->expression_len, held, res->provider_count, needed);
    for (unsigned i = 0; i < res->provider_count; i++) {
        fits[i] = held[i] || !resource_is_unused_on(res->providers[i], owner);
        needs_unfit |= needed[i] && !fits[i];
    }
    if (needs_unfit)
        expression_needs(res->expression, res->expression_len, fits, res->provider_count, needed);
    for (unsigned i = 0; i < res->provider_count; i++)
        if (needed[i] || !fits[i])
            mark_needed_providers(c, resource_record(res->providers[i]));
}
