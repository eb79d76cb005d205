/* Turns constraints into dependencies, within and between groups, without forming a cycle. */
#include "clients/definition/import/private.h"

#define STORAGE_AGENTS "Filesystem LVM* ZFS drbd* iscsi Raid1 mdraid crypt sfex *_persist"

bool service_depends_on(struct import *im, struct service *first, const struct service *other)
{
    struct list *found = &im->scratch;

    first->visit = ++im->visit;
    found->items[0] = first;
    found->count = 1;
    EACH(service, s, *found) {
        import_count_work(im, s->needs.count + 1);
        EACH(service, p, s->needs)
            if (p->visit != im->visit) {
                p->visit = im->visit;
                found->items[found->count++] = p;
            }
    }
    return other->visit == im->visit;
}

static bool group_transitively_needs(struct import *im, struct new_group *first,
                                     const struct new_group *other)
{
    struct list *found = &im->scratch;

    first->visit = ++im->visit;
    found->items[0] = first;
    found->count = 1;
    EACH(new_group, g, *found) {
        import_count_work(im, g->dependencies.count + 1);
        EACH(link, l, g->dependencies)
            if (l->provider->group->visit != im->visit) {
                l->provider->group->visit = im->visit;
                found->items[found->count++] = l->provider->group;
            }
    }
    return other->visit == im->visit;
}

static void report_cycle(struct import *im, const struct link *l)
{
    report(im, l->xml, FATE_DROPPED, "it would create a dependency cycle. %s %s %s",
           l->dependent->name,
           l->kind == LINK_COLOCATION ? "may run apart from"
           : l->kind == LINK_STOP     ? "stops after"
                                      : "does not wait for",
           l->provider->name);
}

static void report_order_became_symmetrical(struct import *im, const struct link *l)
{
    if (l->kind == LINK_START)
        report(im, l->xml, FATE_CHANGED, "the order is now symmetrical: %s also stops before %s",
               l->dependent->name, l->provider->name);
}

static bool conflicts_with_ip_stop_order(struct import *im, const struct link *start)
{
    import_count_work(im, start->provider->group->links.count);
    EACH(link, l, start->provider->group->links)
        if (l->kind == LINK_ADDRESS_STOP && l->dependent == start->provider &&
            service_depends_on(im, l->provider, start->dependent))
            return true;
    return false;
}

static void report_constraint_became_order(struct import *im, const struct link *l)
{
    report(im, l->xml, FATE_CHANGED,
           "the constraint is now also a mandatory order: %s starts after %s, and restarts with it",
           l->dependent->name, l->provider->name);
}

/* Return whether colocations within `g` must become dependencies, so that a dependent stops with
 * its provider. Unlike in Pacemaker, it then also restarts with the provider. Accept that only if a
 * service may stay down, or is storage: the dependent would write to the bare mount point. */
static bool colocations_need_dependencies(struct import *im, const struct new_group *g)
{
    import_count_work(im, 10ULL * g->services.count);
    EACH(service, s, g->services)
        if (s->is_stopped || s->copy != NULL || word_in(s->primitive->type, STORAGE_AGENTS) ||
            tree_find(&s->table, "RestartAction").type != VALUE_NIL)
            return true;
    return false;
}

static void add_dependency_within_group(struct import *im, struct link *l)
{
    struct service *d = l->dependent, *p = l->provider;

    if (service_depends_on(im, d, p))
        return;
    if (!service_depends_on(im, p, d)) {
        if (l->kind == LINK_COLOCATION && !colocations_need_dependencies(im, d->group))
            return;
        if (d->needs.count == PROVIDERS_MAX) {
            report(im, l->xml, FATE_DROPPED,
                   "%s and %s are in one group, and start and stop in any order", d->name, p->name);
        } else {
            list_add(im, &d->needs, p);
            report_order_became_symmetrical(im, l);
            if (l->kind >= LINK_COLOCATION)
                report_constraint_became_order(im, l);
        }
    } else if (l->kind == LINK_COLOCATION ||
               (l->kind == LINK_START && conflicts_with_ip_stop_order(im, l))) {
        report(im, l->xml, FATE_CHANGED, "%s starts before %s on its node, and stops after it",
               d->name, p->name);
    } else {
        report_cycle(im, l);
    }
}

static struct link *find_dependency(const struct new_group *g, const struct new_group *provider)
{
    EACH(link, l, g->dependencies)
        if (l->provider->group == provider)
            return l;
    return NULL;
}

