/* sim-state: the histories of the simulation on one replica, without Raft, disks or a network.
 *
 * The program has all objects of the simulation, and so its steps, clients, handlers and oracles.
 * The files of this directory come first on the linker's command line, and a function that they
 * define again replaces the one of the simulation or the product. They replace the daemon, except
 * for its executor and its reports of types and interfaces. The monitor is the product's. */
#ifndef HOLDFAST_SIM_STATE_STATE_H
#define HOLDFAST_SIM_STATE_STATE_H

#include "node/daemon.h"
#include "tests/sim/sim.h"

/* ------------------------------------------------------------------- log.c */

/* Get the only replica. */
struct cluster *log_state(void);
/* Apply a command now, and let all daemons that reach the log act on it. Call this outside of any
 * process. `by` is the machine whose clock stamps the command. */
struct reply log_apply(struct machine *by, const struct command *cmd);
/* Get the stamp that a command of `by` would have now. */
uint64_t log_stamp_ms(const struct machine *by);
/* Return whether the daemon of `m` runs, and is linked to a majority of the machines. Their power
 * does not matter, so a history goes on with a single node. */
bool log_is_reached_by(const struct machine *m);
/* Get the machine that leads; NULL: no daemon reaches the log. */
struct machine *log_leader(void);

/* ------------------------------------------------------------------ twin.c */

/* Check now and then that a snapshot of `c` can be read, and behaves as `c` does. `c` has just
 * applied `cmd`. */
void twin_follow(struct cluster *c, uint64_t stamp_ms, const struct command *cmd,
                 const struct reply *reply);

/* ---------------------------------------------------------------- leader.c */

/* Ask for the lease of a node that has joined. Returns whether it is granted. */
bool leader_renews(const struct machine *m, const struct node *n);

/* --------------------------------------------------------------- fencing.c */

/* Take the next step in the fencing of `n`, which has been silent for `silent_ms`. */
void fencing_advance(struct machine *leader, const struct node *n, uint64_t silent_ms);

/* ------------------------------------------------------------------ node.c */

/* Let the daemon of `m` act on the command that was just applied, if it can hear of it. */
void node_on_command(struct machine *m);

/* ---------------------------------------------------------------- futile.c */

/* Return whether a client's call is plainly going to be refused, or to change nothing. */
bool call_is_futile(const struct cluster *c, const struct command *cmd);

#endif
