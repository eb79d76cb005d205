/* Decides which colocated groups become one.
 *
 * A colocation is one-way, but a group is placed, and needed, as a whole. So groups merge only if
 * that restricts none of their services further, or if no dependency could keep them together. */
#include "clients/definition/import/private.h"

/* Get `groups` and all groups they depend on, and mark each as visited in the current search. */
static struct list collect_providers(struct import *im, const struct list *groups,
                                     bool only_same_node)
{
    struct list *found = &im->scratch;

    im->visit++;
    found->count = 0;
    EACH(new_group, g, *groups) {
        g->visit = im->visit;
        found->items[found->count++] = g;
    }
    EACH(new_group, g, *found) {
        import_count_work(im, g->links.count + 1);
        EACH(link, l, g->links) {
            struct new_group *p = l->provider->group;

            if (p->visit != im->visit && constraint_is_mandatory(l) &&
                (l->is_same_node || !only_same_node)) {
                p->visit = im->visit;
                found->items[found->count++] = p;
            }
        }
    }
    return *found;
}

#define ONE(g) (&(struct list){(void *[]){g}, 1})
#define TWO(a, b) (&(struct list){(void *[]){a, b}, 2})

static bool group_depends_on(struct import *im, struct new_group *g, const struct new_group *other,
                             bool same_node)
{
    collect_providers(im, ONE(g), same_node);
    return other->visit == im->visit;
}

/* The placement restrictions of some of the groups to be merged. Merging only adds restrictions, so
 * comparing counts shows whether it adds any. */
struct restrictions {
    uint64_t allowed;
    unsigned providers, local_providers, conditions;
    bool is_stopped;
};

static struct restrictions placement_restrictions(struct import *im, const struct list *part)
{
    struct restrictions r = {.allowed = im->all_nodes};
    struct value conditions = TREE_ARRAY;
    struct list found = collect_providers(im, part, false);

    EACH(new_group, g, found)
        r.providers += !g->is_candidate;
    found = collect_providers(im, part, true);
    EACH(new_group, g, found) {
        r.allowed &= g->allowed;
        r.local_providers += !g->is_candidate;
        for (uint32_t i = 0; i < g->required.len; i++)
            add_unique(im, &conditions, g->required.items[i].str);
        EACH(service, s, g->services)
            r.is_stopped |= s->is_stopped;
    }
    r.conditions = conditions.len;
    return r;
}

static bool is_colocated_with_merge_candidate(const struct new_group *g)
{
    EACH(link, l, g->links)
        if (l->kind == LINK_COLOCATION && l->provider->group != g &&
            l->provider->group->is_candidate)
            return true;
    return false;
}

/* Return whether a constraint of the group `g` would affect more resources after the merge. */
static bool merge_would_widen_constraint(struct import *im, struct new_group *g, struct link *l,
                                         const struct list *all)
{
    struct new_group *d = l->dependent->group, *p = l->provider->group;

    if (d == p)
        return false;
    if (d->is_candidate && p->is_candidate && l->kind == LINK_OPTIONAL)
        return !group_depends_on(im, d, p, false) && !group_depends_on(im, p, d, false);
    if (d->is_candidate && p->is_candidate)
        return l->kind == LINK_NEVER_TOGETHER || !is_true(xml_value(l->xml, "influence", "true"));
    if (l->kind == LINK_NEVER_TOGETHER)
        return is_colocated_with_merge_candidate(g);
    if (d->is_candidate || !constraint_is_mandatory(l))
        return false;
    collect_providers(im, ONE(d), false);
    EACH(new_group, other, *all)
        if (other->visit != im->visit)
            return true;
    return false;
}

static bool is_unaffected_by_merge(struct import *im, struct new_group *g, const struct list *all,
                                   struct restrictions whole)
{
    struct restrictions own = placement_restrictions(im, ONE(g));

    if (own.allowed != whole.allowed || own.providers != whole.providers ||
        own.is_stopped != whole.is_stopped || own.local_providers != whole.local_providers ||
        own.conditions != whole.conditions)
        return false;
    EACH(service, s, g->services)
        if (im->uses_capacity && s->utilization.count > 0 && is_colocated_with_merge_candidate(g))
            return false;
    EACH(link, l, g->links)
        if (merge_would_widen_constraint(im, g, l, all))
            return false;
    return true;
}

