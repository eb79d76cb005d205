/* Plans the dependencies between groups, and finds the order in which groups are planned. */
#include "base/text.h"
#include "clients/definition/planner.h"

struct ordering {
    struct planner *p;
    struct value groups_of_resources; /* A sorted map from defined resources to their groups. */
    struct entry **next;              /* The next free slot in the sorted output. */
    bool with_present;                /* Also order by dependencies that the plan removes. */
};

static struct entry *find_connected_groups_root(struct entry *g)
{
    while (g->relative != g)
        g = g->relative = g->relative->relative;
    return g;
}

static bool visit_group(struct ordering *o, struct entry *g, unsigned distance);

static bool visit_provider(struct ordering *o, struct entry *g, const char *name, unsigned distance)
{
    struct entry *provider = entries_find(o->p->groups, name);

    if (provider == NULL)
        return true;
    if (!visit_group(o, provider, distance + 1))
        return false;
    find_connected_groups_root(g)->relative = find_connected_groups_root(provider);
    if (g->depth <= provider->depth && provider->depth + 1 < GROUP_DEPTH_MAX)
        g->depth = provider->depth + 1;
    return true;
}

/* Visit the groups that `g` depends on in `source`, including the sets whose clones it promotes. */
static bool visit_providers(struct ordering *o, struct entry *g, const struct entry *source,
                            unsigned distance)
{
    for (uint32_t i = 0; i < source->links.len; i++)
        if (!visit_provider(o, g, source->links.pairs[i].key.str, distance))
            return false;
    for (unsigned i = 0; i < source->resources.count; i++) {
        const struct entry *r = &source->resources.items[i];

        if (!name_equal(r->type_name, "Promotion"))
            continue;
        const char *of = value_text(&r->properties, "Of");
        struct value set = tree_find_sorted(
            source == g ? &o->groups_of_resources : &o->p->groups_of_resources, of);
        if (set.type == VALUE_STR && !visit_provider(o, g, set.str, distance))
            return false;
    }
    return true;
}

static bool visit_group(struct ordering *o, struct entry *g, unsigned distance)
{
    const struct entry *have = entries_find(&o->p->present.of[ENTRY_GROUP], g->name);

    if (g->visit == ORDERED)
        return true;
    if (g->visit == VISITING)
        return reject_definition(
            o->p->fault, g->name,
            arena_printf(o->p->arena, "group %s depends on itself, directly or indirectly",
                         g->name),
            "remove one dependency of the cycle; a promotion depends on the group of its copies");
    if (distance == GROUP_DEPTH_MAX)
        return reject_definition(o->p->fault, g->name,
                                 arena_printf(o->p->arena, "%d groups depend on %s in a chain",
                                              GROUP_DEPTH_MAX, g->name),
                                 "shorten the dependency chain");
    g->visit = VISITING;
    if (!visit_providers(o, g, g, distance) ||
        (have != NULL && (o->with_present || g->state == DESIRED_ABSENT) &&
         !visit_providers(o, g, have, distance)))
        return false;
    g->visit = ORDERED;
    *o->next++ = g;
    return true;
}

static bool sort_groups_topologically(struct ordering *o, struct entry **order)
{
    const struct entries *groups = o->p->groups;

    o->next = order;
    for (unsigned i = 0; i < groups->count; i++) {
        struct entry *g = &groups->items[i];

        g->visit = UNSEEN;
        g->depth = 0;
        g->relative = g;
    }
    for (unsigned i = 0; i < groups->count; i++)
        if (!visit_group(o, &groups->items[i], 0))
            return false;
    for (unsigned i = 0; i < groups->count; i++)
        groups->items[i].relative = find_connected_groups_root(&groups->items[i]);
    return true;
}

static bool check_providers_not_absent(const struct planner *p, const struct entry *g)
{
    for (uint32_t i = 0; g->state != DESIRED_ABSENT && i < g->links.len; i++) {
        const struct entry *provider = entries_find(p->groups, g->links.pairs[i].key.str);

        if (provider != NULL && provider->state == DESIRED_ABSENT)
            return reject_definition(
                p->fault, g->name,
                arena_printf(p->arena, "group %s depends on %s, which is declared absent", g->name,
                             provider->name),
                "remove the dependency, too");
    }
    return true;
}

