/* Gets the definition of a held guest for its start, with all edits that its former owner has seen.
 * Main thread only. */
#ifndef HOLDFAST_RESOURCES_VM_HELD_HANDOVER_H
#define HOLDFAST_RESOURCES_VM_HELD_HANDOVER_H

#include "resources/types/vm/guest.h"

/* Set `held_version` and `held_xml` of the guest, which is off, after guest_look_up(). A held guest
 * is then defined on this node. Fails if neither the cluster nor libvirt has a definition. */
enum driver_outcome handover_fetch_definition(struct guest *g);
/* Define a held guest that has arrived by live migration, and runs. Until then, an edit in libvirt
 * would be of no version, and be overwritten. After a failure, the recorder goes on trying. */
void handover_define_migrated_guest(struct guest *g);

#endif
