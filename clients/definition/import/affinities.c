/* Turns optional and negative colocations into affinity classes, and sets group priorities. */
#include <stdlib.h>

#include "clients/definition/import/private.h"

enum { PRIORITY_STEP = 10, PRIORITY_RANKS_MAX = 99 }; /* Keeps priorities within `medium`. */

/* Name an affinity class after its constraint, numbered if the constraint has several classes. */
static const char *make_affinity_class_name(struct import *im, const struct link *l)
{
    struct xml *e = l->set != NULL ? l->set : l->xml;

    if (l->set == NULL || e->notes->class_name == NULL)
        e->notes->class_name =
            make_unique_name(im, &im->class_names, is_plain_word(e->id) ? e->id : "class");
    return e->notes->class_name;
}

static void add_affinity(struct import *im, const struct link *l, struct value *a, struct value *b)
{
    if (a->len == CLASSES_MAX || b->len == CLASSES_MAX) {
        report(im, l->xml, FATE_DROPPED, "a group can have only %d class names", CLASSES_MAX);
        return;
    }
    const char *name = make_affinity_class_name(im, l);
    add_unique(im, a, name);
    add_unique(im, b, name);
}

static bool has_anti_colocation(struct import *im, const struct new_group *g,
                                const struct new_group *other)
{
    import_count_work(im, g->links.count);
    EACH(link, l, g->links)
        if ((l->kind == LINK_APART || l->kind == LINK_NEVER_TOGETHER) && l->dependent->group == g &&
            l->provider->group == other)
            return true;
    return false;
}

static void add_anti_affinity(struct import *im, const struct link *l, bool is_enforced)
{
    struct new_group *d = l->dependent->group, *p = l->provider->group;

    if (d == p) {
        report(im, l->xml, FATE_DROPPED, "%s and %s are in one group", l->dependent->name,
               l->provider->name);
    } else if (l->kind == LINK_APART && is_enforced) {
        report(im, l->xml, FATE_DROPPED,
               "anti-affinity is mandatory for all groups or for none, and another colocation "
               "needs it to be mandatory. %s may run beside %s",
               d->name, p->name);
    } else {
        add_affinity(im, l, &d->apart, &p->apart);
        d->gives_way |= d->copies == 0 && !(p->gives_way && has_anti_colocation(im, p, d));
    }
}

/* Map Pacemaker's priorities to group priorities in the same order, with 0 as the default. */
static void translate_group_priorities(struct import *im)
{
    struct list distinct = {0};

    EACH(service, s, im->services) {
        bool is_new = s->priority != 0;

        import_count_work(im, 2ULL * distinct.count);
        EACH(service, other, distinct)
            is_new &= other->priority != s->priority;
        if (is_new)
            list_add(im, &distinct, s);
    }
    EACH(new_group, g, im->groups) {
        int highest = -SCORE_INFINITY, rank = 0;

        EACH(service, s, g->services)
            highest = s->priority > highest ? s->priority : highest;
        EACH(service, s, distinct)
            if (abs(rank) < PRIORITY_RANKS_MAX)
                rank += (s->priority > 0 && s->priority <= highest) -
                        (s->priority < 0 && s->priority >= highest);
        g->priority = PRIORITY_USUAL + rank * PRIORITY_STEP;
    }
}

/* In a mandatory anti-colocation, Pacemaker prefers with-rsc, so lower the priority of rsc. */
static void lower_dependent_priorities(struct import *im)
{
    bool has_changed = true;

    for (unsigned round = 0; has_changed && round < NODES_MAX; round++) {
        has_changed = false;
        EACH(link, l, im->links) {
            struct new_group *d = l->dependent->group, *p = l->provider->group;

            if (l->kind == LINK_NEVER_TOGETHER && d->priority >= p->priority && p->priority > 1 &&
                !has_anti_colocation(im, p, d)) {
                d->priority = p->priority - 1;
                has_changed = true;
            }
        }
    }
}

void translate_affinities(struct import *im)
{
    bool is_enforced = false;

    im->class_names = TREE_MAP;
    EACH(link, l, im->links)
        is_enforced |= l->kind == LINK_NEVER_TOGETHER && l->dependent->group != l->provider->group;
    if (is_enforced)
        table_set(im, &im->cluster, "ClusterEnforcedAntiAffinity", "on");
    EACH(link, l, im->links) {
        struct new_group *d = l->dependent->group, *p = l->provider->group;

        if (l->kind == LINK_APART || l->kind == LINK_NEVER_TOGETHER) {
            add_anti_affinity(im, l, is_enforced);
        } else if (l->kind == LINK_TOGETHER && d != p) {
            add_affinity(im, l, &d->together, &p->together);
            report(im, l->xml, FATE_CHANGED,
                   "it becomes an affinity, which ranks below preferred nodes and moves no running "
                   "group");
        }
    }
    EACH(link, l, im->links)
        if (l->kind == LINK_LEAVE &&
            !(l->dependent->group->gives_way &&
              has_anti_colocation(im, l->dependent->group, l->provider->group)))
            report(im, l->xml, FATE_DROPPED, "the stop of %s does not wait for the start of %s",
                   l->dependent->name, l->provider->name);
    translate_group_priorities(im);
    lower_dependent_priorities(im);
}
