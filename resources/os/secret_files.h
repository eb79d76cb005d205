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

/* Build the path of the secrets directory of resource `id`, for the state directory `dir`. */
const char *secret_files_dir(const char *dir, uint64_t id, struct arena *a);
/* Build the path of the $CREDENTIALS_DIRECTORY below `dir`, allocated in the arena. */
const char *credentials_directory(const char *dir, struct arena *a);

/* The user who must be able to read a resource's secret files. */
struct credentials_reader {
    const char *user; /* NULL: the user of the monitor process. */
    const gid_t *gid; /* NULL: use the primary group of `user`. */
    /* The reader is unknown, and gets the directory as a mount. The files are world-readable, but
     * only the monitor process's user can reach them through `dir`. */
    bool through_mount;
};

/* Create the secrets directory `dir` with the secrets `s` in it. May wait for name services.
 * Returns false with errno and s->why. */
bool credentials_write(const char *dir, struct secrets *s, const struct credentials_reader *r);
/* Add the secrets that credentials_write() stored in `dir` to `s`. False if it did not finish. */
bool credentials_reload(const char *dir, struct secrets *s);
void credentials_remove(const char *dir); /* Does nothing if `dir` is NULL. */
/* Remove the secrets directories that earlier monitor processes of `dir` have left. */
void credentials_remove_all(const char *dir);

#endif
