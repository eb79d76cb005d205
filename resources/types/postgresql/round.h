/* One round of the driver's reconcile loop: read the cluster, take a step in the copy's role, check
 * the server's health, and publish report and score. Blocks for seconds at most. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ROUND_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ROUND_H

#include "resources/types/postgresql/instance.h"

/* Run one round with the view that was just read, which may be empty. `source` is as for
 * standby_reconcile(). Returns DRIVER_DONE, or how the copy has failed. */
enum driver_outcome round_reconcile(struct instance *in, const struct copy *source);
/* Put what `in->database` says into the report and the view. */
void round_update_report(struct instance *in);

#endif
