/* Outcomes: how a client's call finished. The cluster decides this once, and every client reads it.
 * The calls are online, offline and move of a group, online, offline and restart of a resource, and
 * the drain of a node. rules/calls/call_outcome.h has the rules. Included by groupmgr.h. */
#ifndef HOLDFAST_GROUPMGR_OUTCOMES_H
#define HOLDFAST_GROUPMGR_OUTCOMES_H

#include "groupmgr/objects.h"

enum {
    OUTCOMES_KEPT = 4096, /* Outcomes of finished calls; the oldest is dropped first. */
    /* Time for which a service that cannot report when it is ready must stay Online before the call
     * is done. It is shorter after a move, since the service ran before. */
    OUTCOME_START_PROOF_MS = 3000,
    OUTCOME_MOVE_PROOF_MS = 1000,
};

enum outcome_result {
    OUTCOME_OPEN, /* Not decided yet. */
    OUTCOME_DONE,
    OUTCOME_FAILED,
    OUTCOME_CANCELLED, /* By a client. */
    OUTCOME_ABORTED,   /* The owner was lost, or another operation took the call's place. */
};
const char *outcome_result_name(enum outcome_result r); /* "done" */

/* Faults during a call, in ascending order of severity. The outcome keeps the first fault of the
 * most severe kind. */
enum fault_kind {
    FAULT_NONE,
    FAULT_ENDED,  /* A resource stopped on its own. */
    FAULT_FAILED, /* A resource failed. A restart or failover may still fix that. */
    FAULT_STAYED, /* A resource could not be stopped, and runs on. */
    /* The following are final: the call fails whatever state is reached. */
    FAULT_STOP,       /* A resource has stopped, but not as instructed. */
    FAULT_STATE_LOST, /* A resource runs, but without the state that it was to resume. */
};
const char *fault_kind_name(enum fault_kind k); /* "state-lost"; FAULT_NONE: "". */

struct outcome_fault {
    enum fault_kind kind;
    uint32_t code;
    uint32_t node;  /* Where it happened. */
    char *resource; /* Name at that time; NULL with FAULT_NONE. */
    char *text;     /* The handler's message; may be NULL. */
};

struct outcome {
    uint64_t id; /* Index of the call's command. */
    enum command_kind call;
    uint64_t group;    /* Id; 0 for a drain. */
    uint64_t resource; /* Id; 0: the call is for the whole group. */
    char *name;        /* Name of the group, or of the drained node, at the time of the call. */
    uint32_t target;   /* Node that the call named; else 0. */
    uint32_t source;   /* Node that must be left, by a drain or a move without a target; else 0. */
    uint64_t since_ms;
    const struct authorship *by;

    enum outcome_result result;
    uint32_t code; /* 0 while open, and if done. */
    /* Why the call's operation finished, or what aborted the call; CAUSE_NONE while it runs. */
    enum cause cause;
    struct outcome_fault fault;
    uint32_t owner;         /* Of the group, when the call finished. */
    enum group_state state; /* Likewise. */
    uint64_t ended_ms;      /* When the result was reached, before any wait for a proof. */
    uint64_t decided_ms;
};

/* Find the outcome of the call with this index. NULL: that command was no such call, it was
 * refused, or its outcome is no longer kept. Below KEPT_OUTCOMES_LEVEL, snapshots have no outcomes:
 * a replica then knows only those of the calls that it has applied itself. */
const struct outcome *cluster_outcome(const struct cluster *c, uint64_t id);
/* Get the kind of operation that the call asks for; a drain asks for moves. */
enum operation_kind outcome_operation_kind(const struct outcome *o);

/* Return whether `r` runs without the state that it was to resume, and no client has acknowledged
 * that yet by an online call. `status_code` and `status_text` have the details. */
bool resource_has_lost_state(const struct resource *r);

#endif
