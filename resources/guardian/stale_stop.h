/* Runs the stop command for a stale start note (resources/guardian/cleanup/start_note.h). Nothing
 * of the resource has run in this boot, so neither a guardian nor systemd would run it. Blocks; no
 * libuv.
 */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_STALE_STOP_H
#define HOLDFAST_RESOURCES_GUARDIAN_STALE_STOP_H

#include "base/value.h"

/* The notice at the start of such a service; `command` names its stop command. */
#define STALE_STOP_NOTICE(command)                                                              \
    "only " command " stops this service. If the node crashes, and its boot revives the "       \
    "service, it runs twice until Holdfast has run " command " there. To avoid that, turn off " \
    "the service's own autostart, such as `restart: always`"
#define STALE_STOP_UNNOTED "the service could run twice after a crash: its start cannot be noted: "

/* All pointers are borrowed. Lists end with NULL. */
struct stale_stop {
    const char *program; /* A path, or a name in PATH. */
    const char *const *argv;
    bool expands;             /* `argv` has the variables of a unit: resources/os/unit_words.h. */
    const char *user, *group; /* NULL or empty: those of this process. */
    const char *const *environment;       /* The whole environment; NULL: this process's. */
    const char *const *environment_files; /* Missing ones are skipped. May be NULL. */
    const char *directory;
    const char *log; /* The file to append the output to; NULL: this process's output. */
    uint32_t timeout_ms;
    /* The caller's parent kills the caller's process group afterwards, so the command stays in it.
     */
    bool shares_group;
};

/* Run the command with HOLDFAST_AFTER_BOOT=1. Returns NULL if it has succeeded, or else a clause
 * such as "exited with status 1", in the arena. */
const char *stale_stop_run(const struct stale_stop *s, struct arena *a);

#endif
