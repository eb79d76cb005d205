/* Runs the programs of the alerts' directory, one after the other. All functions block. Any
 * thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_NOTIFIERS_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_NOTIFIERS_H

#include <stdatomic.h>

#include "base/value.h"

enum { PROGRAMS_MAX = 32 };

struct programs {
    unsigned count;
    const char *paths[PROGRAMS_MAX]; /* Sorted by name. */
    uint32_t limit_ms;               /* For each; then its process group is killed. */
    const atomic_bool *stop;         /* Kills the program that runs, too. May be NULL. */
    const char *skipped; /* NULL, or a sentence about the first file that is left out. */
};

/* Fill count, paths and skipped from `directory`, in `a`. Hidden files and the copies that editors
 * and dpkg leave are skipped silently, as is a directory that does not exist. */
void programs_find(struct programs *p, const char *directory, struct arena *a);

/* Give `message` to each program: as JSON on standard input, and its texts in the environment. Logs
 * each outcome. Returns how many programs exited with 0. */
unsigned programs_notify(const struct programs *p, const struct value *message);

#endif
