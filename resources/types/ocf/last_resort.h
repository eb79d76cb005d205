/* Cleans up after a well-known agent without its help: the QEMU of VirtualDomain, the
 * address of IPaddr2, and the mount of Filesystem. These get the holds that the native types have
 * (resources/holds/holds.h).
 *
 * A guardian releases all holds after any failure. So these holds are taken only once the lease has
 * expired: until then the group waits on the node, and the agent may go on trying to stop
 * gracefully. Nothing here asks a daemon. */
#ifndef HOLDFAST_RESOURCES_OCF_LAST_RESORT_H
#define HOLDFAST_RESOURCES_OCF_LAST_RESORT_H

#include "resources/types/ocf/actions.h"

/* Return whether the release takes time, as that of a mount does: its users have to die, and the
 * kernel has to let go. The agent then gets only holds_stop_share_ms() of the budget, and its stop
 * is not noted as timely. The guardian also releases the hold at 3/4 of the budget. */
bool last_resort_is_slow(const struct instance *in);
/* Record in `undo`, the HOLD_UNDO that is about to be taken, what cannot be found out later: lease
 * expiry may unmount the file that has the guest's name. */
void last_resort_prepare(const struct instance *in, struct hold *undo);
/* Complete the record in the HOLD_UNDO after a successful start or adoption. */
void last_resort_note_start(const struct instance *in);
/* Hold what the agent has in the machine now, so that the guardian releases it. Does nothing unless
 * the lease has expired and a HOLD_UNDO stands. Blocks while a file system flushes its cache. */
void last_resort_hold(const struct instance *in);
/* Like last_resort_hold(), then release at once, writing nothing. Blocks during an unmount. */
void last_resort_release(const struct instance *in);
/* Check an agent that says that nothing is left. Returns NULL if that is true, else what is left,
 * for people. VirtualDomain calls a guest stopped whose `config` it cannot read. Filesystem
 * overlooks a detached mount, and copies in other namespaces: idle copies are unmounted here. */
const char *last_resort_check_stop(const struct instance *in);

#endif
