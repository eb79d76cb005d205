/* The record of what really became of each run of a resource, and a model of a guest's memory. The
 * simulated handlers write it, and the oracle holds outcomes against it. */
#ifndef HOLDFAST_SIM_RUNS_H
#define HOLDFAST_SIM_RUNS_H

#include "groupmgr/state/resources/held_guest.h"
#include "resources/driver/handler/handler.h"
#include "tests/sim/sim.h"

#define SERVICE_TYPE "Generic Application" /* It cannot tell when it is ready. */
#define TIMER_TYPE "Generic Service"       /* Its lock stands for a run of its job. */

enum { STOP_MS_MIN = 400 }; /* Of these two types, so that a fault can hit their stops. */

/* An instruction is a number that tells its call from others; 0: none. Its remainder by STOP_WAYS
 * says how a guest is to stop. */
enum stop_way { STOP_TURN_OFF, STOP_SAVE, STOP_MIGRATE, STOP_WAYS };
uint32_t instruction_of(const uint8_t *list, size_t len);

enum run_end {
    RUN_LIVE,
    RUN_STOPPED,  /* As its instruction says. */
    RUN_DEVIATED, /* In order, but in a harder way. */
    RUN_KILLED,
};

struct run {
    uint64_t resource;
    uint64_t operation; /* Index of the command that started it. */
    char name[32];
    char claim[16]; /* The Domain of a guest; "": it is no guest. */
    const struct machine *machine;
    bool was_online, was_promoted, has_locked;
    bool was_doomed;      /* In a trial: it has stopped working after its start. */
    uint64_t hung_ns;     /* In a trial: when its start began to hang; 0: it has not. */
    bool has_quit;        /* It has shut itself down, which is no failure. */
    bool ends_by_demote;  /* It has quit because its demotion stops the service. */
    bool has_lost_memory; /* It has booted although it was to resume. */
    uint32_t instruction; /* Of its last stop. */
    uint64_t lost_index;  /* Index at which its node was declared down while it ran; else 0. */
    bool has_left_data;   /* See local_data.h. */
    bool needs_guard;     /* See file_server.h. */
    enum run_end end;
    /* The model of StatePath: what the run leaves for the next one. */
    enum { MEMORY_NONE, MEMORY_PROMISED, MEMORY_SAVED, MEMORY_MIGRATED } memory;
    char state_path[24];
    const struct machine *copy_host; /* Target of its live migration; NULL: none. */
    uint64_t copied_ns;
    struct run *earlier; /* The run of any resource that began before this one. */
};

/* Record a run on the current machine. It is valid until runs_release(). */
struct run *run_begin(const struct handler_context *context, uint64_t operation);
/* The run has come online. A guest resumes its memory, or sets `has_lost_memory`. */
void run_on_online(struct run *r, const struct handler_context *context);
void run_on_stop(struct run *r, uint32_t instruction, const struct handler_context *context);
void run_on_stay(struct run *r);
void run_on_end(struct run *r, enum run_end end);
/* Get the run that began last; `earlier` leads to all others. NULL: there is none. */
struct run *runs_newest(void);
void runs_release(void);

#endif
