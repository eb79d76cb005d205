#include "node/status/views/badge.h"

#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/nodes/guest_links.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/set_state.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/status/views/group_dependencies.h"
#include "node/status/views/parts.h"
#include "node/status/views/view_role.h"
#include "node/status/views/view_set.h"

static bool any_resource_should_run(const struct group *g)
{
    for (unsigned i = 0; i < g->member_count; i++)
        if (any_resource_should_run(g->members[i]))
            return true;
    for (unsigned i = 0; g->member_count == 0 && i < g->resource_count; i++)
        if (g->resources[i]->provider_count == 0 && view_resource_is_wanted(g->resources[i]))
            return true;
    return false;
}

bool group_was_stopped_with_cluster(const struct cluster *c, const struct group *g)
{
    return g->state == GROUP_OFFLINE && g->persistent_online && !any_resource_should_run(g) &&
           cluster_registry_key(c, CLUSTER_STOP_KEY) != NULL;
}

static struct badge get_offline_group_status(const struct group *g)
{
    if (group_is_released(g))
        return (struct badge){SIGN_OFF, "released"};
    if (group_is_saved(g) && !group_awaits_cluster_start(g))
        return (struct badge){SIGN_OFF, "Offline (saved)"};
    return (struct badge){SIGN_OFF, group_awaits_cluster_start(g) ? "stopped with the cluster"
                                                                  : "Offline, as desired"};
}

static struct badge get_group_status_without_quorum(const struct group *g)
{
    if (g->state == GROUP_OFFLINE && !group_should_run(g))
        return get_offline_group_status(g);
    if (g->state == GROUP_ONLINE || g->state == GROUP_PARTIAL_ONLINE)
        return (struct badge){SIGN_CRITICAL, "was Online"};
    return (struct badge){SIGN_CRITICAL, g->state == GROUP_FAILED    ? "Failed"
                                         : g->state == GROUP_OFFLINE ? "Offline"
                                                                     : "was changing"};
}

static const char *format_operation_label(const struct view *v, const struct group *g,
                                          struct arena *a)
{
    const struct operation *op = &g->operation;

    if (op->target != 0 && op->target != g->owner)
        return arena_printf(a, "moving to %s", view_node_name(v, op->target));
    if (op->kind == OPERATION_OFFLINE)
        return "stopping";
    return op->kind == OPERATION_RESTART ? "restarting" : "starting";
}

static const char *get_wait_reason_label(enum cause wait)
{
    switch (wait) {
    case CAUSE_WAITS_FOR_LOCK:
        return "waits for a lock";
    case CAUSE_WAITS_FOR_CAPACITY:
        return "waits for capacity";
    case CAUSE_WAITS_FOR_SCORE:
        return "waits for a score";
    case CAUSE_WAITS_FOR_NODE:
        return "waits for a node";
    default:
        return "waits its turn";
    }
}

static struct badge get_unstarted_group_status(const struct view *v, const struct group *g,
                                               struct arena *a)
{
    if (view_group_may_still_run(v, g))
        return (struct badge){SIGN_CRITICAL, "waits for fencing"};
    const struct group *provider = g->operation.queued ? group_awaited_provider(g) : NULL;
    if (provider != NULL)
        return (struct badge){group_providers_will_be_online(g) ? SIGN_BUSY : SIGN_CRITICAL,
                              arena_printf(a, "waits for %s", provider->name)};
    if (g->operation.queued)
        return (struct badge){SIGN_CRITICAL, get_wait_reason_label(g->operation.wait)};
    if (group_awaits_owner(v->cluster, g) || view_cold_start_at_ms(v, g) != 0)
        return (struct badge){SIGN_WARNING,
                              arena_printf(a, "waits for %s", view_node_name(v, g->owner))};
    if (view_group_recovers(v, g))
        return (struct badge){SIGN_BUSY, "waits its turn"};
    return (struct badge){SIGN_CRITICAL, "Offline"};
}

const struct resource *find_unhealthy_resource(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (!severity_is_ok_or_off(get_resource_status_badge(g->resources[i], true)))
            return g->resources[i];
    return NULL;
}

const struct resource *find_resource_with_lost_state(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_lost_saved_state(g->resources[i]))
            return g->resources[i];
    return NULL;
}

const struct resource *find_resource_with_warning(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->notice_warns)
            return g->resources[i];
    return NULL;
}

const struct resource *find_unreachable_guest(const struct cluster *c, const struct group *g)
{
    const struct node *owner = cluster_node(c, g->owner);
    struct guest_link link;

    for (unsigned i = 0; owner != NULL && cluster_has_guest_links(c) && i < g->resource_count; i++)
        if (g->resources[i]->state == RESOURCE_ONLINE &&
            guest_dead_link(g->resources[i], owner, &link) != NULL)
            return g->resources[i];
    return NULL;
}

