/* `cluster adopt` and `cluster release`, which take running services from another manager and give
 * them back: groupmgr/state/management.h. They are used like the routines of routines.h. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_HAND_OVER_H
#define HOLDFAST_CLIENTS_ROUTINES_HAND_OVER_H

#include "clients/routines/schedule.h"

/* The caller zeroes the struct, and sets up the schedule's routine. */
struct hand_over {
    struct schedule schedule;
    /* The expected services (`adoption` in clients/definition/import/import.h); NULL: rely on the
     * probes. */
    const struct value *expected;
    bool is_dry; /* This is a dry run, so a running Pacemaker is no obstacle. */
    /* The caller of this dry run may not probe: a probe runs agents as root, and needs full access.
     * The plan then has only what the cluster's state tells. */
    bool skips_probes;
    /* The members below are internal to adoption and release. */
    struct value probes; /* The probe results, keyed by resource and node. */
    struct value obstacles;
    struct value steps;  /* The adoption's steps, in the format of whatif.run. */
    struct value starts; /* The steps that start the services that do not run. */
    unsigned adopted;
};

bool cluster_release_plan(struct hand_over *h);
struct routine_result cluster_release_run(struct hand_over *h);

/* Plan the adoption without changes: probe each service on each node, and simulate the steps. */
bool cluster_adopt_plan(struct hand_over *h);
struct routine_result cluster_adopt_run(struct hand_over *h);

/* ------------------------------------------------- shared by the two routines */

/* Probe all nodes, during planning. A node that does not answer blocks the adoption or release, and
 * so does a running Pacemaker if `pacemaker_blocks`. */
bool hand_over_probe_all_nodes(struct hand_over *h, bool pacemaker_blocks);
/* Store the probe results and the blocking problems from an answer to cluster.probe. */
void hand_over_store_probes(struct hand_over *h, const struct value *answer, bool pacemaker_blocks);
/* Get the probe result of a resource on a node; nil if there is none. */
struct value hand_over_find_probe(const struct hand_over *h, const char *resource,
                                  const char *node);
void hand_over_add_blocker(struct hand_over *h, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Join the problems that block the adoption or release into one text; NULL if there are none. */
const char *hand_over_join_blockers(struct hand_over *h);
/* Report an error if any problem blocks the plan. `verb` is "adopted" or "released". */
bool hand_over_check_no_blockers(struct hand_over *h, const char *verb, const char *advice);
/* Set the cluster's management mode (cluster.management). A failure halts the routine. */
bool hand_over_set_management_mode(struct hand_over *h, const char *mode);
/* Return whether an item of attribute.list has the lifetime `forever` and is not Holdfast's. */
bool attribute_is_permanent(const struct value *attribute);

/* Print and return the crm_attribute commands for Pacemaker, after the last probe of a release. */
struct value pacemaker_commands_show(struct hand_over *h);

#endif
