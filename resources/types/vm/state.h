/* The guest's directory in StatePath (resumption.h), which all nodes share. Its files are named
 * guest.TOKEN.KIND, after the fencing token of the owner that made them:
 *
 *   ran             the guest may have run under this token; its note: resumption.c
 *   stopping        the guest is to keep its memory through a stop that has begun; if it has not,
 *                   the note may say why
 *   resuming        a start has the guest's memory, and is consuming the files that it came from
 *   saving          a state that libvirt is writing; never resumed
 *   saved           a complete state
 *   disks           what the guest's disks were like when it was saved: disk_stamps.h
 *   moving-TICKET   a live migration has begun; the note is its target (migration/route.h)
 *   moved-TICKET    it has succeeded: the paused copy that carries TICKET is the guest
 *   aside           STORED(0.5.0): the state of a former Domain; never resumed
 *
 * Invariant: a guest is resumed only from the last instant at which it ran. An older state does not
 * fit the guest's disks and would corrupt them, and libvirt restores any file any number of times.
 * Three rules keep the invariant:
 *
 * 1. A file becomes `saved` or `moved` only after the guest's process has exited, or is exiting.
 * 2. Before a guest runs, its owner makes its `ran` and removes all other files, durably.
 * 3. A file with a lower token than a `ran` does not count. A former owner that was frozen may
 *    still finish a save after its successor has started the guest.
 *
 * Functions that return bool set errno with false. They block while the storage hangs. */
#ifndef HOLDFAST_RESOURCES_VM_STATE_H
#define HOLDFAST_RESOURCES_VM_STATE_H

#include "base/value.h"

enum { STATE_SYNC_MS = 120000 }; /* Time allowed for syncing a saved state file to disk. */

enum state_kind {
    STATE_RAN,
    STATE_STOPPING,
    STATE_RESUMING,
    STATE_SAVING,
    STATE_SAVED,
    STATE_ASIDE,
    STATE_DISKS,
    STATE_MOVING, /* This and later kinds have a migration id in their names. */
    STATE_MOVED,
    STATE_KINDS
};

/* One guest's files in StatePath, seen by the owner with fencing token `token`. All borrowed. */
struct state {
    const char *dir, *guest;
    uint64_t token;
    struct arena *arena; /* For the paths that the functions return. */
};

struct state_file {
    const char *path; /* NULL: there is no such file. */
    uint64_t token, ticket;
};

struct state_files {
    struct state_file newest[STATE_KINDS]; /* The newest valid file of each kind. */
    const char *later; /* A file with a higher fencing token than this owner's; NULL: none. */
};

bool state_read_files(const struct state *s, struct state_files *ret);
/* Create this owner's `ran` marker, with text `note` if there is space, and remove all other files
 * but its `stopping` and `resuming` (rule 2). Fails with ESTALE if a later owner has a file. */
bool state_mark_guest_running(const struct state *s, const char *note);
/* Durably create, or remove, one of this owner's marker files. */
bool state_set_marker(const struct state *s, enum state_kind kind);
bool state_clear_marker(const struct state *s, enum state_kind kind);

/* Get the path of this owner's state file of a kind. `ticket` is a migration id, or 0. */
const char *state_path(const struct state *s, enum state_kind kind, uint64_t ticket);
/* Create the marker file if it is missing, and set its contents to `note`. */
bool state_write_marker_text(const char *path, const char *note);
/* Get the text of a marker file; "" if it is empty or unreadable, or if `path` is NULL. */
const char *state_read_marker_text(const struct state *s, const char *path);
bool state_save_is_complete(const char *path);
/* Give the file `from` the name `to`, once its contents are durable, and make the name durable. */
bool state_sync_and_rename(const struct state *s, const char *from, const char *to);
/* Remove this owner's `saving` and `moving` files. */
bool remove_partial_saved_state(const struct state *s);

#endif
