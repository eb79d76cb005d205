/* Repeats those checks of a validation that concern the next failover, and gives their results to
 * the standby checks as this node's evidence (node/checks/evidence.h). They write nothing to the
 * disk, and ask fence devices only for their status.
 *
 * A fault counts only after the following checks have found it, too: a busy machine or a restarting
 * daemon must raise no warning. Its end counts at once. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_STANDING_H
#define HOLDFAST_NODE_CALLS_VALIDATE_STANDING_H

struct standing;
struct validator;

struct standing *standing_open(struct validator *v);
void standing_close(struct standing *s);
void standing_free(struct standing *s); /* Call after the event loop has exited. */

#endif
