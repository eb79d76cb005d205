/* Keeps libvirt's persistent definition of a held guest, the "copy", in agreement with the cluster.
 *
 * The node remembers which version it has given to libvirt, and the text that libvirt made of it.
 * Any other text is an edit, whichever tool has made it. So nothing is guessed from the contents.
 *
 * Invariant: an edit becomes the cluster's version, or is set aside in a file with a warning. It
 * never replaces a version that its author has not seen. Why: the copy is overwritten or undefined
 * only after sync_hand_in(). The cluster accepts an edit only from the node `defined_on`, and only
 * of its newest version. Another node becomes `defined_on` only after that one has given up, is
 * Down, or has not answered a start; the former's later edits are then refused. libvirt has no
 * conditional define, so an edit in the milliseconds of a define goes unnoticed.
 *
 * The driver and the daemon's tasks (tasks.h) exclude each other by a lock. The functions block
 * while libvirtd hangs. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_HELD_SYNC_H
#define HOLDFAST_RESOURCES_VM_HELD_SYNC_H

#include "resources/types/vm/connection.h"
#include "resources/types/vm/held/cluster.h"
#include "resources/types/vm/record/devices.h"

struct sync {
    /* The caller sets these; all are borrowed. */
    virConnectPtr connection;
    const char *dir, *node; /* As in struct driver. */
    uint64_t resource;
    struct arena *arena;

    /* The caller may read these. */
    struct held held;
    virDomainPtr domain; /* The copy; NULL: libvirt has none. */
    const char *copy;    /* The copy's XML; NULL: there is none. */
    /* libvirt's lists of snapshots and checkpoints were restored for this copy (metadata.h). */
    bool has_lists;
    bool awaits_cluster; /* The failure was that of a call to the cluster. */
    bool has_edit;       /* The copy has an edit that could not be handed in. */
    uint32_t code;       /* Why the last function has returned false: ERROR_BUSY means "not yet". */
    const char *problem; /* `code` as a sentence; "" until then. */

    /* Private. */
    int lock_fd;
    uint64_t base_version; /* The version that the copy was made from; 0: unknown. */
    const char *base;      /* The copy's XML at that time. */
};

/* Lock, and read both sides. If the cluster holds no definition, `held.version` is 0, and no other
 * function but sync_close() may be called. Call that after a failure, too. */
bool sync_open(struct sync *s);
void sync_close(struct sync *s);

/* Hand in an edit of the copy, or set it aside if it comes too late. An edit that the cluster
 * rejects, as for another guest's MAC address, is a failure, unless `drops_rejected` is set. */
bool sync_hand_in(struct sync *s, bool drops_rejected);
/* On the owner, after sync_hand_in(): become `defined_on`, and give libvirt the newest version. */
bool sync_claim(struct sync *s, enum held_claim how);
bool sync_define(struct sync *s);
/* After sync_define(): write the recorded changes of the running guest's devices into the copy,
 * hand that in, and remove them from the record. The caller stores the record. */
bool sync_hand_in_device_changes(struct sync *s, struct devices *d);
/* On any other node, after sync_hand_in(): let the owner claim, and then undefine the copy. */
bool sync_give_up(struct sync *s);
bool sync_withdraw(struct sync *s);

void sync_note_lists(struct sync *s); /* Set `has_lists`, for as long as the copy exists. */
/* Forget the copy's origin, and leave it to libvirt. */
void sync_forget(struct sync *s);
/* Get the newest definition: as libvirt has it if the copy is up to date, else the cluster's. */
const char *sync_definition(const struct sync *s);
/* Describe the edit that this node has set aside, until its file is removed; NULL: none. */
const char *sync_describe_lost_edit(const char *dir, uint64_t resource, struct arena *a);

#endif