bool group_is_unreachable(const struct cluster *c, const struct group *g)
{
    return find_unreachable_floating_ip(c, g) != NULL || find_unreachable_guest(c, g) != NULL;
}

const struct resource *find_unreachable_floating_ip(const struct cluster *c, const struct group *g)
{
    const struct node *owner = cluster_node(c, g->owner);

    for (unsigned k = 0; owner != NULL && k < owner->interface_count; k++) {
        const struct net_interface *on = owner->interfaces[k];

        if (on->state != INTERFACE_FAILED && !interface_is_dead_port(on) &&
            (on->state == INTERFACE_UNAVAILABLE || on->facts.hearing != HEARING_NOTHING))
            continue;
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->state == RESOURCE_ONLINE &&
                resource_interface(g->resources[i], owner) == on)
                return g->resources[i];
    }
    return NULL;
}

bool group_is_down_in_maintenance(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->state == RESOURCE_FAILED && !g->resources[i]->maintenance)
            return false;
    return g->state == GROUP_FAILED;
}

bool group_is_down_in_maintenance_too_long(const struct group *g, uint64_t now_ms)
{
    return g->state == GROUP_FAILED && now_ms >= g->since_ms + BADGE_OVERDUE_MS &&
           group_is_down_in_maintenance(g);
}

struct badge get_group_status_badge(const struct view *v, const struct group *g, bool quorum,
                                    struct arena *a)
{
    if (!quorum)
        return get_group_status_without_quorum(g);
    if (view_obstructed_resource(g) != NULL)
        return (struct badge){SIGN_CRITICAL, "cannot be stopped"};
    if (g->ending_ms != 0)
        return (struct badge){SIGN_WARNING, "may still be stopping"};
    if (g->state == GROUP_OFFLINE && group_may_run_on_lost_node(g) &&
        !view_group_may_still_run(v, g))
        return (struct badge){SIGN_WARNING, "may still run"};
    if (g->state == GROUP_PENDING && view_group_may_still_run(v, g))
        return (struct badge){SIGN_CRITICAL, "waits for fencing"};
    if (operation_runs(&g->operation))
        return (struct badge){SIGN_BUSY, format_operation_label(v, g, a)};
    if (group_is_down_in_maintenance(g))
        return (struct badge){SIGN_OFF, "down in maintenance"};
    if (g->state == GROUP_FAILED)
        return view_group_recovers(v, g) ? (struct badge){SIGN_BUSY, "restarting"}
                                         : (struct badge){SIGN_CRITICAL, "Failed"};
    if (g->state == GROUP_PENDING)
        return (struct badge){SIGN_BUSY, group_waits_for_lost_dependent(g) ? "waits for a dependent"
                                                                           : "restarting"};
    if (group_was_stopped_with_cluster(v->cluster, g) && !view_group_may_still_run(v, g))
        return get_offline_group_status(g);
    if (g->state == GROUP_OFFLINE && g->persistent_online &&
        (g->spare != CAUSE_NONE || member_is_queued_but_not_expected(g)) &&
        !view_group_may_still_run(v, g))
        return (struct badge){SIGN_OFF, "spare"};
    if (g->state == GROUP_OFFLINE && g->persistent_online)
        return get_unstarted_group_status(v, g, a);
    if (group_is_unreachable(v->cluster, g))
        return (struct badge){SIGN_CRITICAL, "unreachable"};
    if (find_primary_with_waiting_commits(v->cluster, g) != NULL)
        return (struct badge){SIGN_CRITICAL, "commits wait"};
    if (g->operation.queued)
        return (struct badge){SIGN_WARNING, get_wait_reason_label(g->operation.wait)};
    if (g->state == GROUP_PARTIAL_ONLINE)
        return (struct badge){find_unhealthy_resource(g) != NULL ? SIGN_WARNING : SIGN_OK,
                              "Partly online"};
    return g->state == GROUP_ONLINE ? (struct badge){SIGN_OK, "Online"}
                                    : get_offline_group_status(g);
}

static bool member_is_promoted(const struct group *member)
{
    for (unsigned i = 0; i < member->resource_count; i++)
        if (instance_is_promoted(member->resources[i]))
            return true;
    return false;
}

struct badge get_group_set_status_badge(const struct view *v, const struct group *set, bool quorum,
                                        struct arena *a)
{
    const struct set_state_summary census = set_state_summary(set);
    const char *node = NULL;
    unsigned promoted = 0;

