/* Reads what a comparison needs of the contents of files. Hashes are cached on disk, so that an
 * idle node reads no file twice. Blocks. One thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_FILE_CONTENTS_H
#define HOLDFAST_RESOURCES_INSPECT_FILE_CONTENTS_H

#include "resources/inspect/path_lookup.h"

struct file_summary {
    uint64_t stamp;
    uint64_t contents;     /* A hash; 0: the file could not be read. */
    uint64_t capabilities; /* A hash; 0: none. */
    int64_t expiry;        /* Of a certificate, in seconds since 1970; 0: the file is none. */
};

/* The summaries of one resource's files. */
struct summary_cache {
    const char *path;
    uint64_t key;
    struct bytes stored, used; /* Arrays of struct file_summary. */
    uint64_t bytes_read;
};

/* Load the cache from `path`, which is borrowed. `key` salts the hashes. */
void summary_cache_open(struct summary_cache *c, const char *path, uint64_t key);
/* Store the summaries that were used, if they are others than before, and release the cache. */
void summary_cache_close(struct summary_cache *c);
/* Summarize a regular file. Of a large one, only the size and samples count. Once a cache has read
 * some hundred MiB, further files stay unknown until it is opened again. */
struct file_summary summary_cache_get(struct summary_cache *c, const struct found_path *f);

/* Get the contents of a text file of at most `bytes_max`, in the arena; NULL if it is none. */
char *file_contents_text(const struct found_path *f, size_t bytes_max, struct arena *a);
/* Get the name by which programs ask for a shared library, in the arena; NULL if it has none. */
const char *file_contents_soname(const struct found_path *f, struct arena *a);

#endif