static bool merge_is_harmless(struct import *im, const struct list *all)
{
    bool is_harmless = true;

    EACH(new_group, g, *all)
        g->is_candidate = true;
    struct restrictions whole = placement_restrictions(im, all);
    EACH(new_group, g, *all)
        is_harmless = is_harmless && is_unaffected_by_merge(im, g, all, whole);
    EACH(new_group, g, *all)
        g->is_candidate = false;
    return is_harmless;
}

/* Rank a name for the merged group: a CIB group's name is best, and a generated name worst. */
static int rank_merged_group_name(const struct new_group *g)
{
    return word_in(g->xml->name, "group") ? 2 : word_in(g->xml->name, "primitive");
}

static void add_node_preferences(struct import *im, struct new_group *to,
                                 const struct new_group *from)
{
    EACH(cib_node, node, im->nodes)
        to->scores[node->index] = score_add(to->scores[node->index], from->scores[node->index]);
    for (uint32_t i = 0; i < from->preferred.len; i++)
        add_unique(im, &to->preferred, from->preferred.items[i].str);
}

static void merge_group_into(struct import *im, struct new_group *into, struct new_group *from)
{
    if (rank_merged_group_name(from) > rank_merged_group_name(into)) {
        into->name = from->name;
        into->xml = from->xml;
    }
    into->allowed &= from->allowed;
    add_node_preferences(im, into, from);
    for (uint32_t i = 0; i < from->required.len; i++)
        add_unique(im, &into->required, from->required.items[i].str);
    EACH(link, l, from->links)
        if (l->dependent->group != into && l->provider->group != into)
            list_add(im, &into->links, l);
    EACH(service, s, from->services) {
        s->group = into;
        list_add(im, &into->services, s);
    }
    from->services = from->links = (struct list){0};
}

static bool colocates_uncloned_groups(const struct link *l)
{
    const struct new_group *d = l->dependent->group, *p = l->provider->group;

    return l->kind == LINK_COLOCATION && d != p && d->copies == 0 && p->copies == 0;
}

/* Merge all groups that colocations connect with `first`, if that is harmless. */
static void merge_colocated_groups(struct import *im, struct new_group *first)
{
    struct list all = {0}, links = {0};

    first->has_component = true;
    list_add(im, &all, first);
    EACH(new_group, g, all)
        EACH(link, l, g->links) {
            struct new_group *other =
                l->provider->group == g ? l->dependent->group : l->provider->group;

            if (colocates_uncloned_groups(l) && !other->has_component) {
                other->has_component = true;
                list_add(im, &all, other);
                list_add(im, &links, l);
            }
        }
    if (links.count > 0 && merge_is_harmless(im, &all))
        EACH(link, l, links)
            merge_group_into(im, l->provider->group, l->dependent->group);
}

static bool cannot_share_node(const struct new_group *a, const struct new_group *b)
{
    EACH(link, l, a->links)
        if (l->kind == LINK_NEVER_TOGETHER && (l->provider->group == b || l->dependent->group == b))
            return true;
    return (a->allowed & b->allowed) == 0;
}

/* Get a group that must merge with the provider of the colocation `l`, or NULL. */
static struct new_group *find_group_to_merge(struct import *im, const struct link *l)
{
    struct new_group *d = l->dependent->group, *p = l->provider->group;

    import_count_work(im, d->links.count);
    EACH(link, other, d->links) {
        struct new_group *second = other->provider->group;

        if (constraint_is_mandatory(other) && other->dependent->group == p)
            return d; /* Merge, because separate groups cannot depend on each other. */
        if (colocates_uncloned_groups(other) && second != d && second != p &&
            !cannot_share_node(p, second) && !group_depends_on(im, p, second, false) &&
            !group_depends_on(im, second, p, false))
            return second; /* Only a merge keeps the dependent's two providers on one node. */
    }
    /* Merge if the dependent has extra node conditions (Requires). As a separate group it could not
     * pull its provider to a suitable node, and would stay down. */
    if (!cannot_share_node(p, d) &&
        placement_restrictions(im, ONE(d)).conditions >
            placement_restrictions(im, ONE(p)).conditions &&
        d->required.len > 0 && is_true(xml_value(l->xml, "influence", "true")))
        return d;
    return NULL;
}

