/* The state of a resource that has a driver, from start to stop. Private to driven*.c. */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVEN_PRIVATE_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVEN_PRIVATE_H

#include "resources/driver/handler/control_command.h"
#include "resources/driver/handler/driven.h"
#include "resources/driver/handler/handler.h"
#include "resources/driver/protocol.h"

enum driven_state {
    DRIVEN_STARTING,
    DRIVEN_ONLINE,
    DRIVEN_STOPPING,
    DRIVEN_FAILED,  /* The failure is reported; terminate() follows. */
    DRIVEN_KILLING, /* Guardians kill what is left; OFFLINE follows. */
};

struct handler {
    const struct handler_context *context;
    enum driven_state state;
    struct arena arena;
    struct guardian *guardian; /* The guardian process; NULL while there is none. */
    struct guardian_plan plan;
    struct guardian_driver driver; /* The descriptors in it are owned; -1: not open. */
    int link;         /* The monitor process's end of the driver's socket; -1: not open. */
    uv_poll_t poll;   /* Initialized if `link` is open. */
    uv_timer_t timer; /* For a pause, a delayed report or a clean-up retry. */
    struct resource_timer silence; /* The driver's timeout. It never runs beside `timer`. */
    struct resource_timer timing;  /* Keeps the resource's clock sampling, for DRIVER_TIMING. */
    uv_timer_t round;              /* For DRIVER_NEXT_ROUND. */
    unsigned looks_in_kernel;      /* How often in a row `round` has found the driver there. */
    unsigned open_handles;

    bool ready;        /* The present driver takes calls. */
    bool replacing;    /* The present driver is being killed. */
    bool has_resource; /* The present driver has brought the resource online, or found it. */
    bool listens;      /* The clone instance wants notify actions. */
    bool has_started;  /* At least one driver process has been started. */
    bool frozen;       /* The guardian has killed the driver for a suspension, or is going to. */
    enum suspend_rating rating; /* Whether the resource can be suspended, as the driver reported. */
    char *rating_why;           /* The reason for `rating` (owned); may be NULL. */
    enum disk_guard guard;      /* Disk protection last reported, for the next driver. */
    uint32_t checkpoint;
    uint32_t unproved;      /* Number of the last driver call that reported unknown readiness. */
    unsigned message_count; /* Driver messages since `counted_since_ms` or the last call. */
    uint64_t counted_since_ms;
    pid_t driver_pid;              /* The present driver process; 0: none. */
    pid_t helpers[DRIVER_HELPERS]; /* As last reported; 0: none. */
    unsigned tries;                /* Drivers in a row that crashed or hung. */
    struct driver_call call;       /* The call that the driver works on; verb 0: none. */
    enum driver_verb check;        /* The health check that is requested; 0: none. */
    enum driver_verb action;       /* The promote, demote or notify that is requested; 0: none. */
    uint64_t order;                /* Offset of the newest driver request in the cleanup file. */
    uint64_t stop_order;           /* Offset reserved for the stop request in the cleanup file. */
    uint64_t clock;         /* Offset of the resource's clock in the cleanup file; 0: none. */
    uint32_t order_code;    /* Error code if a stop or demote request is incomplete. */
    const char *order_lack; /* Static text: what that request lacks. */
    struct control_command control;
    struct value next_instruction; /* Stop instruction preset by a control request; nil: none. */
    uint64_t retry_ms;
    char *maintenance_failure; /* Message of an unresolved failure (owned), or NULL. */
    uint64_t failed_since_ms;
    enum handler_status failure; /* A failure that is reported from the loop, with `code`. */
    uint32_t code;
    uint32_t end_code; /* Error code for the OFFLINE report, if the stop was not as requested. */
    char text[DRIVER_TEXT_BYTES + 128]; /* The driver's present step, or its last answer. */
};

/* driven.c */

void driven_report_status(const struct handler *h, enum handler_status s, uint32_t code,
                          const char *text);
/* Start `timer` in place of the driver's timeout, or stop both. */
void driven_start_timer(struct handler *h, uv_timer_cb due, uint64_t ms);
void driven_stop_timers(struct handler *h);
bool driven_is_failed_or_killing(const struct handler *h);
/* Report the resource's first failure; later ones are its consequences, and are not reported. */
void driven_fail(struct handler *h, enum handler_status how, uint32_t code, const char *text);
/* Have the guardian kill everything. With `tidy`, the driver's clean_up() runs afterwards. */
void driven_kill_all(struct handler *h, bool tidy, const char *text);

/* driven_calls.c */

/* Build a message for the driver, with the number of the last call and the present modes. */
struct driver_call driven_make_call(const struct handler *h, enum driver_verb verb);
/* Send the driver its next call, if the driver is idle and a call is due. */
void driven_send_next_call(struct handler *h);
/* Notify the driver if its current stop has been withdrawn. */
void driven_cancel_stop(struct handler *h);
/* Kill the driver; driven_on_exited() starts the next one. */
void driven_replace_driver(struct handler *h);
/* Forget the driver that has exited, with its call and its unread messages. */
void driven_discard_driver(struct handler *h);
/* Start the next driver; the last one has exited. */
void driven_start_driver(struct handler *h);
/* Read one message per loop iteration, so that a flooding driver cannot starve the monitor. */
void driven_on_readable(uv_poll_t *poll, int error, int events);
void driven_on_started(pid_t pid, void *data);
void driven_on_exited(int wait_status, void *data);

/* driven_maintenance.c */

/* Return whether the resource is online in maintenance, where a failure must stop nothing. */
bool driven_is_in_maintenance(const struct handler *h);
/* Record a failure in maintenance, and have a new driver look for the resource after a pause. */
void driven_fail_in_maintenance(struct handler *h, const char *text);
/* Clear a failure in maintenance: a driver has found the resource. */
void driven_clear_maintenance_failure(struct handler *h);
/* Start a driver after a pause, in place of one that has crashed in maintenance. */
void driven_start_driver_later(struct handler *h);
void driven_on_maintenance_changed(struct handler *h);

/* driven_suspension.c */

struct suspendability driven_suspendability(const struct handler *h);
void driven_on_suspendability_report(struct handler *h, const struct driver_message *m);
void driven_allow_suspension(struct handler *h, uint32_t limit_ms);
void driven_suspend(struct handler *h);
void driven_resume(struct handler *h);
void driven_on_suspension_event(enum suspension_news news, const char *text, void *data);

/* driven_copy.c */

void driven_run_copy_action(struct handler *h, enum copy_action action,
                            const struct copy_terms *terms);
bool driven_takes_notifications(const struct handler *h);
bool driven_is_promoted(const struct handler *h);
void driven_on_action_done(struct handler *h, const struct driver_message *m);

#endif
