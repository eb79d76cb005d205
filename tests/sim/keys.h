/* Securing a simulated cluster, changing keys, and the oracle for both. */
#ifndef HOLDFAST_SIM_KEYS_H
#define HOLDFAST_SIM_KEYS_H

#include "groupmgr/groupmgr.h"
#include "tests/sim/sim.h"

struct rpc_conn;

/* Values of profile.keyed. */
enum keyed { KEYED_NOT, KEYED_LATER, KEYED_FROM_BIRTH };

/* keys.c: `holdfast cluster secure [--off]` and `holdfast node rekey`, as root on `m`. Each is
 * tried once. */
void keys_secure(struct machine *m, bool on);
void keys_rekey(struct machine *m);
/* From now on an operator invites each machine that asks to join a secured cluster. */
void keys_watch_joiners(void);

/* oracle_keys.c */

/* The first node has applied a command. */
void oracle_note_keys(const struct cluster *c);
void oracle_forget_keys(void);
/* The running process handles a frame that came on `conn`; NULL: no longer. */
void oracle_on_frame(const struct rpc_conn *conn);
/* The running daemon takes a message of raft. */
void oracle_judge_raft(void);
/* Return why the keys are not at rest in the leader's state `c`, or NULL. */
const char *oracle_keys_unrest(const struct cluster *c);

#endif
