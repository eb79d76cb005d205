/* Writes the log in a process of its own, so that a disk that hangs holds up no other process.
 *
 *   this process, its children --pipe (1 MiB)--> writer --write(2)--> the file
 *
 * Writing the log may hang: on a file system that is frozen for a backup, on NFS, on a dying disk,
 * or on a journal without a reader. Then write(2) does not return, and a process that has called it
 * renews no lease, stops no service, and cannot be killed. The writer is a process and not a
 * thread, because a thread that hangs keeps its process from exiting, and because the monitor must
 * have one thread only.
 *
 * Invariant: the waits that log_writer_send() begins in a period of LOG_WRITER_PERIOD_MS last
 * LOG_WRITER_WAIT_MS at most together, also where the writer is only slow. If a wait times out,
 * later calls skip the wait, until the pipe has space again. The writer outlives the processes that
 * pass lines to it: when all of them have exited, it writes what is left, and exits. What cannot be
 * written, as on a full disk, is lost, and the log says how many lines are missing (file.h). */
#ifndef HOLDFAST_BASE_LOG_WRITER_H
#define HOLDFAST_BASE_LOG_WRITER_H

#include <stddef.h>
#include <stdint.h>

enum { LOG_WRITER_WAIT_MS = 20, LOG_WRITER_PERIOD_MS = 50 };

struct log_writer {
    int pipe; /* Pipe to the writer process; -1: no writer. */
    struct log_writer_count *count;
    bool stuck;         /* The pipe had no space for the last lines. */
    bool reopen_due;    /* A request to reopen the log file has yet to be sent to the writer. */
    uint64_t period_ns; /* Start of the current period of LOG_WRITER_PERIOD_MS. */
    uint64_t waited_ns; /* Time spent waiting for the pipe in the current period. */
};

/* Start a writer for the open file `fd`. `path` is used to reopen the file (NULL: no path). `who`
 * is the node name in the writer's own lines (line.h). Returns false if the system lacks the
 * memory or cannot start the process. Call this before opening locks or sockets that must close
 * when this process exits: the writer would inherit them, and keep them open for a moment even if
 * this process exits. */
bool log_writer_start(struct log_writer *w, int fd, const char *path, const char *who);
/* Send whole lines to the log writer process. Returns how many bytes fitted into the pipe. If that
 * is less than `len` and errno is EPIPE, the writer was killed. */
size_t log_writer_send(struct log_writer *w, const char *lines, size_t len);
/* Ask the log writer process to reopen its file after all earlier lines. Does not wait. */
void log_writer_reopen(struct log_writer *w);
/* Wait at most `ms` until the log writer process has written, or lost, all lines sent to it. */
void log_writer_wait(const struct log_writer *w, unsigned ms);
/* Close this process's end of the pipe. The writer exits when all processes have closed theirs. */
void log_writer_close(struct log_writer *w);

#endif
