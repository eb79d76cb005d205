/* The part of the recorder (recorder.h) that keeps the definition of a running held guest right. It
 * also notices when the guest is handed over to the cluster while it runs. One thread. */
#ifndef HOLDFAST_RESOURCES_VM_HELD_RUNNING_GUEST_H
#define HOLDFAST_RESOURCES_VM_HELD_RUNNING_GUEST_H

#include "resources/driver/protocol.h"
#include "resources/types/vm/held/sync.h"

struct running_guest {
    const char *dir, *node; /* As in struct driver. */
    uint64_t resource;

    uint64_t version;    /* As of the last sync; 0: the cluster holds no definition. */
    char *xml;           /* That version; owned. */
    bool has_lists;      /* As in struct sync. */
    bool needs_retry;    /* The next sync should come soon. */
    uint64_t changed_ms; /* Since when the guest has had devices that its definition lacks. */
    char problem[DRIVER_TEXT_BYTES]; /* A warning for the status; "": none. */
};

/* Report the storage of `live`, libvirt's plain XML of the guest. Then sync, and update `d` for the
 * result. `has_restored_lists`: the last metadata_update() was successful. Unless `is_urgent`, a
 * change of the devices stays in the record for a few seconds. */
void running_guest_sync(struct running_guest *r, virConnectPtr connection, struct devices *d,
                        const struct xml *live, bool has_restored_lists, bool is_urgent);

#endif
