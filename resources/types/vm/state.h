/* The directory StatePath, which all nodes share. Its files are named GUEST.TOKEN.KIND, after the
 * fencing token of the owner that made them:
 *
 *   ran             the guest may have run under this token; its note: resumption.c
 *   stopping        the guest is to keep its memory through a stop that has begun; if it has not,
 *                   the note may say why
 *   resuming        a start has the guest's memory, and is consuming the files that it came from
 *   saving          a state that libvirt is writing; never resumed
 *   saved           a complete state
 *   moving-TICKET   a live migration has begun; the note is the URI of its target
 *   moved-TICKET    it has succeeded: the paused copy that carries TICKET is the guest
 *   aside           what was `saved` or `moved` when Domain was changed; never resumed
 *
 * Invariant: a guest is resumed only from the last instant at which it ran. An older state does not
 * fit the guest's disks and would corrupt them, and libvirt restores any file any number of times.
 * Three rules keep the invariant:
 *
 * 1. A file becomes `saved` or `moved` only after the guest's process has exited.
 * 2. Before a guest runs, its owner makes its `ran` and removes all other files, durably.
 * 3. A file with a lower token than a `ran` does not count. A former owner that was frozen may
 *    still finish a save after its successor has started the guest.
 *
 * Functions that return bool set errno with false. They block while the storage hangs. */
#ifndef HOLDFAST_RESOURCES_VM_STATE_H
#define HOLDFAST_RESOURCES_VM_STATE_H

#include "base/value.h"

enum { STATE_SYNC_MS = 120000 }; /* Time for state_commit(). */

enum state_kind {
    STATE_RAN,
    STATE_STOPPING,
    STATE_RESUMING,
    STATE_SAVING,
    STATE_SAVED,
    STATE_ASIDE,
    STATE_MOVING, /* This kind and the later ones have a ticket. */
    STATE_MOVED,
    STATE_KINDS
};

/* One guest's part of the directory, as the owner with `token` sees it. Members are borrowed. */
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
    struct state_file newest[STATE_KINDS]; /* Of each kind, without those that do not count. */
    const char *later; /* A file with a higher token than the owner's; NULL: none. */
};

struct state_guest {
    const char *name;
    const struct state_guest *next;
};

bool state_read_files(const struct state *s, struct state_files *ret);
/* List the other guests that have a `ran` in the directory. */
bool state_other_guests(const struct state *s, const struct state_guest **ret);
/* Carry out rule 2, but keep this owner's `stopping` and `resuming`. The `ran` gets `note` if the
 * disk has space. Fails with ESTALE if there is a file of a later owner. */
bool state_consume(const struct state *s, const char *note);
/* Make this owner's `stopping` or `resuming`, durably, or remove it. */
bool state_set_marker(const struct state *s, enum state_kind kind);
bool state_clear_marker(const struct state *s, enum state_kind kind);

/* Get the path of this owner's file of a kind. `ticket` is 0 for kinds that have none. */
const char *state_path(const struct state *s, enum state_kind kind, uint64_t ticket);
/* Make the file if it is missing, and let `note` be its contents. */
bool state_write_note(const char *path, const char *note);
/* Get the note of a file; "" if it has none or cannot be read, or if `path` is NULL. */
const char *state_read_note(const struct state *s, const char *path);
/* Return whether libvirt has written the whole state at `path`. */
bool state_is_complete(const char *path);
/* Give the file `from` the name `to`, once its contents are durable, and make the name durable. */
bool state_commit(const struct state *s, const char *from, const char *to);
/* Remove this owner's `saving` and `moving` files. */
bool state_remove_unfinished(const struct state *s);

#endif
