/* Keeps a node's own files out of a rewind or clone, which brings those of the primary: its
 * certificates and keys, and its server's logs. Blocks while the disk hangs.
 *
 * Invariant: while MARKER_REWINDING exists, the node's own files are in DATA.holdfast/kept, and the
 * data directory has none of them. They go there before the marker is set. They come back after it
 * is removed, at the latest before the server starts. So each step can be repeated after a crash.
 *
 * A function that returns a text returns NULL, or else what is wrong. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_KEPT_FILES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_KEPT_FILES_H

#include "resources/types/postgresql/instance.h"

/* Move the node's own files out of the data directory, unless the marker exists. `for_rewind` adds
 * those at which pg_rewind would fail: symbolic links, and files that the user cannot write. */
const char *kept_files_set_aside(struct instance *in, bool for_rewind);
/* Remove the marker and the logs that were copied from the primary, and put the node's own files
 * back. The data directory must be whole. */
const char *kept_files_put_back(struct instance *in);
/* Get the path that a file has now, which may be one that was set aside. */
const char *kept_files_locate(struct instance *in, const char *path);

#endif
