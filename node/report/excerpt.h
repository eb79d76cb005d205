/* Selects the lines of a log that belong to a span of time, and keeps the newest that fit. Only
 * whole lines are kept, since a part of a secret would not be recognized. Blocks. */
#ifndef HOLDFAST_NODE_REPORT_EXCERPT_H
#define HOLDFAST_NODE_REPORT_EXCERPT_H

#include <stdbool.h>

#include "base/bytes.h"

/* The caller sets the first members, zeroes the others, and releases `text`. */
struct excerpt {
    uint64_t since_ms, until_ms;
    size_t bytes_max;
    bool begins_cut; /* The first line of each file may be the rest of a line. */
    bool ends_cut;   /* The writer may be in the middle of a secret. */

    struct bytes text;
    bool is_cut;      /* Lines are missing because of a limit. */
    size_t undecided; /* Bytes at the end of `text` whose time the next time stamp will show. */
    uint64_t line_ms; /* The last time stamp. */
};

/* Add the lines of `fd`, plain or gzip, and close it. A line without a time stamp, such as the
 * message of a crash, is kept unless the stamps around it exclude it. Returns 0 or an errno. */
int excerpt_read(struct excerpt *e, int fd);
/* Fill an empty excerpt from the output of `journalctl --reverse`, and close `fd`. Returns whether
 * it stopped reading because the excerpt is full. */
bool excerpt_read_reversed(struct excerpt *e, int fd);

#endif
