/* The results of a tracked check (groupmgr/state/placement/tracked_check.h), as the check prints
 * them and as the cluster stores them: the first of these texts, or one of the others followed by
 * the reason. */
#ifndef HOLDFAST_BASE_FORMAT_TRACK_VALUES_H
#define HOLDFAST_BASE_FORMAT_TRACK_VALUES_H

#define TRACK_VALUE_PASSES "passes"
#define TRACK_VALUE_FAILS "fails: "
#define TRACK_VALUE_CANNOT_RUN "cannot run: "

#endif
