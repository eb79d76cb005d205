/* The functional level: what all members understand. An operator raises it when a rolling
 * upgrade is over (the ClusterFunctionalLevel of Windows).
 *
 * Each build knows a range of levels. The state has one level. At that level, every build applies
 * each command exactly like the oldest build that knows the level. So even a new build treats a
 * property of a later level as unknown. For a resource, it is taken as a private property of the
 * resource's type. For other objects, it is refused as a wrong name, with the code that wrong names
 * always had. (Another code would make the replicas differ, since answers are part of the state.)
 * Usually such a command never reaches the log: the node that the client calls refuses it in
 * cluster_level_check(). An older node does not know the property and proposes the command, which
 * does no harm.
 *
 * An older build could not even read a command of a later kind. A node proposes such a command only
 * if its own copy of the state shows that the level is in force. So the entry that raised the level
 * comes before the command in the log, however old that copy is. The same goes for fields of a
 * later level, such as the author of a command.
 *
 * Invariant: every member knows the level, always:
 * - the level is raised only if each member knows the new one, as it said when it last came up;
 * - a node whose build does not know the level can neither join nor come up.
 * Joining, coming up and raising the level are all commands, so the log orders them: if such a node
 * came first, the level is not raised; if the level was raised first, the node is refused.
 * The level never goes down: the state may already hold what only this level allows.
 *
 * A recovery (recover.c) is allowed at every level, since raising the level would need the majority
 * that was lost. Every build that knows levels can read the recovery command. A build from before
 * levels cannot read it, but such a build is refused: it reports no epoch, so it counts as
 * belonging to the first epoch. */
#ifndef HOLDFAST_GROUPMGR_STATE_LEVEL_H
#define HOLDFAST_GROUPMGR_STATE_LEVEL_H

#include "groupmgr/state/record.h"

/* Below this level, a running resource can move into a group that a cold start holds back. */
enum { HELD_MOVE_LEVEL = 3 };
/* Below this level, a resource that moves into another group may get a lower fencing token. */
enum { MOVED_TOKEN_LEVEL = 3 };
/* At this level or higher, an Offline resource has no retry or restart planned. At lower levels, a
 * resource may keep such a timer after its group got another owner. This build ignores the timer
 * when it fires, but builds that do not know this level abort. */
enum { RETRY_FAILED_LEVEL = 3 };
/* At this level or higher, the state says which node the cause of a change refers to. */
enum { CAUSE_NODE_LEVEL = 3 };
/* Events of resources name the running operation of their group. */
enum { RESOURCE_EVENT_OPERATION_LEVEL = 3 };
/* At this level or higher, a refusal says that the node is a witness. The new text needs a level,
 * since replies are part of the state. */
enum { WITNESS_TOLD_LEVEL = 3 };
/* At this level or higher, a refusal says "1 group", not "1 groups". */
enum { SINGULAR_LEVEL = 3 };
/* At this level or higher, thousands of groups are placed or started a few at a time: rescue.c. */
enum { TURNS_LEVEL = 3 };
/* At this level or higher, a node may give CAUSE_LAPSE_MONITOR_KILLED as a reason. */
enum { MONITOR_KILLED_LEVEL = 3 };
/* At this level or higher, the state says when a node's lease ran out. */
enum { LAPSE_TIME_LEVEL = 3 };
/* At this level or higher, a group shows as Pending while its node is down and may still be ending
 * one of its resources. At lower levels, such a group shows as Offline. */
enum { ENDING_SHOWN_LEVEL = 3 };
/* At this level or higher, nothing begins on a node that cannot take it. A resource that has waited
 * for a provider does not start while its node is down. A group does not return to a node that has
 * become a witness. The cluster does not start a resource on a node that is no longer one of its
 * possible owners. */
enum { ABLE_NODES_LEVEL = 3 };
/* At this level or higher, a node stays a possible owner of a resource whose start there is
 * planned. If the node loses the resource's type meanwhile, the resource fails instead of starting.
 */
enum { PLANNED_START_LEVEL = 4 };
/* At this level or higher, a cold start begins even if the hosts were never declared down. */
enum { POWER_CUT_LEVEL = 3 };
/* At this level or higher, a Failed group that found no other node looks again whenever a node may
 * have become able to take it. At lower levels, the group waits for its retry. */
enum { LOOK_AGAIN_LEVEL = 3 };
/* At this level or higher, a preempted group leaves the queue even if it has nothing to start. */
enum { PREEMPTED_ONCE_LEVEL = 3 };
/* At this level or higher, cancelling a queued online drops the starts that only it wanted. */
enum { UNWANTED_START_LEVEL = 3 };
/* At this level or higher, clients may set values above common.former_max. At lower levels, only
 * the rules can store such values. Snapshots may contain them at every level. */
enum { LATER_MAX_LEVEL = 3 };
/* At this level or higher, the state has the settings that a resource runs with: in_force.h. */
enum { IN_FORCE_LEVEL = 3, IN_FORCE_MAX = 2 * PROPERTIES_PER_RESOURCE_MAX + 64 };
/* At this level or higher, groups that lack room at the same time each get their own victims. At
 * lower levels, all count on the room of the first victim. */
enum { OWN_VICTIMS_LEVEL = 4 };
/* At this level or higher, the event of a cut (effort.h) has a cause of its own. */
enum { CUT_OFF_CAUSE_LEVEL = 4 };
/* At this level or higher, the state has the outcomes of calls (outcome_store.h), and a resource
 * keeps the code of a start or stop that did not go as it was told. */
enum { KEPT_OUTCOMES_LEVEL = 4 };
/* At this level or higher, offline groups count as load only in a tie. */
enum { ACTIVE_LOAD_LEVEL = 4 };

/* For NODE_UP and NODE_JOIN: level_check_node() checks that the node `name` knows the cluster's
 * level. level_note() stores the levels that the node knows. */
uint32_t level_check_node(const struct cluster *c, const char *name,
                          const struct level_range *known, struct reply *reply);
void level_note(struct node_record *n, const struct level_range *known);
/* Get the highest level that the node knows. If the node last came up with a build from before
 * functional levels existed, the result is 1. */
uint32_t node_level_max(const struct node_record *n);

#endif
