/* `cluster adopt` and `cluster release`, which take running services from another manager and give
 * them back: groupmgr/management.h. They are used like the routines of routines.h. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_HAND_OVER_H
#define HOLDFAST_CLIENTS_ROUTINES_HAND_OVER_H

#include "clients/routines/schedule.h"

/* The caller zeroes the struct, and sets up the schedule's routine. */
struct hand_over {
    struct schedule schedule;
    /* For an adoption: the `adoption` of clients/import/import.h; NULL: only the probes count. */
    const struct value *expected;
    bool is_dry; /* In a dry run Pacemaker may still run. */
    /* Private. */
    struct value probes; /* By resource and node. */
    struct value obstacles;
    struct value steps;  /* The adoption's steps, in the format of whatif.run. */
    struct value starts; /* The steps that start the services that do not run. */
    unsigned adopted;
};

bool cluster_release_plan(struct hand_over *h);
struct routine_result cluster_release_run(struct hand_over *h);

/* Planning is a dry run: it probes each service on each node, and simulates the steps. */
bool cluster_adopt_plan(struct hand_over *h);
struct routine_result cluster_adopt_run(struct hand_over *h);

/* ------------------------------------------------- shared by the two routines */

/* While planning: probe all nodes. A node without an answer is an obstacle, and so is a running
 * Pacemaker if `pacemaker_blocks`. */
bool hand_over_probe(struct hand_over *h, bool pacemaker_blocks);
/* Store the probes and obstacles of an answer to cluster.probe. */
void hand_over_store_probes(struct hand_over *h, const struct value *answer, bool pacemaker_blocks);
/* Get the Probe of a resource or original; nil if the node has none. */
struct value hand_over_find_probe(const struct hand_over *h, const char *resource,
                                  const char *node);
void hand_over_block(struct hand_over *h, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Get the obstacles as one text; NULL: there are none. */
const char *hand_over_obstacles(struct hand_over *h);
/* Refuse the plan if there are obstacles. `verb` is "adopted" or "released". */
bool hand_over_check_obstacles(struct hand_over *h, const char *verb, const char *advice);
/* Call cluster.management. A failure halts the routine. */
bool hand_over_set_mode(struct hand_over *h, const char *mode);
/* Return whether an item of attribute.list has the lifetime `forever` and is not Holdfast's. */
bool attribute_is_permanent(const struct value *attribute);

/* Print and return the crm_attribute commands for Pacemaker, after the last probe of a release. */
struct value pacemaker_commands_show(struct hand_over *h);

#endif
