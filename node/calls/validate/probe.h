/* Measurements that may block, each in a thread of its own.
 *
 * Invariant: a thread touches only its struct probe, which lives until both the thread and the list
 * have dropped it. So a dead disk or name server delays neither an answer nor the daemon's stop.
 * The functions are for the loop thread. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_PROBE_H
#define HOLDFAST_NODE_CALLS_VALIDATE_PROBE_H

#include <limits.h>
#include <stdatomic.h>

#include "net/address.h"
#include "resources/os/watchdog_list.h"

struct root_inputs;

struct probe {
    /* The caller sets the function to run in the thread, and its inputs. */
    void (*run)(struct probe *p);
    char dir[PATH_MAX], device[WATCHDOG_PATH_BYTES];
    struct address address;
    unsigned limit_ms;
    struct root_inputs *inputs; /* Owned by a probe of probe_root_inputs(), which writes to them. */
    /* The probe's results; valid once probe_is_done(). */
    char fault[WATCHDOG_PATH_BYTES + 128]; /* The problem that the probe has found, or "". */
    uint64_t took_ms;
    struct address resolved; /* The first IP address of the name; valid once `is_resolved`. */
    atomic_bool is_resolved; /* Unlike the other results, readable while the thread runs. */
    /* The members below are private to probe.c. */
    atomic_uint holds;
    bool is_in_use;
    struct probe *next;
};

/* The functions that a probe can run in its thread. */
void measure_disk_sync_time(
    struct probe *p);                 /* Measure the median time of a synced write in `dir`. */
void probe_watchdog(struct probe *p); /* Check that the watchdog `device` is usable. */
void check_machine_may_suspend(struct probe *p); /* Sets `fault` if the machine may be suspended. */
void probe_address(struct probe *p); /* Resolve `address`; connect unless `limit_ms` is 0. */

/* Run a copy of the probe `question` in a new thread. Returns NULL if too many threads run. */
struct probe *probe_start(struct probe **list, const struct probe *question);
/* Examine `inputs` (node/checks/root_risks/inputs.h) in a new thread. They are taken, and may be
 * NULL. Returns NULL if there are none, or too many threads run. */
struct probe *probe_root_inputs(struct probe **list, struct root_inputs *inputs);
bool probe_is_done(const struct probe *p); /* False for NULL. */
/* Give up the probe `p`, which may be NULL. It is freed later, once its thread is done. */
void probe_abandon(struct probe *p);
/* Count the probes that were abandoned, and whose threads still run. */
unsigned probes_count_hanging(const struct probe *list);
/* Free the abandoned probes that are done. With `all`, drop all: running ones free themselves. */
void probes_free_finished(struct probe **list, bool all);

#endif