    if (quorum && set->state == GROUP_OFFLINE && group_may_run_on_lost_node(set))
        return (struct badge){SIGN_WARNING, "may still run"};
    if (!quorum || (set->state == GROUP_OFFLINE && !set->persistent_online))
        return get_group_status_without_quorum(set);
    if (group_was_stopped_with_cluster(v->cluster, set))
        return get_offline_group_status(set);
    if (set->state == GROUP_PENDING && !set->persistent_online && view_group_may_still_run(v, set))
        return (struct badge){SIGN_WARNING, "may still run"};
    if (set->operation.kind == OPERATION_OFFLINE && !set->persistent_online)
        return (struct badge){SIGN_BUSY, "stopping"};
    for (unsigned i = 0; i < set->member_count; i++)
        if (member_is_promoted(set->members[i]) && promoted++ == 0)
            node = view_node_name(v, set->members[i]->owner);
    const char *word = arena_printf(a, "%u of %u Online", census.online, census.expected);
    if (promoted > 0)
        word = promoted == 1 ? arena_printf(a, "%s, promoted on %s", word, node)
                             : arena_printf(a, "%s, %u promoted", word, promoted);
    if (set->state == GROUP_ONLINE || set->state == GROUP_PENDING)
        return (struct badge){set->state == GROUP_ONLINE ? SIGN_OK : SIGN_BUSY, word};
    return (struct badge){set->state == GROUP_PARTIAL_ONLINE ? SIGN_WARNING : SIGN_CRITICAL, word};
}

bool group_is_pending_without_blocker(const struct group *g)
{
    return g->state == GROUP_PENDING && g->ending_ms == 0 && !group_awaits_fencing(g) &&
           view_obstructed_resource(g) == NULL;
}

bool group_is_pending_over_limit(const struct group *g, uint64_t now_ms)
{
    return now_ms >= g->since_ms + BADGE_LATE_MS && group_is_pending_without_blocker(g);
}

enum sign get_overdue_group_severity(const struct group *g)
{
    return g->persistent_online && g->operation.kind != OPERATION_OFFLINE ? SIGN_CRITICAL
                                                                          : SIGN_WARNING;
}

enum sign get_resource_status_badge(const struct resource *r, bool quorum)
{
    enum resource_state state = resource_visible_state(r);

    if (state == RESOURCE_OFFLINE && !view_resource_is_wanted(r))
        return SIGN_OFF;
    if (quorum && state == RESOURCE_FAILED && r->maintenance)
        return SIGN_OFF;
    if (!quorum || state == RESOURCE_FAILED)
        return SIGN_CRITICAL;
    if (state == RESOURCE_ONLINE)
        return r->embedded_failure ? SIGN_WARNING : SIGN_OK;
    return state == RESOURCE_OFFLINE ? SIGN_WARNING : SIGN_BUSY;
}

bool node_is_off_for_maintenance(const struct node *n)
{
    return n->state == NODE_DOWN && n->paused && n->why.cause == CAUSE_NODE_STOPPED &&
           n->disk[0] != '\0';
}

bool node_owns_any_group(const struct cluster *c, const struct node *n)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        if (g->owner == n->id)
            return true;
    return false;
}

bool node_runs_no_groups(const struct cluster *c, const struct node *n)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        if (g->owner == n->id && g->state != GROUP_OFFLINE)
            return false;
    return true;
}

uint64_t get_node_status_start_time(const struct node *n)
{
    if (n->state != NODE_PAUSED || n->leaving)
        return n->since_ms;
    if (n->asked != NULL && n->asked->command == COMMAND_NODE_PAUSE)
        return n->asked->stamp_ms;
    return n->drain != DRAIN_NOT_INITIATED ? n->drain_why.stamp_ms : n->since_ms;
}

struct badge get_node_status_badge(const struct cluster *c, const struct node *n)
{
    if (n->fencing.state == FENCING_UNDER_WAY)
        return (struct badge){SIGN_CRITICAL, "being fenced"};
    if (n->state == NODE_DOWN && n->why.cause == CAUSE_JOINED)
        return (struct badge){SIGN_BUSY, "joining"};
    if (node_is_off_for_maintenance(n))
        return (struct badge){SIGN_OFF, "shut down"};
    if (n->state == NODE_DOWN)
        return (struct badge){SIGN_CRITICAL, "Down"};
    if (n->leaving)
        return (struct badge){SIGN_BUSY, "stopping"};
    if (n->drain == DRAIN_IN_PROGRESS)
        return (struct badge){SIGN_BUSY, "draining"};
    if (n->quarantined_until_ms != 0)
        return (struct badge){SIGN_WARNING, "in quarantine"};
    if (n->log != LOG_CURRENT || n->disk_low)
        return (struct badge){SIGN_WARNING, n->disk_low ? "disk full" : "Raft log stalled"};
    if (n->state == NODE_PAUSED && n->drain == DRAIN_COMPLETED && node_runs_no_groups(c, n))
        return (struct badge){SIGN_OFF, "drained"};
    if (n->state == NODE_PAUSED)
        return (struct badge){n->drain == DRAIN_FAILED ? SIGN_WARNING : SIGN_OFF, "Paused"};
    return (struct badge){SIGN_OK, "Up"};
}
