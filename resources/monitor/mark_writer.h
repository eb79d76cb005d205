/* A separate process that sets and clears the marker file of base/os/reset_mark.h, so that a hung
 * disk does not hold up the monitor. A thread would not do: the monitor must have only one.
 *
 * Invariant: while the monitor's lock is free the marker does not change, and it is set if a
 * resource with SelfFencing may run. The invariant holds because
 *
 * - such a resource is started only after the answer that the marker is set;
 * - requests are carried out one by one in their order, so the last one decides;
 * - the process holds the monitor's lock until it has carried out all requests. If the monitor dies
 *   while a request to clear the marker hangs, the next monitor waits, and then finds none;
 * - the process clears a marker that it has just set if the monitor died before getting the answer.
 *   This is safe: the monitor asks to set the marker only while no resource needs it, so no
 *   resource with SelfFencing was started.
 *
 * One thread. */
#ifndef HOLDFAST_RESOURCES_MARK_WRITER_H
#define HOLDFAST_RESOURCES_MARK_WRITER_H

#include <stdint.h>

enum { MARK_WRITER_WAIT_MS = 100 };

struct mark_writer;

/* Start the process for the marker file in `dir` (borrowed). Call this before the calling process
 * becomes a subreaper: a subreaper would mistake the new process for one that a service has left
 * behind. If the new process cannot be started, or was killed, the caller of
 * mark_writer_set_or_clear() waits for the disk itself. */
struct mark_writer *mark_writer_open(const char *dir, int lock_fd);
/* Have the marker file set or cleared. Returns 0 once that is done. ERROR_IO_PENDING: the disk has
 * not answered within MARK_WRITER_WAIT_MS; the request stays, and the caller may ask again. As long
 * as the disk does not answer, later calls return this at once. Any other code says what failed. */
[[nodiscard]] uint32_t mark_writer_set_or_clear(struct mark_writer *w, bool set);
const char *mark_writer_dir(const struct mark_writer *w);
/* Free the marker file writer without waiting for pending requests. `w` may be NULL. */
void mark_writer_close(struct mark_writer *w);

#endif
