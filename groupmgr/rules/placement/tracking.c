#include "groupmgr/rules/placement/tracking.h"

#include "groupmgr/rules/placement/displace.h"
#include "groupmgr/rules/placement/failback.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/transition.h"
#include "groupmgr/tracked_check.h"
#include "groupmgr/veto.h"

enum { BUSY_RETRY_MS = 200 };

static bool find_node_where_check_passes(struct cluster *c, const struct group_record *g,
                                         struct decision *ret)
{
    const struct group *group = &g->group;

    if (!group_has_tracked_check(group) || group->track.is_required != 0 || g->owner == NULL ||
        group->set != NULL || group_track_result(group, &g->owner->node) != TRACK_FAILS ||
        !group_runs(g) || operation_is_leaving(g) || group_same_node_provider(g) != NULL ||
        group_veto_ignoring(group, MOTIVE_DEAD_PORT, OBSTACLES_BRIEF).obstacle != OBSTACLE_NONE)
        return false;
    return placement_choose(c, g, &(struct question){.not_this = g->owner}, ret) != NULL &&
           group_track_result(group, &ret->host->node) == TRACK_PASSES &&
           !group_lacks_link(group, &ret->host->node) &&
           provider_missing_on(g, ret->host, true) == NULL;
}

void tracking_update_timer(struct cluster *c, struct group_record *g)
{
    struct decision d;

    if (!find_node_where_check_passes(c, g, &d))
        timer_set(c, &g->tracking, 0);
    else if (g->group.tracking_at_ms == 0)
        timer_set_in(c, &g->tracking, 1);
}

void tracking_update_all(struct cluster *c)
{
    for (unsigned i = 0; i < c->requiring.count; i++)
        tracking_update_timer(c, c->requiring.groups[i]);
}

void on_tracking_timer(struct cluster *c, struct group_record *g)
{
    struct decision d;

    if (!find_node_where_check_passes(c, g, &d))
        return;
    if (group_is_vetoed(&g->group, MOTIVE_DEAD_PORT))
        timer_set_in(c, &g->tracking, BUSY_RETRY_MS);
    else
        transfer_begin(c, g, MOTIVE_DEAD_PORT, OPERATION_FAILOVER, &d, CAUSE_CHECK_FAILED);
}

void tracking_on_attribute_change(struct cluster *c, struct node_record *n, const char *name)
{
    uint64_t id = c->level >= TRACKING_LEVEL ? track_attribute_group(name) : 0;
    struct group_record *g = id != 0 ? find_group(c, id) : NULL;

    if (g == NULL || g->owner == NULL || !group_has_tracked_check(&g->group))
        return;
    tracking_update_timer(c, g);
    if (failback_target(c, g) == n)
        on_failback_timer(c, g);
    else
        failback_replan(c, g);
    digest_touch(c, &n->tracked); /* Invalidate the drain and failback caches. */
    room_freed(c);
}
