/* Rehearses the first start of this node's copy for a plan, while another manager may still run the
 * database. It answers the two tasks of resources/driver/standby_question.h on standard output.
 *
 * Invariant: nothing changes outside a temporary directory, which is removed again. The driver's
 * own code writes only to `in->work` and `in->trial_data`, and both point there. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_REHEARSAL_H
#define HOLDFAST_RESOURCES_POSTGRESQL_REHEARSAL_H

#include "resources/types/postgresql/instance.h"

/* `fault` is why the driver refuses its user or its paths; NULL: it accepts them. */
void rehearsal_run(struct instance *in, const char *fault);

#endif
