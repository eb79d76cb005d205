/* Raises the notices that follow from comparing a service's files (node/checks/files/exchange.h),
 * and keeps the list of single defects that such a warning stands for. */
#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/files/file_findings.h"
#include "node/status/warnings/attention_private.h"

struct attention_defect *attention_add_defect(const struct finder *f, struct attention_defects *l,
                                              const struct resource *r, const struct node *n,
                                              const char *text)
{
    if (l->items == NULL) /* The last entry takes the defects that are only counted. */
        l->items = arena_alloc(f->a, (ATTENTION_DEFECTS_MAX + 1) * sizeof *l->items);
    struct attention_defect *d = &l->items[l->count];

    if (l->count < ATTENTION_DEFECTS_MAX)
        l->count++;
    else
        l->omitted++;
    *d =
        (struct attention_defect){.resource = r, .node = n->name, .text = arena_strdup(f->a, text)};
    return d;
}

struct attention_defect *attention_add_finding(const struct finder *f, struct attention_defects *l,
                                               const struct resource *r, const struct node *n,
                                               const struct file_finding *found)
{
    struct attention_defect *d = attention_add_defect(f, l, r, n, found->text);

    l->omitted += found->omitted;
    if (found->path[0] == '\0')
        return d;
    d->path = arena_strdup(f->a, found->path);
    d->setting_word = file_finding_acceptance(found, f->a);
    d->accept = arena_printf(f->a, "holdfast resource set %s %s",
                             shell_operand(resource_definition(r)->name).text, d->setting_word);
    return d;
}

/* Get the command that accepts the paths of all defects of `item` that concern `r`. */
static const char *format_acceptance(const struct finder *f, const struct attention_item *item,
                                     const struct resource *r)
{
    const char *command = NULL;

    for (unsigned i = 0; i < item->defects.count; i++) {
        const struct attention_defect *d = &item->defects.items[i];

        if (d->resource == r && d->accept != NULL)
            command =
                command == NULL ? d->accept : arena_printf(f->a, "%s %s", command, d->setting_word);
    }
    return command != NULL ? command
                           : arena_printf(f->a, "holdfast resource set %s MayDiffer+=PATH",
                                          shell_operand(resource_definition(r)->name).text);
}

/* Join the defects of `r` for the text of `item`. */
static const char *format_defects_of(const struct finder *f, struct attention_item *item,
                                     const struct resource *r)
{
    const char *text = NULL;

    for (unsigned i = 0; i < item->defects.count; i++) {
        struct attention_defect *d = &item->defects.items[i];

        if (d->resource != r)
            continue;
        d->is_in_text = true;
        text = text == NULL ? d->text : arena_printf(f->a, "%s; %s", text, d->text);
    }
    return text;
}

static void notice_differences(const struct finder *f, const struct node *n)
{
    const struct file_findings *all = f->facts->files;
    struct attention_defects defects = {0};
    struct attention_names resources = {0};

    for (const struct file_finding *found = all->items; found < all->items + all->count; found++) {
        if (found->node != n->id || found->kind != FILE_FINDING_DIFFERS)
            continue;
        const struct resource *r = cluster_resource(f->facts->cluster, found->resource);

        if (!node_is_failover_target(n, r))
            continue;
        attention_add_finding(f, &defects, r, n, found);
        if (found->rank == 0 && r != defects.items[0].resource)
            attention_names_add(&resources, r->name);
    }
    if (defects.count == 0)
        return;
    struct attention_item *item =
        attention_add_for_object(f, ATTENTION_STANDBY_DIFFERS, n->id, n->name);
    const struct resource *first = defects.items[0].resource;

    item->defects = defects;
    item->text = arena_printf(
        f->a, "node %s would start resource %s of group %s%s with other files than its owner: %s",
        n->name, first->name, first->group->name,
        resources.count > 0 ? arena_printf(f->a, " (and %s)", attention_format_names(f, &resources))
                            : "",
        format_defects_of(f, item, first));
    item->advice =
        arena_printf(f->a, "install the same files on %s; if they are meant to differ, `%s`",
                     n->name, format_acceptance(f, item, first));
}

/* Get the resource of a finding about data that stays behind, if it still runs on that node. */
static const struct resource *find_writer(const struct finder *f, const struct file_finding *found)
{
    const struct resource *r = found->kind == FILE_FINDING_STAYS_BEHIND
                                   ? cluster_resource(f->facts->cluster, found->resource)
                                   : NULL;

    return r != NULL && r->state == RESOURCE_ONLINE && r->group->owner == found->node ? r : NULL;
}

static void add_data_of(const struct finder *f, struct attention_item *item,
                        const struct resource *r)
{
    const struct file_findings *all = f->facts->files;
    const struct node *owner = cluster_node(f->facts->cluster, r->group->owner);

    for (const struct file_finding *found = all->items; found < all->items + all->count; found++)
        if (found->resource == r->id && find_writer(f, found) != NULL)
            attention_add_finding(f, &item->defects, r, owner, found);
    if (item->text != NULL)
        return;
    item->text = arena_printf(f->a, "data of resource %s of group %s would stay behind on %s: %s",
                              r->name, r->group->name, owner->name, format_defects_of(f, item, r));
    item->advice = arena_printf(f->a,
                                "keep that data on a file system of the group; if it may stay "
                                "behind, `%s`",
                                format_acceptance(f, item, r));
}

/* The first resources get a notice each, and the rest share one. */
static void notice_data_that_stays_behind(const struct finder *f)
{
    const struct file_findings *all = f->facts->files;
    struct attention_item *item = NULL;
    unsigned count = 0;

    for (const struct file_finding *found = all->items; found < all->items + all->count; found++) {
        const struct resource *r = found->rank == 0 ? find_writer(f, found) : NULL;

        if (r == NULL)
            continue;
        if (count < ATTENTION_OWN_MAX) {
            item = attention_add_for_object(f, ATTENTION_DATA_STAYS_BEHIND, r->id, r->name);
        } else {
            item = count > ATTENTION_OWN_MAX
                       ? item
                       : attention_add(f, ATTENTION_DATA_STAYS_BEHIND, "others");
            attention_names_add(&item->names, r->name);
        }
        count++;
        add_data_of(f, item, r);
    }
}

void attention_check_files(const struct finder *f)
{
    if (f->facts->files == NULL || f->facts->files->count == 0)
        return;
    for (const struct node *n = NULL; (n = cluster_next_node(f->facts->cluster, n)) != NULL;)
        if (n->state != NODE_DOWN)
            notice_differences(f, n);
    notice_data_that_stays_behind(f);
}
