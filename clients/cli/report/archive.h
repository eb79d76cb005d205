/* Builds a .tar.gz in memory, and saves it whole or not at all. */
#ifndef HOLDFAST_CLIENTS_CLI_REPORT_ARCHIVE_H
#define HOLDFAST_CLIENTS_CLI_REPORT_ARCHIVE_H

#include <zlib.h>

#include "base/bytes.h"

/* A .tar.gz being built. Initialize it with zeros. Do not move it: zlib points to `stream`. */
struct archive {
    z_stream stream;
    struct bytes bytes;
};

void archive_release(struct archive *a);
/* Append a file that only its owner may read. */
void archive_add(struct archive *a, const char *name, const struct bytes *content);
/* Finish the archive, and write it to `path` with mode 0600. Returns 0 or an errno, and then leaves
 * no file. EEXIST: `path` exists, and `replaces` is false. */
int archive_save(struct archive *a, const char *path, bool replaces);

#endif
