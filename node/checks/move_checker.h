/* Answers the checks that the planned moves of this node's groups wait for
 * (groupmgr/state/placement/move_check.h).
 *
 * The target is asked about each guest that moves, with peer.move_check (node/checks/standby.h).
 * It is also asked again about each other resource that it is known to lack something for.
 *
 * Invariant: while this daemon runs, each awaited check is reported within MOVE_CHECK_MS_MAX, and
 * again if the report fails. Where the target gives no answer, its last periodic result counts. If
 * that has found nothing, the move goes ahead, and can still return. Nothing is kept that a
 * restarted daemon would need. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_MOVE_CHECKER_H
#define HOLDFAST_NODE_CHECKS_MOVE_CHECKER_H

#include "node/checks/standby.h"

enum { MOVE_CHECK_MS_MAX = 30000 };

struct move_checker;

struct move_checker *move_checker_open(const struct standby_config *config);
void move_checker_on_state_change(struct move_checker *m);
void move_checker_close(struct move_checker *m);
void move_checker_free(struct move_checker *m); /* Call after the event loop has exited. */

#endif
