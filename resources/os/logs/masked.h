/* Reads a service's log file with each secret replaced by a mask. Sizes and positions count the
 * bytes of that text, not those of the file. So a read may begin and end anywhere without showing a
 * part of a secret, and no position shows how long a secret is.
 *
 * Blocks for as long as the disk takes. Any thread. */
#ifndef HOLDFAST_RESOURCES_OS_LOGS_MASKED_H
#define HOLDFAST_RESOURCES_OS_LOGS_MASKED_H

#include "resources/os/logs/secrets.h"

/* Where each block of a file ends in the masked text. Working that out takes a pass over the whole
 * file, so a caller may keep the index for its next read. An index that no longer fits the file or
 * the secrets is recreated. A zeroed struct is empty. */
struct log_index {
    uint64_t digest;   /* Hash of the secrets and the file that were indexed. */
    struct bytes ends; /* End offset of each block: an array of uint64_t. */
};

void log_index_release(struct log_index *index);

/* A log file read with masking. The caller sets all but the last two members, and owns them. */
struct log_masked {
    int fd;
    uint64_t file_size; /* Must be measured before `secrets` are loaded (logs/secrets.h). */
    const struct log_secrets *secrets;
    struct log_index *index;
    /* A rotation may have cut a secret at the file's start or end, so the line there is masked. */
    bool begins_cut, ends_cut;
    /* The log is still written: omit the end of an unfinished line, which may be half a secret. */
    bool grows;
    uint64_t size;
    size_t left_out; /* Bytes of an unfinished last line that `size` does not count. */
};

/* Set f->size to the length of the masked text. Both functions return 0 or an error code. */
[[nodiscard]] uint32_t log_masked_compute_size(struct log_masked *f);
/* Append at most `most` bytes of the masked log text, from position `from`, to `out`. */
[[nodiscard]] uint32_t log_masked_read(const struct log_masked *f, uint64_t from, size_t most,
                                       struct bytes *out);

#endif
