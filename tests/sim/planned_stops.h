/* Says for which call each planned stop is, also across dependencies between groups. The oracles of
 * locks and outcomes use it. It takes the plans from the state, but the flags from the commands,
 * and finds the way from a dependent to its provider's call on its own. */
#ifndef HOLDFAST_SIM_PLANNED_STOPS_H
#define HOLDFAST_SIM_PLANNED_STOPS_H

#include "groupmgr/groupmgr.h"

struct planned_stop {
    uint64_t resource;
    uint64_t planned; /* Index of the command that has planned it; 0: not known. */
    /* The group whose operation asks for the stop, and that operation. 0: none does any more, or
     * several do. */
    uint64_t origin, operation;
    bool is_requested; /* A call has begun that operation. One of the cluster may have its id. */
    bool heeds_locks;  /* A lock forbids that operation. */
    /* The resource whose lock should have prevented the stop, as oracle_lock.c finds; 0: none. */
    uint64_t locked_resource;
    struct planned_stop *next;
};

/* The first node is about to apply a command; it has. A stop that ends with a command is still
 * listed until the next one. */
void planned_stops_prepare(const struct cluster *c);
void planned_stops_follow(const struct cluster *c, const struct command *cmd, bool is_accepted);
void planned_stops_forget(void);

struct planned_stop *planned_stops_first(void);
struct planned_stop *planned_stop_of(uint64_t resource); /* NULL: none. */
/* Return whether `g` stops with the group or set `provider`, directly or not. */
bool group_stops_with(const struct group *g, const struct group *provider);
/* Return whether the last drain of `n` was asked to wait for locks. */
bool drain_was_told_to_wait(const struct node *n);

#endif
