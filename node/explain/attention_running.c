/* The attention rules for groups that run as desired, but have a problem. */
#include "base/format/shell_quote.h"
#include "node/explain/attention_private.h"
#include "node/explain/startable.h"
#include "node/types/redact.h"

static const struct resource *resource_with_warning(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->notice_warns)
            return g->resources[i];
    return NULL;
}

static bool has_warning(const struct finder *f, struct finding *found)
{
    (void)f;
    return resource_with_warning(found->group) != NULL;
}

static void describe_warning(const struct finder *f, const struct fold *fold,
                             struct attention_item *item)
{
    const struct resource *r = resource_with_warning(fold->oldest.group);
    const char *warning = arena_printf(f->a, "%s of %s: %s", r->name, r->group->name, r->notice);

    item->detail = fold_prefix_names(f, fold, warning);
    item->text = fold_has_one_group(fold)
                     ? arena_printf(f->a, "resource %s", warning)
                     : arena_printf(f->a, "%s run with warnings", fold_subject(f, fold));
    item->advice = fold_why_command(f, fold);
    item->resource = fold_has_one_group(fold) ? r->name : NULL;
}

const struct group_rule attention_warning_rule = {ATTENTION_RESOURCE_WARNING, BY_OWNER, true,
                                                  has_warning, describe_warning};

static const char *start_fault_text(const struct finder *f, const struct resource *r,
                                    struct arena *a)
{
    const struct type *t = secrets_type_of(f->facts->cluster, r, a);

    return t != NULL ? startable_fault(t, r, a) : NULL;
}

/* Get a running resource of `g` whose properties rule out its next start; NULL: there is none. A
 * resource that was started with its present properties needs no check. */
static const struct resource *unstartable_resource(const struct finder *f, const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];
        struct arena a = {0};

        if (r->state != RESOURCE_ONLINE ||
            (r->in_force_count == 0 && cluster_level(f->facts->cluster) >= IN_FORCE_LEVEL))
            continue;
        bool is_ruled_out = start_fault_text(f, r, &a) != NULL;
        arena_release(&a);
        if (is_ruled_out)
            return r;
    }
    return NULL;
}

static bool is_unstartable(const struct finder *f, struct finding *found)
{
    return unstartable_resource(f, found->group) != NULL;
}

static void describe_unstartable(const struct finder *f, const struct fold *fold,
                                 struct attention_item *item)
{
    const struct resource *r = unstartable_resource(f, fold->oldest.group);
    const char *fault = arena_printf(f->a, "%s of %s runs, but no node could start it again: %s",
                                     r->name, r->group->name, start_fault_text(f, r, f->a));

    item->detail = fold_prefix_names(f, fold, fault);
    item->text = fold_has_one_group(fold)
                     ? arena_printf(f->a, "resource %s", fault)
                     : arena_printf(f->a, "no node could start %s again", fold_subject(f, fold));
    item->advice = arena_printf(
        f->a, "correct the property; `holdfast resource show %s` shows the value in use",
        shell_operand(r->name).text);
}

const struct group_rule attention_unstartable_rule = {ATTENTION_GROUP_UNSTARTABLE, BY_OWNER, true,
                                                      is_unstartable, describe_unstartable};
