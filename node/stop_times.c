#include "node/stop_times.h"

#include "base/value.h"

uint32_t stop_timeout_of(const struct type *t, const struct resource *r)
{
    static const char name[] = "StopTimeout";
    struct value_pair pair = {.key = {.type = VALUE_STR, .str = name, .len = sizeof name - 1}};
    struct value map = {.type = VALUE_MAP, .pairs = &pair};

    for (unsigned i = 0; i < r->property_count && map.len == 0; i++) {
        const struct property *p = &r->properties[i];
        if (!name_equal(p->name, name))
            continue;
        map.len = 1;
        if (p->type == PROPERTY_DWORD)
            pair.value = (struct value){.type = VALUE_UINT, .uint = p->dword};
        else
            pair.value =
                (struct value){.type = VALUE_STR, .str = p->text, .len = (uint32_t)p->text_len};
    }
    return type_get_dword(t, &map, name);
}

/* Get how long a resource may take to stop: its StopTimeout, after which it is killed. A
 * StopCommand doubles the time, since it runs again to clean up after the kill. If the type has no
 * StopTimeout, use the resource's PendingTimeout. */
static uint64_t promise_ms(const struct resource *r)
{
    const struct type *t = type_find(r->type);
    bool own = t != NULL && type_find_property(t, "StopTimeout") != NULL;
    uint32_t ms = own ? stop_timeout_of(t, r) : r->pending_timeout_ms;
    unsigned times = 1;

    for (unsigned i = 0; own && i < r->property_count; i++)
        if (name_equal(r->properties[i].name, "StopCommand"))
            times = 2;
    return ms != UINT32_MAX ? (uint64_t)ms * times : UINT64_MAX;
}

static void promise_add(struct stop_times *p, const struct resource *r)
{
    uint64_t ms = promise_ms(r);

    p->resources++;
    if (ms > p->longest_ms)
        p->longest_ms = ms;
    p->sum_ms = ms < UINT64_MAX - p->sum_ms ? p->sum_ms + ms : UINT64_MAX;
}

struct stop_times stop_times_of(const struct cluster *c, uint32_t id, bool others)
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
                promise_add(&p, g->resources[i]);
    }
    return p;
}
