/* Runs those rows of the table of checks that are parts of a validation
 * (node/checks/node_checks.h). They write nothing to the disk, and ask fence devices only for their
 * status. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_STANDING_H
#define HOLDFAST_NODE_CALLS_VALIDATE_STANDING_H

struct standing;
struct validator;

struct standing *standing_open(struct validator *v);
void standing_free(struct standing *s); /* Call after the event loop has exited. */

#endif
