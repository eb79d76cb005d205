#include "groupmgr/state/resources/type_index.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/sets.h"

enum { CAPACITY_MIN = 8 };

/* The resources of one type. A list exists only while it has some. */
struct type_list {
    char *type;
    const struct resource **items;
    unsigned count, capacity;
    UT_hash_handle hh;
};

static struct type_list *find_list(const struct cluster *c, const char *type)
{
    struct type_list *list;

    HASH_FIND_STR(c->resources_by_type, type, list);
    return list;
}

static bool precedes(const struct resource *a, const struct resource *b)
{
    return a->group != b->group ? a->group->id < b->group->id : a->id < b->id;
}

/* Get the position of `r` in the list, or the position where it belongs. */
static unsigned find_position(const struct type_list *list, const struct resource *r)
{
    unsigned low = 0, high = list->count;

    if (high > 0 && precedes(list->items[high - 1], r)) /* A restore only appends. */
        return high;
    while (low < high) {
        unsigned middle = low + (high - low) / 2;

        if (precedes(list->items[middle], r))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

void type_index_add(struct cluster *c, const struct resource *r)
{
    if (group_is_set(r->group))
        return;
    struct type_list *list = find_list(c, r->type);

    if (list == NULL) {
        list = xcalloc(1, sizeof *list);
        list->type = xstrdup(r->type);
        HASH_ADD_KEYPTR(hh, c->resources_by_type, list->type, strlen(list->type), list);
    }
    if (list->count == list->capacity) {
        list->capacity = list->capacity == 0 ? CAPACITY_MIN : 2 * list->capacity;
        list->items = xrealloc(list->items, list->capacity * sizeof(const struct resource *));
    }
    unsigned at = find_position(list, r);

    memmove(&list->items[at + 1], &list->items[at],
            (list->count - at) * sizeof(const struct resource *));
    list->items[at] = r;
    list->count++;
}

static void list_free(struct type_list *list)
{
    free(list->items);
    free(list->type);
    free(list);
}

void type_index_remove(struct cluster *c, const struct resource *r)
{
    if (group_is_set(r->group))
        return;
    struct type_list *list = find_list(c, r->type);
    unsigned at = find_position(list, r);

    assert(at < list->count && list->items[at] == r);
    list->count--;
    memmove(&list->items[at], &list->items[at + 1],
            (list->count - at) * sizeof(const struct resource *));
    if (list->count > 0)
        return;
    HASH_DEL(c->resources_by_type, list);
    list_free(list);
}

struct resource_span cluster_resources_of_type(const struct cluster *c, const char *type)
{
    const struct type_list *list = find_list(c, type);

    return list != NULL ? (struct resource_span){list->items, list->count}
                        : (struct resource_span){0};
}

struct resource_span type_index_after(const struct cluster *c, const struct resource *r)
{
    const struct type_list *list = find_list(c, r->type);
    unsigned next = find_position(list, r) + 1;

    assert(next <= list->count);
    return (struct resource_span){list->items + next, list->count - next};
}

void type_index_release(struct cluster *c)
{
    struct type_list *list = c->resources_by_type;

    HASH_CLEAR(hh, c->resources_by_type);
    for (struct type_list *next; list != NULL; list = next) {
        next = list->hh.next;
        list_free(list);
    }
}

const char *verify_type_index(const struct cluster *c)
{
    unsigned listed = 0, in_groups = 0;

    for (const struct type_list *list = c->resources_by_type; list != NULL; list = list->hh.next) {
        MUST(list->count > 0);
        for (unsigned i = 0; i < list->count; i++) {
            const struct resource *r = list->items[i];

            MUST(find_resource(c, r->id) == resource_record(r) && !group_is_set(r->group));
            MUST(strcmp(r->type, list->type) == 0);
            MUST(i == 0 || precedes(list->items[i - 1], r));
        }
        listed += list->count;
    }
    for (const struct group_record *g = c->groups; g != NULL; g = g->next)
        in_groups += g->group.resource_count;
    MUST(listed == in_groups);
    return NULL;
}
