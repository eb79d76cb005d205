/* Health warnings for the tracked checks of groups: groupmgr/state/placement/tracked_check.h. */
#include "groupmgr/state/placement/tracked_check.h"
#include "node/status/views/attributes.h"
#include "node/status/warnings/attention_private.h"

/* A node that is not the owner reports each single failure, and that needs no attention. */
enum { STANDBY_PATIENCE_MS = 10000 };

/* Get why the check does not pass on `n`; NULL: it passes, or its first result is still to come. */
static const char *problem_on_node(const struct finder *f, const struct group *g,
                                   const struct node *n)
{
    if (group_track_attribute(g, n) == NULL &&
        cluster_attribute_at(f->facts->cluster, n->id, ATTRIBUTES_MAX - 1) != NULL)
        return "the node has no room for the result; delete some of its attributes";
    return tracked_check_reason(g, n);
}

/* With TrackRequired, a check may be meant to pass on one node only, as that for a primary. */
static bool result_needs_attention(const struct finder *f, const struct group *g,
                                   const struct node *n)
{
    const struct attribute *result = group_track_attribute(g, n);

    if (!tracked_check_runs_on(g, n) || problem_on_node(f, g, n) == NULL)
        return false;
    if (group_track_result(g, n) == TRACK_UNKNOWN)
        return true;
    return !group_requires_tracked_check(g) && n->state == NODE_UP &&
           (n->id == g->owner || f->facts->now_ms >= result->since_ms + STANDBY_PATIENCE_MS);
}

/* Get the node to name first: the owner, or else the first with a problem; NULL: none has one. */
static const struct node *find_node_with_problem(const struct finder *f, const struct group *g)
{
    const struct node *found = NULL;

    for (const struct node *n = NULL; (n = cluster_next_node(f->facts->cluster, n)) != NULL;)
        if (result_needs_attention(f, g, n) && (found == NULL || n->id == g->owner))
            found = n;
    return found;
}

static bool tracked_check_has_problem(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;
    const struct node *n =
        group_has_tracked_check(g) && g->persistent_online ? find_node_with_problem(f, g) : NULL;

    if (n == NULL)
        return false;
    const struct attribute *result = group_track_attribute(g, n);

    found->since_ms = result != NULL ? result->since_ms : n->why.stamp_ms;
    return true;
}

static void describe_tracked_check(const struct finder *f, const struct fold *fold,
                                   struct attention_item *item)
{
    const struct group *g = fold->oldest.group;
    const struct node *n = find_node_with_problem(f, g);
    bool fails = group_track_result(g, n) == TRACK_FAILS;

    item->text =
        arena_printf(f->a, "the tracked check of %s %s on %s%s: %s",
                     format_warning_subject(f, fold), fails ? "fails" : "cannot run", n->name,
                     n->id == g->owner ? ", its owner" : "", problem_on_node(f, g, n));
    if (fails && n->id == g->owner)
        item->does = "leaves the group there until the check passes on a node that can take it";
    item->advice = format_why_command_advice(f, fold);
    if (fails && n->id != g->owner)
        item->advice =
            arena_printf(f->a, "if it is meant to pass on one node only, set TrackRequired=on; %s",
                         item->advice);
}

const struct group_rule attention_tracking_rule = {
    ATTENTION_CHECK_FAILS, BY_OWNER, true, tracked_check_has_problem, describe_tracked_check};
