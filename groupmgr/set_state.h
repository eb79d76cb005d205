/* The state of a group set or an original, summed up from the members. */
#ifndef HOLDFAST_GROUPMGR_SET_STATE_H
#define HOLDFAST_GROUPMGR_SET_STATE_H

#include "groupmgr/sets.h"

struct set_state_summary {
    unsigned online;   /* Members that are Online. */
    unsigned expected; /* Members that should be. */
    /* Pending while any member is. Else Online if as many are Online as expected, and PartialOnline
     * if anything runs. Else Failed if a member is, or Offline. */
    enum group_state state;
};

struct set_state_summary set_state_summary(const struct group *set);
/* Return whether Copies=all expects this member to run. It does not expect a spare, or a member
 * that a condition or a missing provider keeps from its node. */
bool member_is_expected(const struct group *member);
/* Return whether `g` is a member that waits in the queue, but is not expected to run. */
bool member_waits_as_standby(const struct group *g);
/* Get the state of the copies: pending if any is, else Online, else Failed, else Offline. */
enum resource_state original_combined_state(const struct resource *original);

#endif
