/* Raises the notices that follow from comparing a service's files (node/checks/files/comparer.h),
 * and keeps the list of single defects that such a warning stands for. */
#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/check_record.h"
#include "node/status/warnings/attention_private.h"

struct attention_defect *attention_add_finding(const struct finder *f, struct attention_defects *l,
                                               const struct resource *r, const struct node *n,
                                               const struct check_result *found)
{
    if (l->items == NULL) /* The last entry takes the defects that are only counted. */
        l->items = arena_alloc(f->a, (ATTENTION_DEFECTS_MAX + 1) * sizeof *l->items);
    struct attention_defect *d = &l->items[l->count];

    if (l->count < ATTENTION_DEFECTS_MAX)
        l->count++;
    else
        l->omitted++;
    *d = (struct attention_defect){
        .resource = r, .node = n->name, .text = arena_strdup(f->a, found->text)};
    if (found->remedy[0] != '\0')
        d->remedy = arena_strdup(f->a, found->remedy);
    l->omitted += found->omitted;
    if (found->path[0] == '\0')
        return d;
    d->path = arena_strdup(f->a, found->path);
    d->setting_word = check_result_acceptance(found, f->a);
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
    struct attention_defects defects = {0};
    struct attention_names resources = {0};

    RESULTS_EACH (found, check_record_defects(f->facts->checks)) {
        if (found->node != n->id || found->kind != RESULT_DIFFERS)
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

static void warn_of_same_files(const struct finder *f, const struct node *n)
{
    struct attention_names faults = {0};

    RESULTS_EACH (found, check_record_defects(f->facts->checks))
        if (found->node == n->id && found->kind == RESULT_NOT_SAME &&
            cluster_resource(f->facts->cluster, found->resource) != NULL)
            attention_names_add(&faults, arena_strdup(f->a, found->text));
    if (faults.count > 0)
        attention_add_for_object(f, ATTENTION_FILES_DIFFER, n->id, n->name)->text =
            arena_printf(f->a, "on node %s, %s", n->name, attention_format_names(f, &faults));
}

void attention_check_files(const struct finder *f)
{
    for (const struct node *n = NULL; (n = cluster_next_node(f->facts->cluster, n)) != NULL;) {
        if (n->state == NODE_DOWN)
            continue;
        warn_of_same_files(f, n);
        notice_differences(f, n);
    }
}
