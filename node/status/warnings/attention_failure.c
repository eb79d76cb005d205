/* Health warnings for groups whose resources fail. */
#include "base/error.h"
#include "base/format/duration.h"
#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/sets.h"
#include "node/status/views/badge.h"
#include "node/status/views/parts.h"
#include "node/status/warnings/attention_private.h"

/* Format a failure: "job failed on n2: exited with status 1 (error 5038)". `text` may be NULL. */
static const char *format_resource_failure(const struct finder *f, const struct resource *r,
                                           uint32_t node, uint32_t code, const char *text)
{
    const char *name = cluster_node_name(f->facts->cluster, node);

    return arena_printf(f->a, "%s failed on %s: %s (error %u)", r->name,
                        name != NULL ? name : "a former node",
                        text != NULL && text[0] != '\0' ? text : error_text(code), code);
}

static bool group_is_failed(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;
    const struct resource *r = g->state == GROUP_FAILED ? view_failed_resource(g) : NULL;

    if (r == NULL || group_is_down_in_maintenance_too_long(g, f->facts->now_ms))
        return false;
    found->cause = r->maintenance ? CAUSE_FAILED : r->verdict.cause;
    if (group_is_down_in_maintenance(g))
        found->cause = CAUSE_IN_MAINTENANCE;
    found->since_ms = g->since_ms;
    return true;
}

static const char *describe_planned_restart(const struct finder *f, const struct group *g)
{
    const struct resource *r = view_failed_resource(g);
    uint64_t at_ms = r->restart_at_ms != 0 ? r->restart_at_ms : r->retry_at_ms;

    if (at_ms == 0 || g->spare != CAUSE_NONE || cluster_in_maintenance(f->facts->cluster))
        return NULL;
    return arena_printf(f->a, "starts resource %s again in %s, on %s", r->name,
                        attention_format_time_until(f, at_ms),
                        resource_possible_on(r, g->owner)
                            ? cluster_node_name(f->facts->cluster, g->owner)
                            : "another node");
}

static const char *describe_group_failure(const struct finder *f, const struct group *g)
{
    const struct resource *r = view_failed_resource(g);
    const char *owner = cluster_node_name(f->facts->cluster, g->owner);
    struct phrase phrase;

    return arena_printf(f->a, "%s; %s",
                        format_resource_failure(f, r, g->owner, r->status_code, r->status_text),
                        cause_text(r->verdict.cause, owner, &phrase));
}

static void describe_failed_groups(const struct finder *f, const struct fold *fold,
                                   struct attention_item *item)
{
    const struct group *g = fold->oldest.group;
    const char *time = attention_format_time_since(f, item->since_ms);

    item->text = warning_covers_one_group(fold)
                     ? arena_printf(f->a, "group %s has been Failed for %s%s", g->name, time,
                                    group_should_run(g) ? " and should be Online" : "")
                     : arena_printf(f->a, "%s have been Failed for up to %s",
                                    format_warning_subject(f, fold), time);
    item->detail = prefix_text_with_group_names(f, fold, describe_group_failure(f, g));
    item->does = describe_planned_restart(f, g);
    item->resource = warning_covers_one_group(fold) ? view_failed_resource(g)->name : NULL;
    if (group_is_down_in_maintenance(g)) {
        item->severity = SEVERITY_NOTICE;
        item->text = arena_printf(f->a, "%s: Failed in maintenance, for %s",
                                  format_warning_subject(f, fold), time);
        item->title =
            warning_covers_one_group(fold)
                ? arena_printf(f->a, "%s is down in maintenance", g->name)
                : arena_printf(f->a, "%u groups are down in maintenance", fold->names.count);
        item->does = arena_printf(
            f->a,
            "recovers the group when the maintenance ends, and warns once it has been down for %s",
            text_duration(f->a, BADGE_OVERDUE_MS));
    }
}

const struct group_rule attention_failed_rule = {ATTENTION_GROUP_FAILED, BY_CAUSE, true,
                                                 group_is_failed, describe_failed_groups};

/* Return whether the group has been down in maintenance for too long. This has its own kind of
 * warning, since only a new warning triggers an alert. */
static bool group_maintenance_is_overdue(const struct finder *f, struct finding *found)
{
    found->cause = CAUSE_IN_MAINTENANCE;
    found->since_ms = found->group->since_ms;
    return group_is_down_in_maintenance_too_long(found->group, f->facts->now_ms);
}

static void describe_overdue_maintenance(const struct finder *f, const struct fold *fold,
                                         struct attention_item *item)
{
    const struct group *g = fold->oldest.group;
    const struct resource *r = view_failed_resource(g);
    const char *time = attention_format_time_since(f, item->since_ms);

    item->text = arena_printf(f->a, "%s %s been down in maintenance for %s%s",
                              format_warning_subject(f, fold),
                              warning_covers_one_group(fold) ? "has" : "have",
                              warning_covers_one_group(fold) ? "" : "up to ", time);
    item->does = "starts nothing before the maintenance ends";
    item->advice = arena_printf(f->a,
                                "if the work is done, `holdfast resource maintenance %s off`; "
                                "otherwise `holdfast group offline %s` clears this warning",
                                shell_operand(r->name).text, shell_operand(g->name).text);
    if (r->with_cluster)
        item->advice = "if the work is done, `holdfast cluster maintenance off --wait`";
    item->resource = warning_covers_one_group(fold) ? r->name : NULL;
}

