/* Writes log lines to the log's file. If lines are lost, it later notes in the file how many.
 *
 * Lines are lost when the file cannot be written, as on a full disk. The next write that works
 * begins with a line that says how many, and why. Not thread-safe. */
#ifndef HOLDFAST_BASE_LOG_FILE_H
#define HOLDFAST_BASE_LOG_FILE_H

#include <stddef.h>

struct log_loss {        /* Counts lost log lines. Initialize it with zeros. */
    unsigned long lines; /* Lines lost, and not yet reported in the log. */
    int error;           /* The errno of the last loss. */
    bool cut;            /* The file ends in the middle of a line. */
};

/* Write whole lines to `fd`; if that fails, count them in `loss`. `who` is the node name for the
 * line that reports the loss, or NULL (line.h). Lines in journald format go to journald instead, if
 * it accepts them; `may_wait` allows blocking on journald. */
void log_file_write(int fd, const char *who, struct log_loss *loss, const char *lines, size_t len,
                    bool may_wait);
/* Log how many lines were lost. Returns false if that cannot be written yet. */
bool log_file_report_loss(int fd, const char *who, struct log_loss *loss);

#endif
