/* Constants and helpers of the stop, for stop.c, stop_absent.c and migration/migrate.c. */
#ifndef HOLDFAST_RESOURCES_VM_STOP_H
#define HOLDFAST_RESOURCES_VM_STOP_H

#include "resources/types/vm/guest.h"
#include "resources/types/vm/transfer.h"

enum {
    STEP_MS = 100,  /* The lease may expire at any time: see driver_time_left_ms(). */
    EXIT_MS = 5000, /* Time for qemu to exit after libvirt has finished with it. */
    /* An unavoidable stop waits this long for the abort of a job, but leaves at least CLEAR_FACTOR
     * times as much of the TerminateBudget to the stop itself. */
    CLEAR_MS = 10000,
    CLEAR_FACTOR = 3,
};

struct stop {
    struct guest *guest;
    struct state state; /* The directory is "" until create_stopping_marker() has found one. */
    const char *how;    /* After DRIVER_DONE: how the guest has stopped. */
    /* After DRIVER_STAYS_ONLINE: why the action has failed, and what the operator can do. */
    uint32_t code;
    const char *why, *remedy;
    bool migrates_by_default; /* Neither an instruction nor a property asks for the migration. */
    bool cannot_migrate;      /* The guest's disks rule out a live migration, to any node. */
    bool
        is_migration_refused; /* Like `cannot_migrate`, but the cause is worth a line in the log. */
    /* The members below belong to abort_locking_jobs(). */
    const struct transfer *next; /* The operation that waits for the abort; borrowed. */
    const char *job;             /* Describes a libvirt job that survived its abort; else NULL. */
    uint64_t job_since_ms;       /* When the abort of that job was first requested. */
};

#define textf(s, ...) arena_printf(&(s)->guest->driver->call, __VA_ARGS__)

static inline enum driver_outcome record_stop_method(struct stop *s, const char *how)
{
    s->how = how;
    return DRIVER_DONE;
}

static inline enum driver_outcome fail_stop(struct stop *s, uint32_t code, const char *why,
                                            const char *remedy)
{
    s->code = code;
    s->why = why;
    s->remedy = remedy;
    return DRIVER_STAYS_ONLINE;
}

static inline uint32_t latest_numeric_property(const struct guest *g, const char *name)
{
    return type_get_dword(g->driver->type, g->driver->newest, name);
}

static inline bool stop_has_instructions(const struct driver *d)
{
    return d->instruction != NULL && d->instruction->type == VALUE_UINT;
}

static inline bool unavoidable_stop_has_waited_enough(const struct driver *d, uint64_t waited_ms)
{
    return driver_must_stop(d) &&
           (waited_ms >= CLEAR_MS || waited_ms * CLEAR_FACTOR >= driver_time_left_ms(d));
}

/* Begin a stop: if another program has stopped the guest or is starting it, wait for libvirt, and
 * adopt the new process. Returns true if the guest does not run, with the stop's result in `ret`.
 */
bool stop_absent_guest(struct guest *g, enum driver_outcome *ret);

/* Returns whether the save or migration `t` can begin, and sets `t->domain`. */
bool prepare_transfer(struct stop *s, struct transfer *t, char error[CONNECTION_ERROR_BYTES]);
/* Mark a save or migration as complete by renaming its file. See rule 1 of state.h. */
enum driver_outcome finalize_state_file(const struct state *s, const char *from, const char *to);
/* Return whether a stop without an instruction tries a live migration first. */
bool stop_prefers_migration(struct guest *g);
/* Migrate the guest live to the node that its group moves to. `s->state` must be set. */
enum driver_outcome migrate_guest(struct stop *s);

#endif
