#include "groupmgr/state/nodes/departed.h"

struct departed *departed_node_find(const struct cluster *c, uint32_t id)
{
    for (unsigned i = 0; i < c->departed_count; i++)
        if (c->departed[i].id == id)
            return &c->departed[i];
    return NULL;
}

void departed_node_add(struct cluster *c, uint32_t id, bool removed)
{
    unsigned at = c->departed_count;

    INVARIANT(id != 0 && departed_node_find(c, id) == NULL);
    c->departed = xrealloc(c->departed, (at + 1) * sizeof *c->departed);
    for (; at > 0 && c->departed[at - 1].id > id; at--)
        c->departed[at] = c->departed[at - 1];
    c->departed[at] = (struct departed){.id = id, .removed = removed};
    c->departed_count++;
}

void mark_node_id_used(struct cluster *c, uint32_t id)
{
    INVARIANT(id != 0 && departed_node_find(c, id) == NULL);
    if (id > c->node_id_max)
        c->node_id_max = id;
}
