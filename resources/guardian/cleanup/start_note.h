/* A start note says that a service was started on this node, that only its stop command stops it,
 * and that this command has not run. Such a service lives in another daemon, such as a container
 * engine, which may bring it back at a boot. The cleanup records of holds.h are gone by then, so
 * the note is a durable file: DIR/started/ID-BOOT, a MessagePack map. A note of an earlier boot is
 * *stale*, and node/checks/unmanaged/ has the stop command run for it.
 *
 *   {type, resource, id, timeout_ms, ...}   Each type adds what its stop command needs.
 *
 * Invariant: the stop for a stale note never overlaps or follows a new start of the resource. That
 * stop holds the stale note's lock, and runs only if it then finds no note of this boot. A start
 * writes its note first, and then takes the locks. If it cannot write its note, it drops the stale
 * ones before it starts anything.
 *
 * All functions but start_note_path() block while the disk hangs. Any process; no libuv. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_START_NOTE_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_START_NOTE_H

#include "base/bytes.h"
#include "base/value.h"

/* The command of holdfast-monitor, or of a driver, that takes the path of a stale note. */
#define START_NOTE_COMMAND "stop-after-boot"
/* The exit statuses of that command. With STALE_NOTE_FAILED, it prints a clause that says why. */
enum { STALE_NOTE_GONE = 0, STALE_NOTE_FAILED = 1, STALE_NOTE_SUPERSEDED = 3 };

/* Get the path of this boot's note of resource `id`. Call it outside the services' PID namespace.
 */
const char *start_note_path(const char *dir, uint64_t id, struct arena *a);
bool start_note_write(const char *path, const struct bytes *note); /* False with errno. */
void start_note_remove(const char *path);
const struct value *start_note_read(const char *path,
                                    struct arena *a); /* NULL: it is unreadable. */

/* List the stale notes of all resources; NULL after the last. */
const char **start_note_list_stale(const char *dir, struct arena *a);
/* Return whether the resource whose present note is `path` has a stale one. */
bool start_note_has_stale(const char *path);
/* Wait until no stop runs for such a note. Returns whether one is left. */
bool start_note_await_stale(const char *path);
void start_note_remove_stale(const char *path);

struct stale_note {
    const struct value *note;
    const char *dir, *log; /* The node's data directory, and the path of the resource's log. */
};
/* Returns NULL if the service is stopped, or else why it may not be. */
typedef const char *(*start_note_stop)(const struct stale_note *stale, struct arena *a);

/* Implement START_NOTE_COMMAND, and return its exit status. Resource types call it through
 * resources/driver/stop_after_boot.h. */
int start_note_stop_main(const char *stale_path, start_note_stop stop);

#endif
