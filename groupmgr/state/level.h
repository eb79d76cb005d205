/* The functional level: what all members understand. An operator raises it when a rolling
 * upgrade is over (the ClusterFunctionalLevel of Windows).
 *
 * Each build knows a range of levels. The state has one level, and at that level each build,
 * however new, applies every command exactly as the oldest build does that knows the level. So a
 * property of a later level is unknown here: for a resource it is taken as a private property of
 * the resource's type; for other objects it is a wrong name, refused with the code that wrong names
 * always had. (Another code would make the replicas differ, since answers are part of the state.)
 * Mostly it does not get that far: the node that the client calls refuses the command by
 * cluster_level_check(). An older node does not know the property and proposes the command, which
 * does no harm.
 *
 * An older build could not even read a command of a later kind. Such a command is proposed only
 * by a node that knows from its own copy that the level is in force: however old that copy is,
 * the level stands in the log before the command.
 *
 * Invariant: every member knows the level, always:
 * - the level is raised only if each member knows the new one, as it said when it last came up;
 * - a node whose build does not know the level can neither join nor come up.
 * Joining, coming up and raising the level are all commands, so the log orders them: if such a node
 * came first, the level is not raised; if the level was raised first, the node is refused.
 * The level never goes down: the state may already hold what only this level allows.
 *
 * A recovery (recover.c) is allowed at every level, since raising one takes the majority that is
 * lost. Every build that knows levels can read its command. A build from before levels cannot, but
 * is refused: it tells no epoch, so it counts as one of the first epoch. */
#ifndef HOLDFAST_GROUPMGR_STATE_LEVEL_H
#define HOLDFAST_GROUPMGR_STATE_LEVEL_H

#include "groupmgr/state/record.h"

/* Below this level, a running resource can move into a group that a cold start holds back. */
enum { HELD_MOVE_LEVEL = 3 };
/* From this level on, an Offline resource has no retry or restart planned. Below it, a resource
 * whose group got another owner may keep one: this build ignores it when it falls due, but builds
 * that do not know this level abort. */
enum { RETRY_FAILED_LEVEL = 3 };
/* From this level on, the state says which node the cause of a change speaks of. */
enum { CAUSE_NODE_LEVEL = 3 };
/* From this level on, a refusal says that the node is a witness. Needs a level, since replies are
 * part of the state. */
enum { WITNESS_TOLD_LEVEL = 3 };
/* From this level on, a refusal says "1 group", not "1 groups". */
enum { SINGULAR_LEVEL = 3 };
/* From this level on, thousands of groups are placed or started a few at a time: rescue.c. */
enum { TURNS_LEVEL = 3 };
/* From this level on, a node may give CAUSE_LAPSE_MONITOR_KILLED as a reason. */
enum { MONITOR_KILLED_LEVEL = 3 };
/* From this level on, the state says when a node's lease ran out. */
enum { LAPSE_TIME_LEVEL = 3 };
/* From this level on, a group reads Pending while its node is down and may still be ending a
 * resource of it. Below it, such a group reads Offline. */
enum { ENDING_SHOWN_LEVEL = 3 };
/* From this level on, nothing is begun on a node that cannot take it: no resource that has waited
 * for a provider starts while its node is down, no group returns to a node that has become a
 * witness, and the cluster starts nothing on a node that is no possible owner of it any more. */
enum { ABLE_NODES_LEVEL = 3 };
/* From this level on, a cold start begins also if the hosts were never declared down. */
enum { POWER_CUT_LEVEL = 3 };
/* From this level on, a Failed group that found no other node looks again whenever one may have
 * become able to take it. Before, it waits for its retry. */
enum { LOOK_AGAIN_LEVEL = 3 };
/* From this level on, clients may set values that only the rules could store before
 * (common.former_max). Snapshots have them at every level. */
enum { LATER_MAX_LEVEL = 3 };
/* From this level on, the state has the settings that a resource runs with: in_force.h. */
enum { IN_FORCE_LEVEL = 3, IN_FORCE_MAX = 2 * PROPERTIES_PER_RESOURCE_MAX + 64 };

/* For NODE_UP and NODE_JOIN: check that the node `name` knows the cluster's level; note the
 * levels that it knows. */
uint32_t level_check_node(const struct cluster *c, const char *name,
                          const struct level_range *known, struct reply *reply);
void level_note(struct node_record *n, const struct level_range *known);
/* Get the highest level that the node knows. That is level 1 if the build with which it last came
 * up is older than levels. */
uint32_t node_level_max(const struct node_record *n);

#endif
