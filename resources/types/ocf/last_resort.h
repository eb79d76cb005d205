/* Ends what a well-known agent has made without that agent: the QEMU of VirtualDomain, and the
 * address of IPaddr2. These get the holds that the native types have (resources/run/holds.h).
 *
 * A guardian ends all holds after any failure. So these holds are taken only once the lease has
 * ended: until then the group waits on the node, and the agent may go on trying to stop in order.
 * Nothing here asks a daemon. */
#ifndef HOLDFAST_RESOURCES_OCF_LAST_RESORT_H
#define HOLDFAST_RESOURCES_OCF_LAST_RESORT_H

#include "resources/types/ocf/actions.h"

/* Note in `undo`, the HOLD_UNDO that is about to be taken, what cannot be found out later: the end
 * of the lease may unmount the file that has the guest's name. */
void last_resort_prepare(const struct instance *in, struct hold *undo);
/* Hold what the agent has in the machine now, so that the guardian ends it. Does nothing unless the
 * lease has ended and a HOLD_UNDO stands. */
void last_resort_hold(const struct instance *in);
/* Like last_resort_hold(), and end it at once. */
void last_resort_end(const struct instance *in);
/* Return whether the guest's QEMU runs and is not being ended. VirtualDomain calls a guest stopped
 * whose `config` it cannot read. */
bool last_resort_sees_guest(const struct instance *in);

#endif
