/* A plan while it is made. Private to steps.c and its helpers. In all of them `want` is an entry of
 * the tree, and `have` is the cluster's entry for it. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_PLANNER_H
#define HOLDFAST_CLIENTS_DEFINITION_PLANNER_H

#include "clients/definition/entry.h"

/* The order of steps, over all groups: what is stopped or deleted frees addresses, ports and
 * capacity for what is started. A resource that runs may only be made to need what runs already. So
 * such a dependency comes late, and so do the stops and deletions in its group: the resource may
 * still need what they remove. If it is itself stopped, its dependency comes after that. */
enum phase {
    PHASE_SETTINGS,
    PHASE_STOP,
    PHASE_DELETE,
    PHASE_START,
    PHASE_LATE_NEEDS,
    PHASE_LATE_STOP,
    PHASE_LATE_DELETE,
    PHASE_COUNT,
};

enum { GROUP_DEPTH_MAX = 1000 };

struct planner {
    struct arena *arena;
    bool deletes;
    struct definition_fault *fault;
    struct definition present;
    const struct entries *networks;   /* The networks that the file defines. */
    const struct entries *groups;     /* The groups that the file names. */
    struct value groups_of_resources; /* A sorted map, for the whole cluster. */
    struct plan plan;
    const char *group;           /* The group whose steps are being made, or NULL. */
    const char *family;          /* As in struct step. */
    unsigned depth;              /* Of that group. */
    bool start_can_wait;         /* The cluster queues its start until its providers are Online. */
    unsigned batches[PHASE_COUNT]; /* Operations that its steps begin in each phase. */
};

/* Add a step about `e` with the parameter `name`, and return its parameters. They are valid until
 * the next step is added. */
struct value *planner_add_step(struct planner *p, enum phase phase, const char *method,
                               const struct entry *e);
/* Add a step that begins an operation of the group, as planner_add_step() does. */
struct value *planner_add_operation(struct planner *p, enum phase phase, const char *method,
                                    const struct entry *e);
/* Sort the steps, and number their batches. */
void planner_finish(struct planner *p);

/* Add {name, from, to} to the array `settings`. */
void planner_add_change(struct planner *p, struct value *settings, const char *name,
                        struct value from, struct value to);
/* Call planner_add_change() if the values differ, and return whether they do. */
bool planner_compare(struct planner *p, struct value *settings, const char *name, struct value from,
                     struct value to);
/* Add the object's difference to the plan, unless nothing is changed. */
void planner_add_difference(struct planner *p, enum difference_kind kind, const struct entry *e,
                            struct value settings, bool runs);

/* Get the `properties` that make `have` like `want`, and add their differences to `settings`.
 * `have` NULL: the object is new. (steps_properties.c) */
bool planner_properties(struct planner *p, const struct entry *want, const struct entry *have,
                        struct value *settings, struct value *ret);

/* Defer the starts of the group `want`, because the cluster is stopped. (stopped_cluster.c) */
void planner_defer_starts(struct planner *p, struct entry *want);
/* Plan a group and its resources. (steps_group.c) */
bool planner_group(struct planner *p, const struct entry *want);

/* Get the groups of the tree, each after its providers, and fill in their `depth` and `relative`.
 * NULL: the tree is invalid. (group_needs.c) */
struct entry **planner_order_groups(struct planner *p);
/* Note and plan the changes of a group's dependencies on others. (group_needs.c) */
void planner_compare_links(struct planner *p, const struct entry *want, const struct entry *have,
                           struct value *settings);
void plan_group_dependencies(struct planner *p, const struct entry *want, const struct entry *have);

/* Warn of each new resource of a group that resembles one which the definition drops.
 * (renames.c) */
void renames_warn(struct planner *p, const struct entry *want, const struct entry *have);
/* Get the remedy if the group `want` has `resource`, which is in `group` now. (renames.c) */
const char *renames_remedy(const struct planner *p, const struct entry *want, const char *resource,
                           const char *group);

#endif
