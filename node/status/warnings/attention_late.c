/* Health warnings for a group that has been Pending for long. PendingTimeout may be an hour, for a
 * database's recovery; operators must learn much sooner that a service is down. */
#include "base/format/shell_quote.h"
#include "node/status/views/badge.h"
#include "node/status/views/group_dependencies.h"
#include "node/status/warnings/attention_private.h"

static bool group_is_pending_too_long(const struct finder *f, struct finding *found)
{
    found->since_ms = found->group->since_ms;
    return group_is_pending_over_limit(found->group, f->facts->now_ms);
}

/* Return whether the group has been Pending since `at_ms`, ignoring gaps between failed starts. */
static bool group_has_been_pending_since(const struct group *g, uint64_t at_ms)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if (r->state != RESOURCE_ONLINE && r->failures > 1 && r->failures_since_ms <= at_ms)
            return true;
    }
    return g->since_ms <= at_ms;
}

/* A slow start has its own kind of warning, since only a new warning triggers an alert. A move with
 * stop instructions, such as a live migration, may keep serving: skip it. */
static bool group_is_slow_to_start(const struct finder *f, struct finding *found)
{
    enum { SLOW_MS = 10 * 1000 };
    const struct group *g = found->group;
    const struct operation *op = &g->operation;
    uint64_t now_ms = f->facts->now_ms;

    found->since_ms = g->since_ms;
    return group_is_pending_without_blocker(g) && !group_is_pending_over_limit(g, now_ms) &&
           get_overdue_group_severity(g) == SIGN_CRITICAL &&
           (op->instructions_len == 0 || op->kind != OPERATION_MOVE || op->target == g->owner) &&
           now_ms >= SLOW_MS && group_has_been_pending_since(g, now_ms - SLOW_MS);
}

static const struct resource *find_longest_pending_resource(const struct group *g)
{
    const struct resource *slowest = NULL;

    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if ((r->state == RESOURCE_ONLINE_PENDING || r->state == RESOURCE_OFFLINE_PENDING) &&
            (slowest == NULL || r->since_ms < slowest->since_ms))
            slowest = r;
    }
    return slowest;
}

static void describe_long_pending_groups(const struct finder *f, const struct fold *fold,
                                         struct attention_item *item)
{
    const struct group *g = fold->oldest.group;
    const struct resource *r = find_longest_pending_resource(g);
    const char *time = attention_format_time_since(f, item->since_ms);

    if (get_overdue_group_severity(g) != SIGN_CRITICAL)
        item->severity = SEVERITY_WARNING;
    item->advice = arena_printf(f->a, "`holdfast why %s`", shell_operand(g->name).text);
    if (fold->names.count > 1) {
        item->text = arena_printf(f->a, "groups %s have been Pending for up to %s",
                                  attention_format_names(f, &fold->names), time);
        return;
    }
    item->text = arena_printf(f->a, "group %s has been Pending for %s", g->name, time);
    const struct group *dependent = find_blocking_dependent_group(g);
    if (r == NULL && dependent != NULL)
        item->text = arena_printf(f->a, "%s: it waits for %s to stop", item->text, dependent->name);
    if (r == NULL)
        return;
    const char *doing = r->state == RESOURCE_ONLINE_PENDING ? "starting" : "stopping";
    item->title = arena_printf(f->a, "%s is still %s", g->name, doing);
    item->detail = arena_printf(f->a, "%s has been %s on %s for %s", r->name, doing,
                                cluster_node_name(f->facts->cluster, g->owner),
                                attention_format_time_since(f, r->since_ms));
    item->text = arena_printf(f->a, "%s: %s", item->text, item->detail);
    item->does = arena_printf(
        f->a, "keeps waiting for %s, unless it makes no progress within its PendingTimeout",
        r->name);
    item->advice = arena_printf(f->a,
                                "read `holdfast resource logs %s`; if it is stuck, `holdfast "
                                "resource offline --force %s` kills it",
                                shell_operand(r->name).text, shell_word(r->name).text);
    item->resource = r->name;
}

const struct group_rule attention_late_rule = {
    ATTENTION_GROUP_LATE, BY_OWNER, true, group_is_pending_too_long, describe_long_pending_groups};
const struct group_rule attention_slow_rule = {
    ATTENTION_GROUP_SLOW, BY_OWNER, true, group_is_slow_to_start, describe_long_pending_groups};
