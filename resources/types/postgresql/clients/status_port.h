/* Answers the HTTP checks of load balancers at the property StatusAddress (status_answers.h).
 *
 * A child of the driver serves the port, because the driver may block, and can become root. The
 * child has given up root, and reads the copy's status from shared memory.
 *
 * Invariant: a node without a lease does not answer as the primary. The child dies with the driver,
 * which the guardian kills or stops at lease expiry. And it reads the guardian's note of that
 * expiry before each answer, for a driver that is given time to stop. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_STATUS_PORT_H
#define HOLDFAST_RESOURCES_POSTGRESQL_STATUS_PORT_H

#include "resources/types/postgresql/clients/status_answers.h"
#include "resources/types/postgresql/instance.h"

/* Open or close the port as the property says, and answer with `status` from now on. */
void status_port_update(struct instance *in, struct served_status status);
/* Fail all checks from now on, whatever the updates say, and end that. */
void status_port_withdraw(void);
void status_port_resume(void);
void status_port_close(void);

#endif
