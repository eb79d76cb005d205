/* Lets the standbys depose a primary that they cannot reach, although they reach each other, or a
 * strict one that refuses them while its commits wait. The primary's node may be unable to report
 * that itself. Blocks for a fraction of a second. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_CUTOFF_H
#define HOLDFAST_RESOURCES_POSTGRESQL_CUTOFF_H

#include "resources/types/postgresql/instance.h"

/* Update `in->report.is_cut_off`, and delete the primary's score once no commit has been possible
 * for HangTimeout. Needs a loaded `in->view`. */
void cutoff_reconcile(struct instance *in);

#endif
