/* What a drill finds out beyond the states of the groups: failures that a restart has hidden,
 * fence devices that do not answer, and downtimes. Texts are in the arena of `cli`. */
#ifndef HOLDFAST_CLIENTS_CLI_ROUTINES_DRILL_CHECKS_H
#define HOLDFAST_CLIENTS_CLI_ROUTINES_DRILL_CHECKS_H

#include "clients/cli/routines/routine.h"

struct first_failure {
    uint64_t number; /* Of its event; 0: the group has had no failure. */
    const char *resource, *node, *text;
};

/* The failures in some groups. A failure of any member of a set counts for each of its members. */
struct failure_watch {
    const struct value *watched, *all; /* Arrays of groups. Borrowed. */
    struct first_failure *of;          /* One for each of `watched`. */
    uint64_t index;                    /* The events up to this command have been read. */
};

/* Watch the events from command index `index` on. */
void failure_watch_init(struct failure_watch *w, struct arena *a, const struct value *watched,
                        const struct value *all, uint64_t index);
/* Read the events since the last call. */
void failure_watch_update(struct failure_watch *w, struct routine *r);

/* Ask the fence devices of `node` for their status. Returns why no level of them could fence it;
 * NULL if one could, or if that is not known. */
const char *drill_fence_fault(struct cli *cli, const char *node);

/* Read the changes of groups' states from command `index` on, as an array, newest first. Returns
 * nil if the node no longer has all of them, or does not answer. */
struct value downtime_read_events(struct routine *r, uint64_t index);
/* Get the downtime of group `id` in milliseconds: from the beginning of each stop until it ran
 * again. Only stops with a command index from `first` to before `end` count. Returns nil if
 * `events` is nil, or if the group does not run yet after such a stop. */
struct value downtime_of(const struct value *events, uint64_t id, uint64_t first, uint64_t end);

#endif
