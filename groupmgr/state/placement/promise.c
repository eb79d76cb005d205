#include "groupmgr/state/placement/promise.h"

#include "groupmgr/state/placement/capacity.h"
#include "groupmgr/state/placement/waiting.h"

static void adjust_promised_capacity(struct cluster *c, const struct group_record *g, bool add)
{
    for (unsigned i = 0; i < g->need_count; i++) {
        struct offer *offer = find_node_capacity(g->promised_on, g->needs[i].quantity);

        if (offer != NULL)
            offer->promised += add ? g->needs[i].amount : -g->needs[i].amount;
    }
    queue_on_capacity_changed(c, g->promised_on);
}

void capacity_promise_add(struct cluster *c, struct group_record *g, struct node_record *n)
{
    assert(g->promised_on == NULL); /* The only caller has just called capacity_promise_remove(). */
    g->promised_on = n;
    c->promising |= node_bit(n);
    group_list_insert(&c->promised, c->promised.count, g);
    adjust_promised_capacity(c, g, true);
    queue_on_group_changed(g);
}

void capacity_promise_remove(struct cluster *c, struct group_record *g)
{
    unsigned at = 0;

    if (g->promised_on == NULL)
        return;
    while (c->promised.groups[at] != g)
        at++;
    group_list_remove(&c->promised, at);
    adjust_promised_capacity(c, g, false);
    g->promised_on = NULL;
    queue_on_group_changed(g);
}

void capacity_promises_clear(struct cluster *c)
{
    while (c->promised.count > 0)
        capacity_promise_remove(c, c->promised.groups[0]);
    c->promising = 0;
}

static bool share_anti_affinity_class(const struct group_record *a, const struct group_record *b)
{
    for (unsigned i = 0; i < a->apart.count; i++)
        for (unsigned j = 0; j < b->apart.count; j++)
            if (a->apart.items[i] == b->apart.items[j])
                return true;
    return false;
}

bool node_is_promised_to_anti_affine(const struct cluster *c, const struct group_record *g,
                                     const struct node_record *n)
{
    if (g->apart.count == 0 || (c->promising & node_bit(n)) == 0)
        return false;
    for (unsigned i = 0; i < c->promised.count; i++)
        if (c->promised.groups[i]->promised_on == n &&
            share_anti_affinity_class(g, c->promised.groups[i]))
            return true;
    return false;
}
