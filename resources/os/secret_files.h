/* The directory that holds a resource's secrets while it runs.
 *
 *   DIR/credentials/NAME  an item of the property Secrets: the service's $CREDENTIALS_DIRECTORY
 *   DIR/values            all secrets as they were read at the start, for Holdfast alone
 *
 * The directory is in memory: below /run, or below /dev/shm if the monitor is not root or /run is
 * on a disk. Both directories stay the monitor's, so a service cannot put anything there that the
 * monitor would read or remove.
 *
 * Invariant: the directory is there for each command of a run, the clean-up included, and gone when
 * the run is over. The guardian removes it when nothing is left to undo. If the guardian is
 * killed, the monitor does; if both are killed, the next monitor does.
 *
 * Any process; no libuv. */
#ifndef HOLDFAST_RESOURCES_CREDENTIALS_H
#define HOLDFAST_RESOURCES_CREDENTIALS_H

#include <sys/types.h>

#include "resources/os/secret_values.h"

/* Get the directory of resource `id` of the monitor in `dir`, allocated in `a`. Creates nothing. */
const char *secret_files_dir(const char *dir, uint64_t id, struct arena *a);
/* Get the $CREDENTIALS_DIRECTORY in `dir`, in `a`. */
const char *credentials_directory(const char *dir, struct arena *a);

/* The user that reads the files. */
struct credentials_reader {
    const char *user; /* NULL: the monitor's own. */
    const gid_t *gid; /* NULL: the user's. */
    /* The user is not known, and gets the directory as a mount. The files may be read by all, but
     * only the monitor's user can get to them through `dir`. */
    bool through_mount;
};

/* Make the directory with `s` in it. May wait for name services. Returns false with errno and
 * s->why. */
bool credentials_write(const char *dir, struct secrets *s, const struct credentials_reader *r);
/* Add to `s` what credentials_write() was given. Returns false if that has not been completed. */
bool credentials_reload(const char *dir, struct secrets *s);
void credentials_remove(const char *dir); /* NULL is fine. */
/* Remove what earlier monitors of `dir` have left. */
void credentials_remove_all(const char *dir);

#endif
