#include "groupmgr/state/placement/affinity.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/session.h"

/* ---------------------------------------------------------------- classes */

static struct affinity_class *class_intern(struct affinity_class **table, const char *name)
{
    char *folded = name_fold(name);
    struct affinity_class *class = NULL;

    HASH_FIND(by_name, *table, folded, strlen(folded), class);
    if (class != NULL) {
        free(folded);
        return class;
    }
    class = xcalloc(1, sizeof *class);
    class->name = folded;
    HASH_ADD_KEYPTR(by_name, *table, class->name, strlen(class->name), class);
    return class;
}

static void class_drop(struct affinity_class **table, struct affinity_class *class)
{
    assert(class->users > 0);
    if (--class->users > 0)
        return;
    for (unsigned i = 0; i < NODES_MAX; i++)
        INVARIANT(class->counts[i] == 0);
    HASH_DELETE(by_name, *table, class);
    free(class->name);
    free(class);
}

static bool class_list_has(const struct class_list *list, const struct affinity_class *class)
{
    for (unsigned i = 0; i < list->count; i++)
        if (list->items[i] == class)
            return true;
    return false;
}

void class_list_set(struct affinity_class **table, struct class_list *list,
                    const struct strings *names)
{
    struct class_list last = *list;

    memset(list, 0, sizeof *list);
    for (size_t at = 0; at < names->len; at += strlen(names->text + at) + 1) {
        struct affinity_class *class = class_intern(table, names->text + at);

        if (class_list_has(list, class))
            continue;
        list->items = xrealloc(list->items, (list->count + 1) * sizeof(struct affinity_class *));
        list->items[list->count++] = class;
        class->users++;
    }
    for (unsigned i = 0; i < last.count; i++)
        class_drop(table, last.items[i]);
    free(last.items);
}

bool class_list_equals(struct affinity_class **table, const struct class_list *list,
                       const struct strings *names)
{
    struct class_list named = {0};
    bool equal;

    class_list_set(table, &named, names);
    equal = named.count == list->count;
    for (unsigned i = 0; equal && i < list->count; i++)
        equal = named.items[i] == list->items[i];
    class_list_set(table, &named, &(struct strings){0});
    return equal;
}

void class_list_count(const struct class_list *list, const struct node_record *n, int by)
{
    for (unsigned i = 0; i < list->count; i++) {
        list->items[i]->counts[n->slot] = (uint16_t)(list->items[i]->counts[n->slot] + by);
        list->items[i]->tops[n->slot] = 0;
        INVARIANT(list->items[i]->counts[n->slot] <= GROUPS_MAX);
    }
}

unsigned class_list_count_others(const struct class_list *list, const struct group_record *g,
                                 const struct node_record *n)
{
    unsigned itself = g->share.at == n || g->share.toward == n, others = 0;

    for (unsigned i = 0; i < list->count; i++) {
        INVARIANT(list->items[i]->counts[n->slot] >= itself);
        others += list->items[i]->counts[n->slot] - itself;
    }
    return others;
}

bool groups_are_anti_affine(const struct group_record *a, const struct group_record *b)
{
    for (unsigned i = 0; a != b && i < a->apart.count; i++)
        if (class_list_has(&b->apart, a->apart.items[i]))
            return true;
    return false;
}

static uint32_t class_top(const struct affinity_class *class, const struct node_record *n)
{
    uint32_t top = 0;
    unsigned left = class->counts[n->slot];

    for (unsigned i = 0; left > 0 && i < n->group_count; i++) {
        const struct group_record *g = n->groups[i];

        if (g->share.at == NULL || !class_list_has(&g->apart, class))
            continue;
        left--;
        top = g->group.priority > top ? g->group.priority : top;
    }
    return left == 0 ? top : PRIORITY_THOUSANDS * 1000;
}

uint32_t class_list_top_priority(const struct class_list *list, const struct node_record *n)
{
    uint32_t top = 1;

    for (unsigned i = 0; i < list->count; i++) {
        uint16_t *cached = &list->items[i]->tops[n->slot];

        if (*cached == 0)
            *cached = (uint16_t)(class_top(list->items[i], n) + 1);
        top = *cached > top ? *cached : top;
    }
    return top - 1;
}

void classes_release(struct affinity_class **table)
{
    struct affinity_class *class, *next;

    HASH_ITER(by_name, *table, class, next)
    {
        HASH_DELETE(by_name, *table, class);
        free(class->name);
        free(class);
    }
}

/* ---------------------------------------------------------- fault domains */

void update_sites_and_racks(struct cluster *c)
{
    for (unsigned i = 0; i < c->node_count; i++) {
        struct node_record *n = c->nodes[i];

        n->site_slot = n->rack_slot = n->slot;
        for (unsigned j = 0; j < i && n->node.site[0] != '\0'; j++)
            if (name_equal(c->nodes[j]->node.site, n->node.site)) {
                n->site_slot = c->nodes[j]->site_slot;
                break;
            }
        /* Racks of the same name in two sites are two racks. */
        for (unsigned j = 0; j < i && n->node.rack[0] != '\0'; j++)
            if (name_equal(c->nodes[j]->node.rack, n->node.rack) &&
                name_equal(c->nodes[j]->node.site, n->node.site)) {
                n->rack_slot = c->nodes[j]->rack_slot;
                break;
            }
    }
}

/* ---------------------------------------------------------------- recount */

static const char *class_fault(const struct cluster *c, const struct affinity_class *class,
                               bool apart)
{
    unsigned users = 0, counts[NODES_MAX] = {0};
    const struct group_record *g;

    DL_FOREACH(c->groups, g)
    {
        if (!class_list_has(apart ? &g->apart : &g->together, class))
            continue;
        users++;
        if (g->share.at != NULL)
            counts[g->share.at->slot]++;
        if (g->share.toward != NULL)
            counts[g->share.toward->slot]++;
    }
    for (unsigned i = 0; i < c->node_count; i++) {
        uint32_t cached = class->tops[c->nodes[i]->slot];

        MUST(cached == 0 || cached == class_top(class, c->nodes[i]) + 1);
    }
    if (users != class->users)
        return "the users of a class are as many as the groups that name it";
    for (unsigned i = 0; i < NODES_MAX; i++)
        if (counts[i] != class->counts[i])
            return "the counts of a class say how many of its groups count on each node";
    return NULL;
}

const char *verify_affinity_classes(const struct cluster *c)
{
    const struct affinity_class *class, *next;
    const char *fault = NULL;

    HASH_ITER(by_name, c->apart, class, next)
    {
        if (fault == NULL)
            fault = class_fault(c, class, true);
    }
    HASH_ITER(by_name, c->together, class, next)
    {
        if (fault == NULL)
            fault = class_fault(c, class, false);
    }
    return fault;
}