static bool try_merge_for_colocation(struct import *im, struct link *l, bool may_harm)
{
    struct new_group *p = l->provider->group;
    struct new_group *other = may_harm ? find_group_to_merge(im, l) : l->dependent->group;

    if (other == NULL)
        return false;
    if (!merge_is_harmless(im, TWO(p, other))) {
        if (!may_harm)
            return false;
        report(im, l->xml, FATE_CHANGED,
               "%s and %s form one group, so the constraints of each apply to both", p->name,
               other->name);
    }
    merge_group_into(im, p, other);
    return true;
}

static bool imported_group_has_promotion(const struct new_group *g)
{
    EACH(service, s, g->services)
        if (s->copy != NULL)
            return true;
    return false;
}

/* A colocated group follows its provider, so the provider must get the group's node preferences. */
static void pass_preferences_to_providers(struct import *im)
{
    struct new_group *before = arena_alloc(im->arena, im->groups.count * sizeof *before);

    EACH(new_group, g, im->groups)
        before[g_at] = *g;
    EACH(new_group, g, im->groups) {
        struct list providers = collect_providers(im, ONE(g), true);
        bool has_promotion = imported_group_has_promotion(g);

        EACH(new_group, p, providers) {
            p->moves_promotion |= has_promotion;
            if (p != g && p->copies == 0 && g->copies == 0 && g->allowed != 0)
                add_node_preferences(im, p, &before[g_at]);
        }
    }
}

static bool clone_runs_on_all_group_nodes(struct import *im, struct new_group *set,
                                          struct new_group *g)
{
    struct restrictions own = placement_restrictions(im, ONE(g)),
                        both = placement_restrictions(im, TWO(g, set));
    struct list needed = collect_providers(im, ONE(set), true);

    EACH(new_group, p, needed)
        if (imported_group_has_promotion(p) || cannot_share_node(p, g) ||
            (p->copies != ON_ALL_NODES && p->copies < __builtin_popcountll(p->allowed)))
            return false;
    return own.allowed == both.allowed && own.conditions == both.conditions;
}

/* Translate "start after a clone". Pacemaker waits for all starting instances, Holdfast for one.
 * Prefer the local instance: without it, the dependent might write to a bare mount point. */
static void translate_order_after_clone(struct import *im, struct link *l)
{
    struct new_group *d = l->dependent->group, *p = l->provider->group;

    if (!constraint_is_mandatory(l) || l->is_same_node || d == p || p->copies == 0 ||
        p->copies == 1 || !is_true(xml_value(l->xml, "require-all", "true")))
        return;
    l->is_same_node = clone_runs_on_all_group_nodes(im, p, d);
    report(im, l->xml, FATE_CHANGED,
           "%s needs a copy of %s on %s node, and does not wait for the other copies", d->name,
           p->name, l->is_same_node || group_depends_on(im, d, p, true) ? "its own" : "any");
}

void groups_merge(struct import *im)
{
    im->scratch.items =
        arena_alloc(im->arena, (im->groups.count + im->services.count) * sizeof(void *));
    EACH(new_group, g, im->groups)
        if (!g->has_component)
            merge_colocated_groups(im, g);
    for (bool has_merged = true; has_merged;) {
        has_merged = false;
        import_count_work(im, im->links.count);
        EACH(link, l, im->links)
            has_merged |= colocates_uncloned_groups(l) && (try_merge_for_colocation(im, l, false) ||
                                                           try_merge_for_colocation(im, l, true));
    }
    pass_preferences_to_providers(im);
    EACH(link, l, im->links)
        translate_order_after_clone(im, l);
    EACH(cib_resource, r, im->resources) {
        const struct service *s = r->services.count > 0 ? r->services.items[0] : NULL;

        if (s != NULL && r->parent == NULL && !r->is_loose && s->group->xml != r->xml)
            report(im, r->xml, word_in(r->xml->name, "group") ? FATE_CHANGED : FATE_CARRIED,
                   "it is part of the group %s", s->group->name);
    }
}