const struct group_rule attention_overdue_rule = {ATTENTION_MAINTENANCE_OVERDUE, BY_CAUSE, true,
                                                  group_maintenance_is_overdue,
                                                  describe_overdue_maintenance};

static bool group_stays_failed_until(const struct finder *f, const struct group *g,
                                     uint64_t until_ms)
{
    const struct resource *r = view_failed_resource(g);

    return g->state == GROUP_FAILED && (r->retry_at_ms == 0 || r->retry_at_ms >= until_ms) &&
           !view_group_recovers(&(struct view){.cluster = f->facts->cluster}, g);
}

/* Get member `i` of a group set; a plain group is its own only member. NULL: there are no more. */
static const struct group *get_set_member_or_group(const struct group *g, unsigned i)
{
    if (group_is_set(g))
        return i < g->member_count ? g->members[i] : NULL;
    return i == 0 ? g : NULL;
}

/* Find the longest crash loop in `g` or, for a clone, in any member: they share one warning. */
static bool find_longest_crash_loop(const struct finder *f, const struct group *g,
                                    struct crash_loop *ret)
{
    const struct group *one;
    struct crash_loop s;

    *ret = (struct crash_loop){0};
    for (unsigned i = 0; (one = get_set_member_or_group(g, i)) != NULL; i++)
        if (crash_loop_of_group(&f->streaks, one, f->facts->now_ms, &s) && s.count > ret->count &&
            !group_stays_failed_until(f, one, s.last_ms + CRASH_LOOP_QUIET_MS))
            *ret = s;
    return ret->count > 0;
}

/* Return whether the group is in a crash loop. Stays true while it briefly runs again. */
static bool group_keeps_failing(const struct finder *f, struct finding *found)
{
    struct crash_loop streak;

    if (found->group->set != NULL || !find_longest_crash_loop(f, found->group, &streak))
        return false;
    found->cause = CAUSE_FAILED;
    found->since_ms = streak.first_ms;
    found->until_ms = streak.last_ms + CRASH_LOOP_QUIET_MS;
    return true;
}

static void describe_crash_loop(const struct finder *f, const struct fold *fold,
                                struct attention_item *item)
{
    const struct group *one;
    struct crash_loop s;

    for (unsigned i = 0; (one = get_set_member_or_group(fold->oldest.group, i)) != NULL; i++)
        if (crash_loop_is_outage(one, f->facts->now_ms))
            item->severity = SEVERITY_CRITICAL;
    find_longest_crash_loop(f, fold->oldest.group, &s);
    const struct resource *r = cluster_resource(f->facts->cluster, s.resource);
    const char *how = s.last != NULL
                          ? format_resource_failure(f, r, s.last->node, s.last->code, s.last->text)
                          : arena_printf(f->a, "%s failed", r->name);
    const char *failures = arena_printf(f->a, "%u failures within %s; the last one %s ago: %s",
                                        s.count, text_duration(f->a, s.last_ms - s.first_ms),
                                        attention_format_time_since(f, s.last_ms), how);

    item->detail = prefix_text_with_group_names(f, fold, failures);
    item->text =
        warning_covers_one_group(fold)
            ? arena_printf(f->a, "%s keeps failing: %s", format_warning_subject(f, fold), failures)
            : arena_printf(f->a, "%s keep failing", format_warning_subject(f, fold));
    item->does = arena_printf(f->a,
                              "restarts and retries the resource, and clears this warning after %s "
                              "without a failure",
                              text_duration(f->a, CRASH_LOOP_QUIET_MS));
    item->advice =
        arena_printf(f->a, "read `holdfast resource logs %s`", shell_operand(r->name).text);
    item->resource = warning_covers_one_group(fold) ? r->name : NULL;
}

const struct group_rule attention_failing_rule = {ATTENTION_GROUP_FAILING, BY_CAUSE, true,
                                                  group_keeps_failing, describe_crash_loop};

static bool group_has_no_failover_left(const struct finder *f, struct finding *found)
{
    found->since_ms = found->group->failovers_since_ms;
    return group_failovers_used_up(f->facts->cluster, found->group, &found->until_ms);
}

static void describe_exhausted_failovers(const struct finder *f, const struct fold *fold,
                                         struct attention_item *item)
{
    const struct group *g = fold->oldest.group;

    if (warning_covers_one_group(fold))
        item->text = arena_printf(f->a,
                                  "group %s has had %u failover%s within %s, as many as "
                                  "FailoverThreshold allows: if it fails again within %s and "
                                  "restarts do not help, it stays on its node",
                                  g->name, g->failovers, plural_s(g->failovers),
                                  attention_format_time_since(f, item->since_ms),
                                  attention_format_time_until(f, item->until_ms));
    else
        item->text = arena_printf(f->a,
                                  "%s have had as many failovers as FailoverThreshold allows: if "
                                  "one fails again and restarts do not help, it stays on its node",
                                  format_warning_subject(f, fold));
    item->advice = arena_printf(
        f->a, "%s; once the cause is fixed, `holdfast group online %s` resets the failover count",
        format_why_command_advice(f, fold), shell_operand(fold->names.first[0]).text);
}

const struct group_rule attention_no_failover_rule = {ATTENTION_FAILOVERS_USED_UP, BY_OWNER, true,
                                                      group_has_no_failover_left,
                                                      describe_exhausted_failovers};
