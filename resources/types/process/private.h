/* One run of a process. Private to this directory. */
#ifndef HOLDFAST_RESOURCES_PROCESS_PRIVATE_H
#define HOLDFAST_RESOURCES_PROCESS_PRIVATE_H

#include "resources/handler/control_command.h"
#include "resources/handler/handler.h"

enum process_state {
    PROCESS_IDLE,
    PROCESS_STARTING, /* Until the shell runs; with OneShot, until it has exited. */
    PROCESS_WAITING,  /* Until READY=1, if that is needed. */
    PROCESS_ONLINE,
    PROCESS_STOPPING,
    PROCESS_TERMINATING,
    PROCESS_FAILED, /* Reported; the monitor's terminate() follows. */
    PROCESS_GONE,
};

struct handler {
    const struct handler_context *context;
    enum process_state state;
    struct arena arena;
    struct guardian *guardian; /* NULL before the start and when gone. */
    struct guardian_plan plan;
    struct control_command control;
    uint64_t started_ms;  /* When the command began, by clock_boot_ms(). */
    uv_timer_t timer;     /* End of StopTimeout; a delayed report. */
    char remark[320];     /* Which limit was hit; "": nothing to say. */
    char status[320];     /* The last STATUS of sd_notify(3). */
    char warning[320];    /* The first warning about a file of the service; "": none. */
    bool awaits_notice;   /* READY=1 is needed, and has not come. */
    uv_timer_t extension; /* Shows progress until `extended_ms`. */
    uint64_t extended_ms; /* The service has asked for time until then, by clock_boot_ms(). */
    uint32_t checkpoint;
    unsigned open_handles;
    int stop_status;    /* Wait status of the last run of StopCommand. */
    bool stop_ran;      /* A run of StopCommand has finished. */
    bool killed;        /* StopTimeout ran out. */
    bool exited;        /* The main process has exited. */
    bool kills;         /* The instruction has asked for a kill. */
    uint32_t cut_code;  /* Not 0: the stop has not gone as requested, */
    const char *cut;    /* and this text in `arena` says how. */
    bool misinstructed; /* The offline instruction was not valid. */
    bool lost;          /* The guardian was killed, so it has not run StopCommand. */
    bool undone;        /* Another guardian has run StopCommand instead. */
    bool hurried;       /* There is no time for StopCommand. */
};

/* plan.c */

/* Fill in the plan, and `awaits_notice`, from the properties. Returns NULL, or what is wrong with
 * one of them. Reads no file and looks up no name. */
const char *process_make_plan(struct handler *h);

/* events.c */

/* Get the newest StopTimeout, which may have been set while the resource ran. */
uint32_t process_stop_timeout_ms(const struct handler *h);
void process_on_late_gone(uv_timer_t *timer);
/* Get a hint that begins with "; " if `command` may have failed for the PID namespace; else "". */
const char *process_namespace_hint(const struct handler *h, const char *command, struct arena *a);
/* Add to `text` the warning, and what the service has last said about itself. */
const char *process_with_status(const struct handler *h, const char *text, struct arena *a);
extern const struct guardian_events process_guardian_events;

#endif
