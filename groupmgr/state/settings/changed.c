#include "groupmgr/state/settings/changed.h"

#include "groupmgr/state/digest.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/resources/members.h"

/* Set `*index` to the present command, in the object `t`; NULL: in the cluster itself. */
static void stamp(struct cluster *c, uint64_t *index, struct tracked *t)
{
    if (c->level < CHANGED_LEVEL)
        return;
    *index = index_in_epoch(c->index, c->epoch);
    if (t != NULL)
        digest_touch(c, t);
}

void changed_cluster(struct cluster *c)
{
    stamp(c, &c->settings.changed_index, NULL);
}

void changed_node(struct cluster *c, struct node_record *n)
{
    stamp(c, &n->node.changed_index, &n->tracked);
}

void changed_group(struct cluster *c, struct group_record *g)
{
    stamp(c, &g->group.changed_index, &g->tracked);
}

void changed_resource(struct cluster *c, struct resource_record *r)
{
    stamp(c, &r->resource.changed_index, &r->tracked);
    changed_group(c, group_record(r->resource.group));
}

void changed_all(struct cluster *c)
{
    changed_cluster(c);
    changed_group_names(c);
    for (unsigned i = 0; i < c->node_count; i++)
        changed_node(c, c->nodes[i]);
    for (struct group_record *g = NULL; (g = next_set_or_group(c, g)) != NULL;) {
        changed_group(c, g);
        for (unsigned i = 0; i < g->group.resource_count; i++)
            changed_resource(c, resource_record(g->group.resources[i]));
    }
}

void changed_group_names(struct cluster *c)
{
    stamp(c, &c->settings.removed_index, NULL);
}

void changed_wanted(struct cluster *c, struct group_record *g)
{
    stamp(c, &g->group.wanted_index, &g->tracked);
}

uint64_t changed_read(const struct cluster *c, struct field_reader *r, const char *key)
{
    return read_uint(r, key, c->level >= CHANGED_LEVEL ? index_in_epoch(c->index, c->epoch) : 0);
}
