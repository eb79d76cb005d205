/* Runs the programs in the alert directory, one after the other. Blocking; any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_NOTIFIERS_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_NOTIFIERS_H

#include <stdatomic.h>

#include "base/value.h"

enum { PROGRAMS_MAX = 32 };

struct programs {
    unsigned count;
    const char *paths[PROGRAMS_MAX]; /* Sorted by name. */
    uint32_t limit_ms;       /* Timeout of each program; then its process group is killed. */
    const atomic_bool *stop; /* When set, the running program is killed. May be NULL. */
    const char *skipped;     /* NULL, or a warning about the first skipped file. */
};

/* Fill count, paths and skipped from `directory`, allocating in `a`. Hidden files, backup files of
 * editors and dpkg, and a missing directory are skipped silently. */
void find_alert_programs(struct programs *p, const char *directory, struct arena *a);

/* Give `message` to each program: as JSON on standard input, and its texts in the environment. Logs
 * each outcome. Returns how many programs exited with 0. */
unsigned run_alert_programs(const struct programs *p, const struct value *message);

#endif
