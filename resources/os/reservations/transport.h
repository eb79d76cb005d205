/* How commands reach a disk. commands.c and reservation.c do no I/O but through this interface, and
 * read no clock. So a test fills a struct disk with its own transport, and can pause a node before
 * each command. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_TRANSPORT_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_TRANSPORT_H

#include "resources/os/reservations/commands.h"

/* Actions that change the reservation are numbered as in SCSI's PERSISTENT RESERVE OUT. */
enum disk_action {
    DISK_REPLACE_KEY = 0, /* SCSI REGISTER: replace the key `key` by `other`. */
    DISK_RESERVE = 1,
    DISK_CLEAR = 3,
    DISK_PREEMPT = 4, /* Remove the registrations of the key `other`. */
    DISK_PREEMPT_ABORT = 5,
    DISK_REGISTER = 6, /* REGISTER AND IGNORE EXISTING KEY: set `other` on ALL working paths. */
    DISK_READ_HOLDER,
    DISK_READ_KEYS,
    /* This and the following actions are SCSI only, and return no data. */
    DISK_EMPTY_WRITE,
    DISK_FLUSH,
    DISK_READ_SIZE,
};

struct disk_command {
    enum disk_action action;
    uint64_t key, other;
    unsigned type;
    struct disk_holder *holder; /* Receives the answer to DISK_READ_HOLDER. */
    struct disk_keys *keys;     /* Receives the answer to DISK_READ_KEYS; must start empty. */
};

struct disk_transport {
    /* Find the paths that work now, and return their number. Called only for a multipath map. */
    unsigned (*find_paths)(struct disk *d);
    /* Send a command over one working path. Registrations ask for persistence if `d->persists`.
     * Returns DISK_OK, DISK_CONFLICT, DISK_UNSUPPORTED or DISK_UNAVAILABLE. */
    enum disk_result (*send)(struct disk *d, unsigned path, const struct disk_command *command);
};

#define DISK_NO_PATH "%s has no working path. Check `multipath -ll`"

/* Set `d->error`, which may be among the arguments, and return `result`. */
enum disk_result disk_fail(struct disk *d, enum disk_result result, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Name an action for messages, such as "register a key". */
const char *disk_action_name(enum disk_action action);
/* Add a reservation key to the list, unless it is there. Returns false if the list is full. */
bool disk_keys_add(struct disk_keys *keys, uint64_t key);

#endif
