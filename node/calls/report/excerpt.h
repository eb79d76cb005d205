/* Selects the lines of a log that belong to a span of time, and keeps the newest that fit. Only
 * whole lines are kept, since a part of a secret would not be recognized. Blocks. */
#ifndef HOLDFAST_NODE_CALLS_REPORT_EXCERPT_H
#define HOLDFAST_NODE_CALLS_REPORT_EXCERPT_H

#include "base/bytes.h"

/* The caller sets the first members, zeroes the others, and releases `text`. */
struct excerpt {
    uint64_t since_ms, until_ms;
    size_t bytes_max;
    bool begins_cut; /* The first line of each log file may be incomplete. */
    bool ends_cut;   /* The log's last line may be incomplete, and end inside a secret. */

    struct bytes text;
    bool is_cut; /* Log lines were dropped because of a size limit. */
    /* Length of the last lines of `text`, which have no time stamp. They are dropped if the next
     * time stamp is before the requested span. */
    size_t undecided;
    uint64_t line_ms; /* The last time stamp. */
};

/* Add the log lines of `fd`, plain or gzip, and close `fd`. A line without a time stamp, such as a
 * crash message, is kept unless the stamps around it are out of range. Returns 0 or an errno. */
int excerpt_read(struct excerpt *e, int fd);
/* Get how much output of `journalctl --reverse` fills the log excerpt. */
size_t excerpt_reversed_bytes_max(const struct excerpt *e);
/* Fill an empty log excerpt from such output. */
void excerpt_add_reversed(struct excerpt *e, const struct bytes *text);

#endif
