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
#include "groupmgr/state/veto.h"

/* Flags of struct announcement: what a group's providers and dependents know of its state. */
enum {
    ANNOUNCED_SERVES = 0x1,
    ANNOUNCED_COMING = 0x2, /* The group is starting, or about to. */
    ANNOUNCED_RUNS = 0x4,
    ANNOUNCED_LOCKED = 0x8,
    ANNOUNCED_STOPS = 0x10, /* A planned stop that is not due to a failure. */
    /* The group has been usable before, so dependents do not need its never-started resources. */
    ANNOUNCED_HAS_SERVED = 0x20,
};

struct announcement summarize_group_for_dependents(const struct group_record *g);

/* ----------------------------------------- queries about a dependent group */

/* Return whether the dependency `d` allows the running group `g` to keep running. */
bool dependency_holds(const struct group_record *g, const struct group_dependency *d);
/* Get an unmet dependency that forces the running group `g` to stop; NULL: none. */
const struct group_dependency *group_broken_dependency(const struct group_record *g);
/* Get the cause of a stop for a broken dependency: CAUSE_PROVIDER_STOPS or CAUSE_PROVIDER_LOST. */
enum cause broken_dependency_cause(const struct group_record *g, const struct group_dependency *d);
/* Get the motive of a stop for a broken dependency: MOTIVE_PROVIDER_LOST or MOTIVE_FORCED. */
enum motive broken_dependency_motive(const struct group_record *g,
                                     const struct group_dependency *d);
bool group_stops_for_provider(const struct group_record *g);
/* Return whether the planned stop of `r` follows from a failure, and not from a request. */
bool stop_is_for_recovery(const struct resource_record *r);
/* Return whether `r` is to stop, or stops, before a provider group does. A stop that has begun
 * counts even if a cancel has replaced the plan. */
bool resource_stops_for_provider(const struct resource_record *r);
/* List `g`, and then the provider groups that wait, directly or not, for `g` to stop. */
struct group_search search_stopping_providers(const struct group_record *g);
/* Get a provider group that keeps the stopped group `g` from starting on node `n`; NULL: none. With
 * `ordered`, include dependencies that only order the starts. */
const struct group *provider_missing_on(const struct group_record *g, const struct node_record *n,
                                        bool ordered);
bool group_is_queued_for_provider(const struct group_record *g);
/* Get the first colocated provider that keeps `g` off node `n`; NULL: none. An ordinary group
 * allows the node that it is on or moves to; a group set allows the nodes with a usable member. */
const struct group *colocated_provider_not_on(const struct group_record *g,
                                              const struct node_record *n);
/* Get a same-node provider of `g` that is no set, and so decides the node of `g`; NULL: none. */
const struct group *group_same_node_provider(const struct group_record *g);

/* ------------------------------------------ queries about a provider group */

/* Return whether other groups let the planned start or stop of `r` happen now. */
bool dependencies_allow_start(const struct resource_record *r);
bool dependencies_allow_stop(const struct resource_record *r);
/* Return whether a dependent group on the owner of `g` still runs although `g` is unavailable. */
bool group_awaits_local_dependent(const struct group_record *g);
/* Return whether a client's API call for `g` must wait for a dependent group to stop. Even if `g`
 * has stopped first (a demote can stop it), the call's result depends on the dependent's stop. */
bool call_awaits_dependent(const struct group_record *g);
/* Get a locked resource of the groups that a stop of `g` would stop; NULL: none. */
const struct resource *locked_resource_of_dependents(const struct group_record *g);
/* Get what keeps `motive` from stopping the members of `set` on `nodes` (a mask of node_bit()), or
 * a group that would stop with them. A dependent that can do without each member may need one. */
struct veto members_stop_veto(const struct group *set, uint64_t nodes, enum motive motive);
/* List `g` or its members, then the direct and indirect dependents without a usable provider. */
struct group_search list_dependents_without_provider(const struct group_record *g);
const struct group *group_running_dependent(const struct group_record *g);
/* Return whether a stop of `g` would stop a plain group on the same node. */
bool group_has_local_dependent(const struct group_record *g);
bool group_has_remote_dependent(const struct group_record *g);
/* Return whether `g` must not preempt `victim`: `victim` is needed by `g`, or by a running group
 * that `g` could not preempt. */
bool dependency_forbids_preemption(const struct group_record *victim, const struct group_record *g);
/* Count the reasons why direct and indirect same-node dependents of `g` cannot run on node `n`. */
unsigned count_blocked_dependents(const struct group_record *g, const struct node_record *n);

/* ---------------------------------------------------------------- for calls
 * Each returns 0, or refuses. */

/* Check that `g` may depend on `provider` with this kind of dependency, new or changed. */
[[nodiscard]] uint32_t group_depend_check(const struct cluster *c, const struct group_record *g,
                                          const struct group_record *provider,
                                          enum group_dependency_kind kind, struct reply *reply);
[[nodiscard]] uint32_t group_no_dependents_check(const struct group_record *g, struct reply *reply);
/* Check that same-node dependencies let a client move `g` to `n` (NULL: to any other node). */
[[nodiscard]] uint32_t group_colocation_check(const struct group_record *g,
                                              const struct node_record *n, struct reply *reply);
/* Check that the provider groups of `g` let a single resource of `g` start on node `n` now. */
[[nodiscard]] uint32_t group_providers_online_check(const struct group_record *g,
                                                    const struct node_record *n,
                                                    struct reply *reply);

#endif
