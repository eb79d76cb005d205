#include "node/services/executor/stop_timeouts.h"

#include "base/value.h"

static struct value property_value(const struct property *p, struct arena *a)
{
    struct value *items;
    uint32_t count = 0;

    if (p->type == PROPERTY_DWORD)
        return (struct value){.type = VALUE_UINT, .uint = p->dword};
    if (p->text_len == 0)
        return (struct value){.type = VALUE_NIL};
    if (p->type == PROPERTY_SZ)
        return (struct value){.type = VALUE_STR, .str = p->text, .len = (uint32_t)p->text_len};
    for (size_t at = 0; at < p->text_len; at += strlen(p->text + at) + 1)
        count++;
    items = arena_alloc(a, count * sizeof *items);
    for (size_t at = 0, i = 0; i < count; at += items[i++].len + (size_t)1)
        items[i] = (struct value){
            .type = VALUE_STR, .str = p->text + at, .len = (uint32_t)strlen(p->text + at)};
    return (struct value){.type = VALUE_ARRAY, .items = items, .len = count};
}

struct value make_property_map(const struct property_list *changes, const struct resource *r,
                               struct arena *a)
{
    unsigned changed = changes != NULL ? changes->count : 0;
    unsigned count = changed + (r != NULL ? r->property_count : 0);
    struct value_pair *pairs = arena_alloc(a, (count + (size_t)1) * sizeof *pairs);

    for (unsigned i = 0; i < count; i++) {
        const struct property *p = i < changed ? &changes->items[i] : &r->properties[i - changed];

        pairs[i].key =
            (struct value){.type = VALUE_STR, .str = p->name, .len = (uint32_t)strlen(p->name)};
        pairs[i].value = property_value(p, a);
    }
    return (struct value){.type = VALUE_MAP, .pairs = pairs, .len = count};
}

uint32_t resource_timeout_property_ms(const struct type *t, const struct resource *r,
                                      const char *name)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct value map = make_property_map(NULL, r, &a);
    return type_find_property(t, name) != NULL ? type_get_dword(t, &map, name) : 0;
}

/* Get how long a resource with a driver may take to stop. StopTimeout may not cover the whole stop
 * (a guest may be saved first), so add the pending timeout and the time to terminate it. */
static uint64_t driver_stop_limit_ms(const struct type *t, const struct resource *r)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct value map = make_property_map(NULL, r, &a);
    uint32_t stop_ms = resource_timeout_property_ms(t, r, "StopTimeout");
    uint32_t ending_ms = type_ending_ms(t, &map);

    if (r->pending_timeout_ms == UINT32_MAX || stop_ms == UINT32_MAX)
        return UINT64_MAX;
    return (uint64_t)r->pending_timeout_ms + stop_ms +
           (ending_ms > r->budget_ms ? ending_ms : r->budget_ms);
}

/* Get how long a resource may take to stop: its StopTimeout, after which it is killed. A
 * StopCommand doubles the time, since it runs again to clean up after the kill. If the type has no
 * StopTimeout, use the resource's PendingTimeout. */
static uint64_t stop_limit_ms(const struct resource *r)
{
    const struct type *t = type_find(r->type);
    bool own = t != NULL && type_find_property(t, "StopTimeout") != NULL;
    uint32_t ms = own ? resource_timeout_property_ms(t, r, "StopTimeout") : r->pending_timeout_ms;
    unsigned times = 1;

    if (t != NULL && t->driver != NULL)
        return driver_stop_limit_ms(t, r);
    for (unsigned i = 0; own && i < r->property_count; i++)
        if (name_equal(r->properties[i].name, "StopCommand"))
            times = 2;
    return ms != UINT32_MAX ? (uint64_t)ms * times : UINT64_MAX;
}

static void add_resource_stop_timeout(struct stop_times *p, const struct resource *r)
{
    uint64_t ms = stop_limit_ms(r);

    p->resources++;
    if (ms > p->longest_ms)
        p->longest_ms = ms;
    p->sum_ms = ms < UINT64_MAX - p->sum_ms ? p->sum_ms + ms : UINT64_MAX;
}

struct stop_times sum_stop_timeouts(const struct cluster *c, uint32_t id, bool others)
{
    struct stop_times p = {0};

    for (const struct group *g = cluster_next_group(c, NULL); g != NULL;
         g = cluster_next_group(c, g)) {
        const struct node *owner = cluster_node(c, g->owner);
        if ((g->owner == id) == others || owner == NULL || (others && owner->state == NODE_DOWN))
            continue;
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->state != RESOURCE_OFFLINE &&
                g->resources[i]->state != RESOURCE_FAILED)
                add_resource_stop_timeout(&p, g->resources[i]);
    }
    return p;
}
