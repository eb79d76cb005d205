/* The combined state of a group set or of one of its resources, computed from the members. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_SET_STATE_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_SET_STATE_H

#include "groupmgr/state/resources/sets.h"

struct set_state_summary {
    unsigned online;   /* Members that are Online. */
    unsigned expected; /* Members that should be Online. */
    /* The set is Pending while any member is. Else Online if all expected members are Online, and
     * PartialOnline if anything runs. Else Failed if a member is Failed, or Offline. */
    enum group_state state;
};

struct set_state_summary set_state_summary(const struct group *set);
/* Return whether a set with Copies=all expects this member to run. False for a spare member, and
 * for a member that a Requires condition or a missing provider keeps from starting. */
bool member_is_expected_to_run(const struct group *member);
/* Return whether `g` is a set member whose start is queued, but that is not expected to run. */
bool member_is_queued_but_not_expected(const struct group *g);

#endif
