#include "groupmgr/commands/raise_level.h"

#include <stdio.h>
#include <string.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/liveness/hosting.h"
#include "groupmgr/rules/manual_starts.h"
#include "groupmgr/rules/recovery/cold_start.h"
#include "groupmgr/rules/recovery/retry.h"
#include "groupmgr/state/compat_wake.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/event.h"
#include "groupmgr/state/kept_offline.h"
#include "groupmgr/state/next_stop.h"
#include "groupmgr/state/outcome_store.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/lock_list.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/session.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/settings/property.h"
#include "groupmgr/state/transition.h"

static uint32_t refuse_unsupported_level(const struct cluster *c, uint32_t level,
                                         struct reply *reply)
{
    char names[128] = "";
    size_t len = 0;

    for (unsigned i = 0; i < c->node_count; i++) {
        const struct node_record *n = c->nodes[i];

        if (node_level_max(n) >= level)
            continue;
        if (len + strlen(n->node.name) + 16 > sizeof names) {
            snprintf(names + len, sizeof names - len, " ...");
            break;
        }
        len += (size_t)snprintf(names + len, sizeof names - len, "%s%s (%u%s)", len > 0 ? ", " : "",
                                n->node.name, node_level_max(n), node_is_up(n) ? "" : ", down");
    }
    return refuse(reply, ERROR_CLUSTER_UPGRADE_INCOMPLETE,
                  "not all nodes know functional level %u: %s; upgrade and restart them, or evict "
                  "them",
                  level, names);
}

static void migrate_properties_of_sets(struct cluster *c)
{
    for (const struct group_record *set = c->sets; set != NULL; set = set->next) {
        for (unsigned i = 0; i < set->group.resource_count; i++) {
            struct resource_record *r = resource_record(set->group.resources[i]);

            resource_migrate_private_properties(r, c->level);
            digest_touch(c, &r->tracked);
        }
    }
}

/* Raise the functional level. The new level may introduce common properties that resources have so
 * far stored as private properties. Convert these properties: a snapshot with such private
 * properties would not be accepted. */
void enter_functional_level(struct cluster *c, uint32_t level)
{
    bool retries_change = c->level < EARLY_RETRY_LEVEL && level >= EARLY_RETRY_LEVEL;
    bool disks_change = c->level < DISK_FENCING_LEVEL && level >= DISK_FENCING_LEVEL;
    bool gains_suspension = c->level < SUSPENSION_LEVEL && level >= SUSPENSION_LEVEL;
    bool gains_locks = c->level < LOCKS_LEVEL && level >= LOCKS_LEVEL;
    bool locks_gain_purposes = c->level < LOCK_PURPOSE_LEVEL && level >= LOCK_PURPOSE_LEVEL;
    bool holds_bar_recovery = c->level < HELD_RECOVERY_LEVEL && level >= HELD_RECOVERY_LEVEL;
    bool gains_backoff = c->level < BACKOFF_LEVEL && level >= BACKOFF_LEVEL;
    bool brakes_soften = c->level < SOFT_BRAKES_LEVEL && level >= SOFT_BRAKES_LEVEL;
    struct group_record *g;

    INVARIANT(c->node_count == 0 || level <= highest_common_level(c));
    INVARIANT(level > c->level);
    if (c->level < CALL_UNTIL_LEVEL && level >= CALL_UNTIL_LEVEL)
        sessions_refresh(c);
    if (c->level < KEPT_OUTCOMES_LEVEL && level >= KEPT_OUTCOMES_LEVEL)
        outcomes_exclude_from_snapshots(c);
    if (c->level < KEPT_OFFLINE_LEVEL && level >= KEPT_OFFLINE_LEVEL)
        migrate_kept_offline_flags(c);
    c->level = level;
    if (level >= RULE_INPUTS_LEVEL) /* The level is an input of every rule, so they all run. */
        compat_wakes_forget(c);
    mark_all_settings_changed(c);
    DL_FOREACH(c->groups, g)
    {
        if (level >= HELD_MOVE_LEVEL && group_runs(g))
            group_release_hold(c, g);
        note_possible_manual_starts(c, g);
        if (holds_bar_recovery)
            upgrade_cold_start_hold(c, g);
        if (group_state_of(g) != g->group.state)
            group_touch(c, g, CAUSE_LEVEL_RAISED);
    }
    DL_FOREACH(c->groups, g)
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        resource_migrate_private_properties(r, level);
        if (gains_suspension)
            r->resource.lease_loss_action = LEASE_LOSS_STOP;
        if (disks_change)
            upgrade_disk_fencing_setting(c, r);
        if (gains_locks)
            upgrade_driver_lock(c, r);
        if (locks_gain_purposes)
            upgrade_lock_purposes(c, r);
        if (gains_locks && r->resource.state == RESOURCE_OFFLINE_PENDING)
            r->resource.stop_call = resource_stop_instructions(&r->resource).call;
        /* Record where `r` keeps saved state: a VM may have been saved before this upgrade. */
        if (r->resource.operation != 0)
            state_paths_add(c, r);
        if (level >= RETRY_FAILED_LEVEL && r->resource.state != RESOURCE_FAILED)
            timer_set(c, &r->retry, 0);
        digest_touch(c, &r->tracked); /* The digest format depends on the level. */
    }
    migrate_properties_of_sets(c);
    recheck_all_alternatives(c, CAUSE_LEVEL_RAISED);
    if (retries_change)
        upgrade_retry_state(c);
    if (gains_backoff)
        upgrade_default_retry_period(c);
    if (gains_locks) /* Locked groups can be preempted now. */
        compat_wake_placement(c);
    for (unsigned i = 0; brakes_soften && i < c->node_count; i++)
        if (node_is_quarantined(c->nodes[i]))
            node_on_able_to_host(c, c->nodes[i], CAUSE_LEVEL_RAISED);
}

/* Raise the functional level. `level` 0: the highest that all nodes know. */
uint32_t apply_cluster_level(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    uint32_t possible = highest_common_level(c);
    uint32_t level = cmd->cluster.level != 0 ? cmd->cluster.level : possible;
    char text[64];

    if (level < c->level)
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "the functional level is %u, and never goes down", c->level);
    if (level > possible && level != c->level)
        return refuse_unsupported_level(c, level, reply);
    if (level == c->level)
        return 0;
    snprintf(text, sizeof text, "functional level %u, was %u", level, c->level);
    enter_functional_level(c, level);
    cluster_note(c, CAUSE_LEVEL_RAISED, text);
    return 0;
}
