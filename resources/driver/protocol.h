/* The messages between a monitor and a driver, over a socket of packets. Private to driven.c and
 * resources/driver/.
 *
 * A driver is started as `PROGRAM serve`, `PROGRAM clean-up` or `PROGRAM control`, with the
 * descriptors of resources/guardian/guardian.h. Its orders are in the file of holds, as
 * MessagePack:
 *
 *   {type, node, group, resource, dir, cgroup, id, token, budget_ms, properties,
 *    instruction: a number or a text, if one was given, destination, destination_host,
 *    state_paths, kill_after_ms, must_stop, heeds_locks, ignores_locks, inherited, run, last_run,
 *    only_if_running, disk, copy, releases}
 *
 * The daemon starts `PROGRAM could-start` with such an order on standard input
 * (resources/driver/standby_question.h). The driver prints what this node lacks, or nothing.
 *
 * The first order is that to come online. After an upgrade a monitor is one release older than the
 * drivers that it starts: numbers stay, members are only added at the end, and each side ignores
 * what it does not know. */
#ifndef HOLDFAST_RESOURCES_DRIVER_LINK_H
#define HOLDFAST_RESOURCES_DRIVER_LINK_H

#include <stdint.h>

enum driver_verb {
    DRIVER_ONLINE = 1,
    DRIVER_FIND, /* Take over the resource that a previous driver process has started. */
    DRIVER_OFFLINE,
    DRIVER_LOOKS_ALIVE,
    DRIVER_IS_ALIVE,
    /* Asks the driver to cancel the DRIVER_OFFLINE in progress. Gets no reply. */
    DRIVER_WITHDRAW,
    /* A notification without reply: `in_maintenance` or `has_client_lock` has changed. */
    DRIVER_MAINTENANCE,
    DRIVER_REPLY,   /* Marks a struct driver_reply, which answers a request of the driver. */
    DRIVER_RESUME,  /* In place of DRIVER_FIND, for a resource thawed after a suspension. */
    DRIVER_PROMOTE, /* Promote, demote and notify requests carry at most the field `copy`. */
    DRIVER_DEMOTE,
    DRIVER_NOTIFY,
};

struct driver_call {
    uint32_t verb;
    uint32_t number; /* Repeated in all messages about this call. */
    uint64_t order;  /* Offset of the newest request in the file of cleanup records (holds.h). */
    uint64_t in_maintenance;
    uint64_t guard; /* The disk protection (enum disk_guard) last reported since the start. */
    uint64_t has_client_lock;
    uint64_t clock; /* Offset of the resource's clock in the file of cleanup records; 0: none. */
};

enum driver_outcome {
    DRIVER_DONE = 1, /* Success. With an error code: done, but not as requested. */
    DRIVER_FAILED,
    DRIVER_NOT_HERE,     /* online(): it is useless to try again on this node. */
    DRIVER_NOWHERE,      /* online(): it is useless to try again on any node. */
    DRIVER_STAYS_ONLINE, /* offline(): the stop failed or was refused; the resource runs on. */
    DRIVER_ENDED,        /* While online: the resource stopped on its own; no failure. */
    DRIVER_BROKEN,       /* A thorough check(): the failure is certain, so no recheck follows. */
};

enum driver_news {
    DRIVER_READY = 1,   /* A new driver process accepts calls, and has discarded earlier ones. */
    DRIVER_ANSWER,      /* value: enum driver_outcome; code, text */
    DRIVER_EVENT,       /* An outcome as in DRIVER_ANSWER, while no call is in progress. */
    DRIVER_PROGRESS,    /* value: how many ms may pass until the next message; text */
    DRIVER_PID,         /* value: the process id to show to users */
    DRIVER_EMBEDDED,    /* A part within the resource has failed (value 1) or recovered (0); text */
    DRIVER_LOCKED,      /* value: 1 locked, 0 unlocked; text: the reason */
    DRIVER_NOTICE,      /* value: topic; code: enum notice_level; text, or "" to drop the notice */
    DRIVER_GUARD,       /* Reports the disk protection; value, code, text: struct disk_report. */
    DRIVER_WATCHDOG,    /* Asks the monitor process to arm the watchdog. DRIVER_REPLY follows. */
    DRIVER_SUSPENDABLE, /* May the resource be frozen? value, text: struct suspendability. */
    DRIVER_LISTENS,     /* The clone instance wants notify actions. */
    DRIVER_UNPROVED,    /* The service was started, but may not be ready. */
    DRIVER_GUEST_USE,   /* value: the guest's memory in MiB; text: its links */
    DRIVER_HELPER,      /* code: enum driver_helper; value: its process id, or 0 */
    DRIVER_TIMING,      /* value: for how many ms the driver times something outside a call */
    DRIVER_GUEST_FILES, /* value: enum guest_files */
    DRIVER_NEXT_ROUND,  /* value: in how many ms this message is due again; 0: it is not */
};

/* Processes that work for a resource, but are neither its service nor started by its driver. */
enum driver_helper {
    HELPER_MANAGER, /* The daemon that the driver asks: libvirtd, systemd, a container engine. */
    HELPER_WORKER,  /* A process that the manager has started for the present step. */
    HELPER_COMMAND, /* A command that the manager runs beside that one, such as ExecStop=. */
    DRIVER_HELPERS
};

enum notice_level { NOTICE_INFO, NOTICE_WARNING };

enum { DRIVER_TEXT_BYTES = 496, DRIVER_TOPICS = 4 };

struct driver_message {
    uint32_t news;
    uint32_t number; /* Number of the current call, or of the last one. */
    uint32_t value;
    uint32_t code;
    char text[DRIVER_TEXT_BYTES];
};

struct driver_reply {
    uint32_t verb; /* Always DRIVER_REPLY. */
    uint32_t code;
    char text[DRIVER_TEXT_BYTES];
};

enum {
    /* A driver counts as hung after this much silence in a call, beyond any announced wait. */
    DRIVER_SILENCE_MS = 10000,
    /* DRIVER_NEXT_ROUND comes at most this often, so it may be this late. */
    DRIVER_ROUND_MS = 1000,
    /* After this many drivers in a row have crashed or hung, the resource fails. */
    DRIVER_TRIES_MAX = 3,
    /* A resource fails if its driver sends more messages than this in one second of one call. */
    DRIVER_MESSAGES_MAX = 1000,
};

#endif
