/* Extra checks of a failover drill: failures that a restart has hidden, fence devices that do not
 * answer, and downtimes. Texts are in the routine's arena. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_DRILL_CHECKS_H
#define HOLDFAST_CLIENTS_ROUTINES_DRILL_CHECKS_H

#include "clients/routines/routine.h"

struct first_failure {
    uint64_t number; /* The failure event's number; 0: no failure; UINT64_MAX: it has no event. */
    const char *resource, *node, *text;
};

/* The first failure of each watched group. A failure in a group set counts for all its members. */
struct failure_watch {
    const struct value *watched, *all; /* Arrays of groups. Borrowed. */
    struct first_failure *of;          /* One for each group in `watched`. */
    struct value requests;             /* The names of the groups that clients have acted on. */
    uint64_t index;                    /* The events up to this log index have been read. */
    bool expects_moves;                /* The drill itself requests moves. */
};

/* Start watching the groups `watched` for failure events, from command index `index` on. */
void failure_watch_init(struct failure_watch *w, struct arena *a, const struct value *watched,
                        const struct value *all, uint64_t index);
/* Read the new events, and record each watched group's first failure. */
void failure_watch_update(struct failure_watch *w, struct routine *r);
/* Return whether a client has stopped, moved, restarted or deleted `group` since the watch began,
 * or has done so to a resource of it, its set, or a group that it needs. */
bool failure_watch_saw_request(const struct failure_watch *w, const struct value *group);
/* Wait until the resources of the watched groups are usable or say why not (base/usability.h).
 * Record the latter as failures. */
void failure_watch_await_usable(struct failure_watch *w, struct routine *r);

/* Ask the fence devices of `node` for their status. Returns why no fencing level could fence the
 * node; NULL if a level could, or if that is not known. */
const char *drill_find_fencing_problem(struct routine *r, const char *node);

/* Read the changes of groups' states from command `index` on, as an array, newest first. Returns
 * nil if the node no longer has all of them, or does not answer. */
struct value downtime_read_events(struct routine *r, uint64_t index);
/* Get the downtime of group `id` in milliseconds: from the beginning of each stop until it ran
 * again. Only stops with a command index from `first` to before `end` count. Returns nil if
 * `events` is nil, or if the group does not run yet after such a stop. */
struct value sum_downtime(const struct value *events, uint64_t id, uint64_t first, uint64_t end);

#endif
