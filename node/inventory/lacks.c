#include "node/inventory/lacks.h"

#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/groupmgr.h"

static uint64_t hash_node_and_resource(const struct lack *lack)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t mixed = (lack->resource * odd + lack->node) * odd;

    return (mixed ^ (mixed >> 32)) * odd;
}

struct lack *lacks_add(struct lacks *l, uint32_t node, uint64_t resource, const char *text)
{
    if (l->count == l->capacity) {
        l->capacity = 2 * l->capacity + 8;
        l->items = xrealloc(l->items, l->capacity * sizeof *l->items);
    }
    l->items[l->count] = (struct lack){.node = node, .resource = resource, .text = xstrdup(text)};
    l->digest += hash_node_and_resource(&l->items[l->count]);
    return &l->items[l->count++];
}

void lacks_add_all(struct lacks *l, const struct lacks *from)
{
    for (unsigned i = 0; from != NULL && i < from->count; i++)
        lacks_add(l, from->items[i].node, from->items[i].resource, from->items[i].text);
}

static int compare_by_node_and_resource(const void *first, const void *second)
{
    const struct lack *a = first, *b = second;

    if (a->node != b->node)
        return a->node < b->node ? -1 : 1;
    return (a->resource > b->resource) - (a->resource < b->resource);
}

void lacks_sort(struct lacks *l)
{
    if (l->count > 1)
        qsort(l->items, l->count, sizeof *l->items, compare_by_node_and_resource);
}

void lacks_drop_node(struct lacks *l, uint32_t node)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < l->count; i++) {
        if (l->items[i].node != node) {
            l->items[kept++] = l->items[i];
            continue;
        }
        l->digest -= hash_node_and_resource(&l->items[i]);
        free(l->items[i].text);
    }
    l->count = kept;
}

const struct lack *lacks_get(const struct lacks *l, uint32_t node, uint64_t resource)
{
    const struct lack key = {.node = node, .resource = resource};

    if (l == NULL || l->count == 0)
        return NULL;
    return bsearch(&key, l->items, l->count, sizeof key, compare_by_node_and_resource);
}

const char *lacks_find(const struct lacks *l, uint32_t node, uint64_t resource)
{
    const struct lack *found = lacks_get(l, node, resource);

    return found != NULL ? found->text : NULL;
}

void lacks_release(struct lacks *l)
{
    for (unsigned i = 0; i < l->count; i++)
        free(l->items[i].text);
    free(l->items);
    *l = (struct lacks){0};
}

static void add_refused_starts(struct lacks *l, const struct lacks *checked,
                               const struct resource *r)
{
    for (unsigned i = 0; i < r->refused_count; i++)
        if (checked == NULL || lacks_find(checked, r->refused[i], r->id) == NULL)
            lacks_add(l, r->refused[i], r->id,
                      "the resource's last start on that node was refused");
}

struct lacks lacks_merge_refused_starts(const struct lacks *checked, const struct cluster *c)
{
    struct lacks all = {0};

    lacks_add_all(&all, checked);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            add_refused_starts(&all, checked, g->resources[i]);
    lacks_sort(&all);
    return all;
}
