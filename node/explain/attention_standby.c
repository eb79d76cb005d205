/* Nodes that could not take over a group: a standby check has found a lack there
 * (node/inventory/standby.h), or a start was refused. There is one item for each node. */
#include "base/format/shell_quote.h"
#include "node/explain/attention_private.h"
#include "node/inventory/lacks.h"
#include "node/views/parts.h"

/* A failed group has an item of its own. */
static bool stands_by(const struct node *n, const struct resource *r)
{
    return r != NULL && r->group->owner != n->id && r->group->state != GROUP_FAILED &&
           view_resource_is_wanted(r) && resource_possible_on(r, n->id);
}

static void find_unfit(const struct finder *f, const struct node *n, const struct lacks *lacks)
{
    const struct resource *first = NULL;
    struct attention_names others = {0};

    for (unsigned i = 0; i < lacks->count; i++) {
        if (lacks->items[i].node != n->id)
            continue;
        const struct resource *r = cluster_resource(f->facts->cluster, lacks->items[i].resource);
        if (!stands_by(n, r))
            continue;
        if (first == NULL)
            first = r;
        else
            attention_names_add(&others, r->name);
    }
    if (first == NULL)
        return;
    struct attention_item *item = attention_add_for(f, ATTENTION_STANDBY_UNFIT, n->id, n->name);
    const char *more =
        others.count == 0 ? "" : arena_printf(f->a, " (nor %s)", attention_names_text(f, &others));
    item->text =
        arena_printf(f->a, "node %s could not start resource %s of group %s%s: %s", n->name,
                     first->name, first->group->name, more, lacks_find(lacks, n->id, first->id));
    item->advice =
        arena_printf(f->a,
                     "fix that on %s; if the resource is not meant to run there, "
                     "`holdfast resource owners %s remove %s`",
                     n->name, shell_operand(first->name).text, shell_operand(n->name).text);
}

void attention_of_standbys(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    struct lacks lacks = lacks_with_refusals(f->facts->lacks, c);

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (n->state != NODE_DOWN)
            find_unfit(f, n, &lacks);
    lacks_release(&lacks);
}
