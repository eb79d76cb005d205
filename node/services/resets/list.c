#include "node/services/resets/list.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/digest.h"
#include "base/memory.h"

enum { ONLY_IN_A = 1, ONLY_IN_B = 2, IN_BOTH = 4 };

static int compare_connections(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct listed));
}

static struct list *list_alloc(size_t capacity)
{
    struct list *l = xmalloc(sizeof *l + capacity * sizeof *l->items);

    *l = (struct list){.references = 1};
    return l;
}

static struct list *finish_list_with_digest(struct list *l)
{
    l->digest = digest_bytes(l->items, l->count * sizeof *l->items);
    return xrealloc(l, sizeof *l + l->count * sizeof *l->items);
}

struct list *list_empty(void)
{
    return finish_list_with_digest(list_alloc(0));
}

/* The kernel may name a socket twice if its table changes during the walk. */
struct list *list_sort(struct bytes *items)
{
    struct listed *all = (void *)items->data;
    size_t count = items->len / sizeof *all;
    struct list *l = list_alloc(count);

    if (count > 1)
        qsort(all, count, sizeof *all, compare_connections);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || compare_connections(&all[i - 1], &all[i]) != 0)
            l->items[l->count++] = all[i];
    bytes_release(items);
    return finish_list_with_digest(l);
}

struct list *list_read(const void *data, size_t len, size_t count_max)
{
    const size_t size = sizeof(struct listed);
    const uint8_t *bytes = data;

    if (len % size != 0 || len / size > count_max)
        return NULL;
    for (size_t at = size; at < len; at += size)
        if (compare_connections(bytes + at - size, bytes + at) >= 0)
            return NULL;
    struct list *l = list_alloc(len / size);
    l->count = len / size;
    if (len > 0)
        memcpy(l->items, data, len);
    return finish_list_with_digest(l);
}

struct list *list_combine(const struct list *a, unsigned how, const struct list *b,
                          size_t count_max)
{
    struct list *l = list_alloc(MIN(a->count + b->count, count_max));

    for (size_t i = 0, k = 0; (i < a->count || k < b->count) && l->count < count_max;) {
        int order = i == a->count ? 1 : -1;

        if (i < a->count && k < b->count)
            order = compare_connections(&a->items[i], &b->items[k]);
        if (order < 0 && (how & ONLY_IN_A) != 0)
            l->items[l->count++] = a->items[i];
        else if (order >= 0 && (how & (order > 0 ? ONLY_IN_B : IN_BOTH)) != 0)
            l->items[l->count++] = b->items[k];
        i += order <= 0;
        k += order >= 0;
    }
    return finish_list_with_digest(l);
}

struct list *list_ref(struct list *l)
{
    l->references++;
    return l;
}

void list_replace(struct list **place, struct list *l)
{
    if (*place != NULL && --(*place)->references == 0)
        free(*place);
    *place = l;
}
