/* Predicts what the loss of a node does. `what-if`, the drill and the console use this through
 * whatif.run, and `watch` through cluster.risk.
 *
 * The prediction is a dry run (groupmgr/rehearse.h) that also uses what the state machine cannot
 * know: which starts would fail, and what fence devices would answer. Devices are assumed to work,
 * unless their last test, or the last fencing of their node, has failed. No operator acts. Pure;
 * any thread. */
#ifndef HOLDFAST_NODE_STATUS_FORECAST_PREDICTION_H
#define HOLDFAST_NODE_STATUS_FORECAST_PREDICTION_H

#include "base/value.h"
#include "groupmgr/rehearse.h"
#include "node/checks/evidence.h"

/* The fencing that a lost node needs before its groups fail over. */
enum fencing_step {
    FENCING_STEP_NONE,
    FENCING_STEP_DEVICE,  /* Fence devices power the node off. */
    FENCING_STEP_BY_HAND, /* An operator must confirm that the node is off. */
};
const char *fencing_step_name(enum fencing_step step); /* "by-hand"; NULL for none. */

struct node_loss {
    uint32_t node;
    enum fencing_step step;
    bool devices_fail;
    const char *device_fault; /* The fault that the last device test found, or NULL. */
    const char *cut_off;      /* Why the others may elect no leader, or NULL. */
};

/* The caller sets the first three members, and zeroes the rest. */
struct prediction {
    struct rehearsal how;       /* Dry run settings; `fault` and `lack` are ignored. */
    struct check_results lacks; /* Owned. The resources that would fail to start on each node. */
    bool has_no_quorum;         /* The simulated failures lose quorum, so nothing is fenced. */
    struct node_loss losses[NODES_MAX]; /* The nodes that the commands have taken down. */
    unsigned loss_count;
    struct arena fault_arena;
};

/* Get the command by which a leader would declare `n` down if `n` fell silent now. */
struct command make_simulated_node_down_command(const struct node *n);
/* Simulate `commands` on the cluster state `copy`, as rehearse() does. Nodes that they take down
 * are fenced before time passes. The applied commands are deducted from `how.commands_max`. */
struct rehearsal_result prediction_simulate(struct prediction *p, struct cluster *copy,
                                            const struct command *commands, unsigned count,
                                            struct reply *ret_replies);
/* Get the record of the simulated loss of node `id`; NULL: no command has taken it down. */
const struct node_loss *prediction_find_node_loss(const struct prediction *p, uint32_t id);
/* Describe how the lost node in `loss` would be fenced; NULL: it would not be. */
const char *prediction_fencing_text(const struct cluster *c, const struct node_loss *loss,
                                    struct arena *a);
void prediction_release(struct prediction *p);

#endif
