/* Messages between a guardian and its monitor, over a socket of packets, and the main function of
 * the guardian. Private to the guardian*.c and child*.c files. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_LINK_H
#define HOLDFAST_RESOURCES_GUARDIAN_LINK_H

#include "resources/guardian/guardian.h"

struct pid_namespace;

enum guardian_order {
    GUARDIAN_RUN = 1,
    GUARDIAN_STOP_SOFTLY,
    GUARDIAN_TERMINATE,
    GUARDIAN_KILL, /* Kill everything, then run STOP: guardian_kill(). */
    GUARDIAN_KILL_AT_ONCE,
    GUARDIAN_SET_UNDO, /* Replace the plan's undo_ms. */
    GUARDIAN_KILL_DRIVER,
    GUARDIAN_GO_ON,       /* Take back GUARDIAN_STOP_SOFTLY. */
    GUARDIAN_COUNT_TASKS, /* Kill the service if it has too many. */
    GUARDIAN_CHECK_LOG,   /* The log that the guardian watches was written to. */
    GUARDIAN_REST,        /* Rely on the alarm (lease_end.h). A guardian begins as a lookout. */
    GUARDIAN_LOOK_OUT,    /* Be a lookout again. */
    GUARDIAN_RUN_CONTROL, /* Comes with two descriptors: input and output. */
    GUARDIAN_RUN_CHECK,   /* Comes with a file of four strings: see struct guardian_check. */
    GUARDIAN_DROP,        /* Kill a control or a check. */
    GUARDIAN_ALLOW_SUSPENSION,
    GUARDIAN_SUSPEND, /* These two come with `number` and `incarnation`. */
    GUARDIAN_RESUME,
    GUARDIAN_RELEASE,
};

struct guardian_request {
    int32_t order;
    int32_t command;   /* For the orders to run and to drop. */
    uint32_t undo_ms;  /* For GUARDIAN_SET_UNDO. */
    uint32_t limit_ms; /* For GUARDIAN_ALLOW_SUSPENSION, and for each probe of a check. */
    uint64_t incarnation;
    pid_t pid;     /* For GUARDIAN_RUN_CHECK. */
    uint32_t code; /* These two are for GUARDIAN_RUN_CONTROL. */
    uint64_t until_ms;
    uint64_t number; /* Distinguishes this run from earlier ones. */
};

enum guardian_news {
    GUARDIAN_STARTED = 1, /* value: pid */
    GUARDIAN_NOT_STARTED, /* value: stage, detail: errno, item */
    GUARDIAN_EXITED,      /* value: status */
    GUARDIAN_RAN,         /* value: status, detail: command */
    GUARDIAN_EXPIRED,     /* The lease expired and the monitor did nothing:
                           * everything is being killed. value: it was being stopped */
    GUARDIAN_GONE,
    GUARDIAN_REMARK,       /* text */
    GUARDIAN_NOTIFIED,     /* value: ready, detail: extend_ms, text: status */
    GUARDIAN_STALLED,      /* value: left_ms, detail: ping */
    GUARDIAN_EXCEEDED,     /* text */
    GUARDIAN_WATCHES,      /* value: the watch of inotify(7) on its log */
    GUARDIAN_CONTROLLED,   /* value: status, detail: the low half of the request's number */
    GUARDIAN_CHECKED,      /* Likewise; item: command, text: remark */
    GUARDIAN_BEHIND_SHELL, /* value: status */
    GUARDIAN_WARNS,        /* text */
    GUARDIAN_SUSPENDED,    /* detail: the number of the last order to suspend or resume */
    GUARDIAN_RESUMED,      /* detail: likewise */
    GUARDIAN_ABANDONED,    /* text */
};

/* The step at which the start of the service failed. */
enum guardian_stage {
    STAGE_FORK,
    STAGE_DIRECTORY,
    STAGE_USER,
    STAGE_GROUP,
    STAGE_SHELL,
    STAGE_LOG,
    STAGE_ENVIRONMENT, /* text */
    STAGE_RLIMIT,      /* item: position of the limit */
    STAGE_CGROUP,      /* item: enum cgroup_limit */
    STAGE_SECRETS,     /* text */
    STAGE_HOST_NAME,
};

enum { GUARDIAN_TEXT_BYTES = 304 };

struct guardian_message {
    int32_t news;
    int32_t value;
    int32_t detail;
    uint32_t item;
    char text[GUARDIAN_TEXT_BYTES];
};

/* Describe a GUARDIAN_NOT_STARTED, and name what has to be fixed: the operator reads this text,
 * not the log. */
void guardian_describe_start_error(const struct guardian_plan *plan,
                                   const struct guardian_message *m, char *text, size_t size);

/* Given to a new guardian. The descriptors become its own; it closes everything
 * else that is open. */
struct guardian_birth {
    const struct lease_end *deadline;  /* NULL: none. */
    const struct pid_namespace *space; /* The namespace that it was forked into; NULL: none. */
    int link_fd, lock_fd;
    int logs_fd;        /* The monitor's inotify(7) for all logs; -1: none. */
    uint32_t tasks_max; /* For a service whose plan has neither a limit nor `any_tasks`. */
    pid_t monitor;
};

/* Run the guardian process, right after fork(), with all signals blocked. */
_Noreturn void guardian_live(const struct guardian_plan *plan, const struct guardian_birth *birth);

#endif