struct entry **planner_order_groups(struct planner *p)
{
    struct entry **order = arena_alloc(p->arena, (p->groups->count + 1) * sizeof(struct entry *));
    struct ordering o = {.p = p, .groups_of_resources = TREE_MAP, .with_present = true};

    for (unsigned i = 0; i < p->groups->count; i++) {
        const struct entry *g = &p->groups->items[i];

        if (!check_providers_not_absent(p, g))
            return NULL;
        for (unsigned k = 0; k < g->resources.count; k++)
            tree_put(p->arena, &o.groups_of_resources, g->resources.items[k].name,
                     tree_text(g->name));
    }
    tree_sort(&o.groups_of_resources);
    if (sort_groups_topologically(&o, order))
        return order;
    /* Reversing a dependency looks like a cycle, so retry without the existing dependencies. */
    o.with_present = false;
    return sort_groups_topologically(&o, order) ? order : NULL;
}

static unsigned count_running_resources(const struct entry *g)
{
    unsigned count = 0;

    for (unsigned i = 0; i < g->resources.count; i++)
        count += g->resources.items[i].runs;
    return count;
}

/* Return whether the group `name` is defined, and is not Online before the plan's starts. */
static bool group_is_not_yet_online(const struct planner *p, const char *name)
{
    const struct entry *want = entries_find(p->groups, name);
    const struct entry *have = entries_find(&p->present.of[ENTRY_GROUP], name);

    for (unsigned i = 0; want != NULL && i < want->resources.count; i++) {
        const struct entry *r =
            have != NULL ? entries_find(&have->resources, want->resources.items[i].name) : NULL;

        if (r == NULL || (!name_equal(r->present_state, "Online") && !r->is_unused))
            return true;
    }
    return false;
}

static bool group_has_dependency(const struct entry *g, const struct value_pair *link)
{
    struct value kind = tree_find(&g->links, link->key.str);

    return tree_equal(&kind, &link->value);
}

void planner_compare_group_dependencies(struct planner *p, const struct entry *want,
                                        const struct entry *have, struct value *settings)
{
    for (enum group_link kind = 0; kind < LINK_KINDS; kind++) {
        struct value from = list_providers(p->arena, have, kind),
                     to = list_providers(p->arena, want, kind);
        bool differs = from.len != to.len;

        for (uint32_t i = 0; !differs && i < to.len; i++)
            differs = !name_equal(from.items[i].str, to.items[i].str);
        if (differs)
            planner_add_change(p, settings, link_words[kind].key, from, to);
    }
}

/* Add dependencies before removing any: a waiting group starts as soon as all are met. */
void plan_group_dependencies(struct planner *p, const struct entry *want, const struct entry *have)
{
    bool runs = count_running_resources(have) > 0,
         stops = want->state == DESIRED_OFFLINE && have->state == DESIRED_ONLINE;

    for (uint32_t i = 0; i < want->links.len; i++) {
        const struct value_pair *link = &want->links.pairs[i];
        bool late = runs && link->value.uint != LINK_START_ONLY &&
                    (stops || group_is_not_yet_online(p, link->key.str));

        if (group_has_dependency(have, link))
            continue;
        struct value *params =
            planner_add_step(p, late ? PHASE_LATE_NEEDS : PHASE_SETTINGS, "group.depend", want);
        tree_put(p->arena, params, "on", link->key);
        tree_put(p->arena, params, "kind", tree_text(link_words[link->value.uint].kind));
    }
    for (uint32_t i = 0; i < have->links.len; i++)
        if (tree_find(&want->links, have->links.pairs[i].key.str).type == VALUE_NIL)
            tree_put(p->arena,
                     planner_add_step(p, stops && !runs ? PHASE_DELETE : PHASE_SETTINGS,
                                      "group.undepend", want),
                     "on", have->links.pairs[i].key);
}
