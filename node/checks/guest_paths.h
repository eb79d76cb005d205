/* Lists the storage of a held guest: disks, their backing files, UEFI variables and TPM state. That
 * is what its definition names, and what it has open as long as it keeps its memory. */
#ifndef HOLDFAST_NODE_CHECKS_GUEST_PATHS_H
#define HOLDFAST_NODE_CHECKS_GUEST_PATHS_H

#include "groupmgr/state/resources/held_guest.h"

enum path_use {
    PATH_WRITTEN,
    PATH_SHARED,  /* Written, by a guest that expects other writers. */
    PATH_BACKING, /* Read, and must not change. */
    PATH_READ,
};

struct guest_path {
    const char *name; /* A file, a device, "volume POOL/NAME" or "PROTOCOL://HOST/NAME". */
    enum path_use use;
    bool is_only_open; /* The guest has it open, but its definition does not name it. */
    const struct guest_path *next;
};

/* Return whether two guests must not use one path in these ways. */
bool path_uses_conflict(enum path_use a, enum path_use b);
/* List the paths of a domain's XML in `a`; NULL: it has none, or is malformed. */
const struct guest_path *guest_paths_read(const char *xml, struct arena *a);
/* List the paths of `r`, which may be NULL or any resource. Each version is parsed once, and its
 * list is borrowed until the next command. Only the thread that owns the state may call. */
const struct guest_path *guest_paths_of(const struct resource *r);

#endif
