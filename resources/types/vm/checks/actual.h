/* The XML of a guest that has memory to keep, because it runs or is saved. Unlike its definition,
 * that has the CPU, the machine type and the devices that a node must provide to continue it.
 * Trees are in the driver's arena for the call. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_ACTUAL_H
#define HOLDFAST_RESOURCES_VM_CHECKS_ACTUAL_H

#include "base/format/xml.h"
#include "resources/types/vm/guest.h"

/* Get the XML of the guest after its lookup, without secrets; NULL if it does not run here. */
struct xml *actual_read_running(const struct guest *g);
/* Get the XML of the saved state that a start would resume; NULL if there is none. */
struct xml *actual_read_saved(struct guest *g);
/* Get the features that the CPU of `domain` has or requires, and that it would lack on this node,
 * separated by spaces; "" if there are none, or if that is unknown. `command` is from dry_run.h. */
const char *actual_find_missing_cpu_features(const struct guest *g, const struct xml *domain,
                                             const char *command);

#endif