static void add_dependency_between_groups(struct import *im, struct link *l)
{
    struct new_group *d = l->dependent->group, *p = l->provider->group;
    struct link *present = find_dependency(d, p);

    if (present != NULL) {
        present->is_same_node |= l->is_same_node;
        if (present->kind == LINK_COLOCATION && l->kind == LINK_COLOCATION)
            report_constraint_became_order(im, l);
    } else if (l->kind == LINK_STOP) {
        if (!group_transitively_needs(im, d, p))
            report(im, l->xml, FATE_DROPPED,
                   "an order of stops only is not supported. %s may stop before %s", p->name,
                   d->name);
    } else if (d->dependencies.count == PROVIDERS_MAX) {
        report(im, l->xml, FATE_DROPPED, "%s depends on too many groups", d->name);
    } else if (!group_transitively_needs(im, p, d)) {
        if (l->kind == LINK_COLOCATION && !group_transitively_needs(im, d, p))
            report_constraint_became_order(im, l);
        list_add(im, &d->dependencies, l);
        report_order_became_symmetrical(im, l);
    } else if (l->kind == LINK_COLOCATION && (d->copies == 0) == (p->copies == 0)) {
        struct service *dependent = l->dependent;

        report(im, l->xml, FATE_CHANGED,
               "the colocation is reversed, to agree with the order constraint: %s follows %s",
               p->name, d->name);
        l->dependent = l->provider;
        l->provider = dependent;
        add_dependency_between_groups(im, l);
    } else {
        report_cycle(im, l);
    }
}

/* Report if a dependency between groups affects more resources than the CIB's constraints did. */
static void report_wider_dependency(struct import *im, struct new_group *g, struct link *dependency)
{
    struct new_group *p = dependency->provider->group;
    struct list links = {0};
    bool is_exact = true;

    import_count_work(im, g->links.count);
    EACH(link, l, g->links)
        if (constraint_is_mandatory(l) && l->provider->group == p)
            list_add(im, &links, l);
    for (int is_provider = 0; is_provider <= 1; is_provider++)
        EACH(service, s, is_provider ? p->services : g->services) {
            bool is_bound = false;

            EACH(link, l, links)
                is_bound = is_bound || (is_provider ? service_depends_on(im, l->provider, s)
                                                    : service_depends_on(im, s, l->dependent));
            is_exact &= is_bound;
        }
    if (!is_exact)
        report(im, dependency->xml, FATE_CHANGED, "the whole group %s now needs the whole group %s",
               g->name, p->name);
}

/* Get the length of a resource's longest dependency chain, and refuse a chain that is too long. */
static unsigned dependency_depth(struct import *im, struct service *s, unsigned above)
{
    if (above + s->depth >= DEPENDENCY_DEPTH_MAX)
        import_refuse(im, s->primitive->xml,
                      TEXT(im, "the group %s is too deep: a chain of over %d resources",
                           s->group->name, DEPENDENCY_DEPTH_MAX));
    if (s->depth == 0)
        EACH(service, p, s->needs) {
            unsigned depth = dependency_depth(im, p, above + 1) + 1;

            s->depth = depth > s->depth ? depth : s->depth;
        }
    return s->depth;
}

/* Report where the failure of a colocated resource now has another effect on its partner. */
static void report_failure_effects(struct import *im, const struct link *l)
{
    struct service *d = l->dependent, *p = l->provider;

    if (d->group == p->group && !service_depends_on(im, d, p) && !service_depends_on(im, p, d))
        report(im, l->xml, FATE_CHANGED,
               "%s and %s move as one group, but %s keeps running if %s fails on every node",
               d->name, p->name, d->name, p->name);
    else if (d->group != p->group && p->group->copies == 0 &&
             is_true(xml_value(l->xml, "influence", "true")))
        report(im, l->xml, FATE_CHANGED, "a failure of %s no longer moves %s", d->group->name,
               p->group->name);
}

void translate_dependencies(struct import *im)
{
    for (enum link_kind kind = LINK_COPY; kind <= LINK_OPTIONAL; kind++)
        EACH(link, l, im->links) {
            if (l->kind == kind && l->dependent->group == l->provider->group)
                add_dependency_within_group(im, l);
            else if (l->kind == kind)
                add_dependency_between_groups(im, l);
        }
    EACH(link, l, im->links)
        if (l->kind == LINK_COLOCATION)
            report_failure_effects(im, l);
    EACH(service, s, im->services)
        dependency_depth(im, s, 0);
    EACH(new_group, g, im->groups)
        EACH(link, l, g->dependencies)
            if (constraint_is_mandatory(l) && l->kind != LINK_COPY)
                report_wider_dependency(im, g, l);
}
