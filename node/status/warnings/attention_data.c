/* Warns of data on a node's own disk, which keeps its group on that node. */
#include "base/format/shell_quote.h"
#include "groupmgr/state/placement/groups_together.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/check_results.h"
#include "node/status/warnings/attention_private.h"

/* Get a node that could run the group of `r`, but lacks its data; null: there is none. Lost data
 * does not count: the group is offline then, and its warning names the data. */
static const struct node *find_node_without_data(const struct cluster *c, const struct resource *r)
{
    if (resource_record(r)->data == nullptr)
        return nullptr;
    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;) {
        const struct data_pin pin = resource_data_missing_on(r, n);

        if (pin.resource != nullptr && !pin.is_lost && !n->witness &&
            group_is_allowed_on(r->group, n))
            return n;
    }
    return nullptr;
}

/* Get the topmost same-node provider of `g` that is on another node; null: there is none. */
static const struct group *find_departed_provider(const struct group *g)
{
    const struct groups_together all = find_groups_together(g);

    for (unsigned i = all.count; i-- > 1;)
        if (!group_is_set(all.items[i]) && all.items[i]->owner != g->owner)
            return all.items[i];
    return nullptr;
}

static void add_data_of(const struct finder *f, struct attention_item *item,
                        const struct resource *r)
{
    const struct node *owner = cluster_node(f->facts->cluster, r->group->owner);
    const struct node *other = find_node_without_data(f->facts->cluster, r);
    const char *paths = nullptr;
    const char *mirror =
        arena_printf(f->a, "holdfast mirror create %s", shell_operand(r->group->name).text);
    const char *accept_all =
        arena_printf(f->a, "holdfast resource set %s", shell_operand(r->name).text);

    for (const struct data_place *p = nullptr; (p = resource_next_data_place(r, p)) != nullptr;) {
        if (p->kind != DATA_ON_OWN_DISK)
            continue;
        struct attention_defect *d = attention_add_finding(
            f, &item->defects, r, owner,
            &(struct check_result){.text = arena_printf(f->a, "it has data in %s", p->path),
                                   .path = p->path,
                                   .remedy = ""});

        d->is_in_text = item->text == nullptr;
        paths = paths == nullptr ? d->path : arena_printf(f->a, "%s, %s", paths, d->path);
        accept_all = arena_printf(f->a, "%s %s", accept_all, d->setting_word);
        mirror = arena_printf(f->a, "%s %s", mirror, shell_path(p->path).text);
    }
    if (item->text != nullptr)
        return;
    item->text = arena_printf(f->a, "group %s stays on %s, whose own disk has the data of %s: %s",
                              r->group->name, owner->name, r->name, paths);
    item->advice = arena_printf(
        f->a,
        "put that data on the group's storage, mirror it on two blank disks "
        "with `%s %s:/dev/DISK %s:/dev/DISK` (docs/how-to/mirror.md), or "
        "accept its loss with `%s`",
        mirror, shell_word(owner->name).text, shell_word(other->name).text, accept_all);
    const struct group *provider = find_departed_provider(r->group);

    if (provider != nullptr)
        item->advice = arena_printf(
            f->a, "bring its provider back with `holdfast group move --to %s %s`; or %s",
            shell_word(owner->name).text, shell_operand(provider->name).text, item->advice);
}

/* The first resources get a warning each, and the rest share one. */
void attention_check_data(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    struct attention_item *item = nullptr;
    unsigned count = 0;

    for (const struct group *g = nullptr; (g = cluster_next_group(c, g)) != nullptr;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];

            if (find_node_without_data(c, r) == nullptr)
                continue;
            if (count < ATTENTION_OWN_MAX)
                item = attention_add_for_object(f, ATTENTION_DATA_STAYS_BEHIND, r->id, r->name);
            else if (count == ATTENTION_OWN_MAX)
                item = attention_add(f, ATTENTION_DATA_STAYS_BEHIND, "others");
            if (count++ >= ATTENTION_OWN_MAX)
                attention_names_add(&item->names, r->name);
            add_data_of(f, item, r);
        }
    }
}
