/* Decides, on the owner, what a standby must have in order to start a service. Blocks. */
#ifndef HOLDFAST_RESOURCES_INSPECT_SPECIFICATION_H
#define HOLDFAST_RESOURCES_INSPECT_SPECIFICATION_H

#include "resources/inspect/service_view.h"

/* `previous` is the last specification that this node had, from any owner, or is empty. The result
 * lives in the inspector's arena. It is the same as long as the record, and the facts that are
 * compared, stay the same. */
struct description specification_build(const struct service_view *v,
                                       const struct description *previous);

#endif
