/* The tracked check of a group: a check that runs on each possible owner, and chooses the node
 * (docs/reference/checks.md). Each node stores its result as an attribute of the lifetime `reboot`,
 * so the result goes when the node does. rules/placement/tracking.h acts on the results. */
#ifndef HOLDFAST_GROUPMGR_STATE_PLACEMENT_TRACKED_CHECK_H
#define HOLDFAST_GROUPMGR_STATE_PLACEMENT_TRACKED_CHECK_H

#include "base/format/track_values.h"
#include "groupmgr/state/placement/attributes.h"

/* An attribute's name is this prefix and the id of a group or set. */
#define TRACK_ATTRIBUTE_PREFIX "holdfast-track-"

/* From the best to the worst. */
enum track_result {
    TRACK_PASSES,
    TRACK_UNKNOWN, /* The check has not finished yet, or cannot run. */
    TRACK_FAILS,
};

struct track_attribute_name {
    char text[sizeof TRACK_ATTRIBUTE_PREFIX + 20];
};

static inline bool group_has_tracked_check(const struct group *g)
{
    return g->track.tcp[0] != '\0' || g->track.http[0] != '\0' || g->track.command[0] != '\0';
}

/* Return whether `g` may run only where its tracked check passes. */
static inline bool group_requires_tracked_check(const struct group *g)
{
    return g->track.is_required != 0 && group_has_tracked_check(g);
}

/* Get number `at` of the groups and members with Requires or a tracked check; NULL after the last.
 */
const struct group *cluster_group_with_conditions_at(const struct cluster *c, unsigned at);
/* Return whether `g` has a tracked check, and `n` is a live possible owner, which runs it. */
bool tracked_check_runs_on(const struct group *g, const struct node *n);

struct track_attribute_name track_attribute_name(uint64_t group);
/* Get the id of the group whose result the attribute `name` is; 0 if it is no such result. */
uint64_t track_attribute_group(const char *name);
enum track_result track_result_of_value(const char *value);

/* Get the attribute with the result of the tracked check of `g` on `n`; NULL: there is none. */
const struct attribute *group_track_attribute(const struct group *g, const struct node *n);
/* Get the result of the tracked check of `g` on `n`. A group without such a check passes. */
enum track_result group_track_result(const struct group *g, const struct node *n);
/* Return whether TrackRequired keeps `g` from running on `n`. Without a result, a group does not
 * start, but goes on running: a new or mistyped check must not stop it. */
bool tracked_check_bars_node(const struct group *g, const struct node *n);

#endif
