/* Health warnings for nodes whose guests would fit nowhere after the node's loss. */
#include "base/format/shell_quote.h"
#include "groupmgr/rules/placement/memory_reserve.h"
#include "node/status/warnings/attention_private.h"

static void add_group_name(const struct group *g, void *names)
{
    attention_names_add(names, g->name);
}

void attention_check_guest_memory(const struct finder *f, const struct node *n)
{
    struct attention_names groups = {0};

    find_guests_without_reserve(f->facts->cluster, n, add_group_name, &groups);
    if (groups.count == 0)
        return;
    struct attention_item *item =
        attention_add_for_object(f, ATTENTION_MEMORY_SHORT, n->id, n->name);

    item->text =
        arena_printf(f->a, "if node %s fails, the guests of %s fit into no other node's memory",
                     n->name, attention_format_names(f, &groups));
}
