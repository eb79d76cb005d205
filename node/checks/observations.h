/* Compares the observations of two nodes (resources/driver/standby_service.h). The texts may be
 * malformed. Pure. */
#ifndef HOLDFAST_NODE_CHECKS_OBSERVATIONS_H
#define HOLDFAST_NODE_CHECKS_OBSERVATIONS_H

#include "base/value.h"

bool observations_suggest_fault(const char *seen);
/* Get the value of the observation of `subject`; 0 if there is none. */
uint64_t observations_find_value(const char *seen, const char *subject);
/* Get the text of the first possible fault in `own` for whose subject `owners` has another value,
 * in the arena; NULL if there is none. */
const char *observations_find_fault(const char *own, const char *owners, struct arena *a);

#endif
