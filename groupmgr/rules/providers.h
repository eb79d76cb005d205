/* Questions about dependencies between groups; nothing here changes the state. dependents.h acts on
 * the answers.
 *
 * A provider *serves* from when all its resources are Online until one of them fails or is to stop.
 * So adding a resource to a provider disturbs no dependent. Two kinds of Offline resource do not
 * count: one that was added and never started, and one that a client has stopped beside a copy that
 * only promotions need. */
#ifndef HOLDFAST_GROUPMGR_RULES_PROVIDERS_H
#define HOLDFAST_GROUPMGR_RULES_PROVIDERS_H

#include "groupmgr/state/resources/group_graph.h"

/* Flags of struct announcement. */
enum {
    ANNOUNCED_SERVES = 0x1,
    ANNOUNCED_COMING = 0x2, /* The group is starting, or about to. */
    ANNOUNCED_RUNS = 0x4,
    ANNOUNCED_LOCKED = 0x8,
    ANNOUNCED_STOPS = 0x10, /* The group is to stop although nothing has failed. */
    /* The group has served, so its dependents need no resource that has never run. */
    ANNOUNCED_HAS_SERVED = 0x20,
};

/* Get the present state of `g`, as far as its providers and dependents depend on it. */
struct announcement group_announcement(const struct group_record *g);

/* ---------------------------------------------------------- of a dependent */

/* Return whether `d` allows the running group `g` to keep running. */
bool dependency_holds(const struct group_record *g, const struct group_dependency *d);
/* Get a dependency for which `g`, which runs, must stop; NULL: none. */
const struct group_dependency *group_broken_dependency(const struct group_record *g);
/* Get the cause of a stop for a broken dependency: CAUSE_PROVIDER_STOPS or CAUSE_PROVIDER_LOST. */
enum cause broken_dependency_cause(const struct group_record *g, const struct group_dependency *d);
/* Return whether the running operation of `g` is a stop for a broken dependency. */
bool group_stops_for_provider(const struct group_record *g);
/* Find `g`, and after it the providers that wait for its stop, directly or not. */
struct group_search search_stopping_providers(const struct group_record *g);
/* Get a provider that keeps `g`, which does not run, from starting on `n`; NULL: none. With
 * `ordered`, start-only dependencies count. */
const struct group *provider_missing_on(const struct group_record *g, const struct node_record *n,
                                        bool ordered);
/* Return whether `g` has a queued start that waits for a provider. */
bool group_is_queued_for_provider(const struct group_record *g);
/* Get the first same-node provider that excludes `n` from placement; NULL: none. A plain provider
 * allows the node that it is on or moves to, and a set the nodes on which it serves. */
const struct group *colocated_provider_not_on(const struct group_record *g,
                                              const struct node_record *n);
/* Get a plain same-node provider of `g`, which decides where `g` is; NULL: none. */
const struct group *group_same_node_provider(const struct group_record *g);

/* ----------------------------------------------------------- of a provider */

/* Return whether other groups let the planned start or stop of `r` happen now. */
bool dependencies_allow_start(const struct resource_record *r);
bool dependencies_allow_stop(const struct resource_record *r);
/* Return whether a dependent on the owner of `g` has lost `g` and has not stopped yet. */
bool group_awaits_local_dependent(const struct group_record *g);
/* Return whether a client's call for `g` has to wait for the stop of a dependent. That matters if
 * `g` has stopped first, as when its demote stops it: the call must still learn how that stop ends.
 */
bool call_awaits_dependent(const struct group_record *g);
/* Get a locked resource of the groups that a stop of `g` would stop; NULL: none. */
const struct resource *dependents_locked_resource(const struct group_record *g);
/* Find `g` or its members, and after them the dependents that no provider serves now,
 * directly or not. */
struct group_search search_unserved_dependents(const struct group_record *g);
/* Get a running group that a stop of `g` would stop; NULL: none. */
const struct group *group_running_dependent(const struct group_record *g);
/* Return whether a stop of `g` would stop a plain group on the same node. */
bool group_is_needed_here(const struct group_record *g);
/* Return whether a stop of `g` would stop a group on another node. */
bool group_is_needed_elsewhere(const struct group_record *g);
/* Return whether `victim` must not stop in favour of `g`: `g` needs it, or a running group does
 * that `g` could not preempt. */
bool group_is_protected_from(const struct group_record *victim, const struct group_record *g);
/* Count the obstacles that keep direct and indirect same-node dependents of `g` from `n`. */
unsigned dependents_obstacles_on(const struct group_record *g, const struct node_record *n);

/* ---------------------------------------------------------------- for calls
 * Each returns 0, or refuses. */

/* Check that `g` may get this dependency, or change one to this kind. */
uint32_t group_depend_check(const struct cluster *c, const struct group_record *g,
                            const struct group_record *provider, enum group_dependency_kind kind,
                            struct reply *reply);
/* Check that nothing depends on `g`, which is to be deleted. */
uint32_t group_no_dependents_check(const struct group_record *g, struct reply *reply);
/* Check that the same-node providers of `g` let a client send it to `n`; NULL: to any other node.
 */
uint32_t group_colocation_check(const struct group_record *g, const struct node_record *n,
                                struct reply *reply);
/* Check that a single resource of `g` can start on `n` now. */
uint32_t group_providers_online_check(const struct group_record *g, const struct node_record *n,
                                      struct reply *reply);

#endif
