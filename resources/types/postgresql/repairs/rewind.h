/* Runs pg_rewind, and finds out what it has done to the data directory. Blocks while it walks that
 * directory, and for seconds while it asks the source.
 *
 * pg_rewind only reads at first, which may take long. Once it has begun to write, it must finish:
 * it overwrites the WAL from which a second run would learn what to undo.
 *
 * Invariant: a data directory counts as untouched only if pg_rewind has written nothing to it.
 * Before pg_rewind starts, MARKER_REWINDING gets a fingerprint of the names, sizes and modification
 * times of all files. A power cut may lose a modification time and keep the write. So the output of
 * pg_rewind, which announces the copying, goes to DATA.holdfast/rewind.log synchronously. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_REWIND_H
#define HOLDFAST_RESOURCES_POSTGRESQL_REWIND_H

#include "resources/types/postgresql/tool.h"

enum rewind_outcome {
    REWIND_DONE,
    REWIND_DISTURBED, /* The directory is untouched. The source or this node was unavailable. */
    REWIND_REFUSED,   /* The directory is untouched, although the source was available. */
    REWIND_HALF_DONE, /* The directory is of no use. */
};

/* Set the node's own files aside (kept_files.h), and set the marker. The server is stopped.
 * Returns NULL, or what keeps pg_rewind from running; the directory is then as before. */
const char *rewind_prepare(struct instance *in, const char *source);
/* Like tool_start(), for pg_rewind with --progress, after rewind_prepare(). */
void rewind_start(struct instance *in, struct tool *t, const char *const *argv);
/* Examine a directory that has the marker, after pg_rewind has exited or was killed, perhaps under
 * a former driver. The marker stays. A finished rewind loses what is left of its undone WAL. */
enum rewind_outcome rewind_examine(struct instance *in, bool has_succeeded);

#endif
