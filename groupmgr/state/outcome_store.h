/* Keeps the outcomes of calls (outcomes.h): all open ones, and the last OUTCOMES_KEPT that are
 * decided. Private to groupmgr.
 *
 * Invariant: no rule reads an outcome, except those that decide outcomes. So outcomes can be kept
 * at every functional level without changing what older builds compute. From KEPT_OUTCOMES_LEVEL
 * they are part of snapshots and digests; replicas may have different ones until then. So those
 * that a replica has on entering that level become `local`: they are still decided and shown, but
 * stay out of snapshots and digests, and have no effect on later outcomes. */
#ifndef HOLDFAST_GROUPMGR_STATE_OUTCOME_STORE_H
#define HOLDFAST_GROUPMGR_STATE_OUTCOME_STORE_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

enum call_phase {
    CALL_WAITS, /* The call's operation is queued. */
    CALL_RUNS,
    CALL_SETTLES, /* The operation has finished; a recovery or a proof may be under way. */
};

/* A group at one point of the present command. */
struct group_moment {
    unsigned position; /* Number of the command's events before that point. */
    enum group_state state;
    uint32_t owner; /* 0: there is no such point. */
};

struct outcome_record {
    struct outcome outcome;
    bool local; /* See the invariant above. */
    /* The rest of the state of an open outcome. */
    enum call_phase phase;
    bool forced;       /* The call asked for termination. */
    bool instructed;   /* The call has instructions. */
    bool stopping;     /* The call's resource has yet to stop; or its online moves the group. */
    bool in_doubt;     /* The requested state has not been seen since the last fault. */
    bool lost_part;    /* A member has dropped out of its set's operation, which goes on. */
    uint64_t proof_ms; /* cluster_call_ms() until which the services must stay Online; 0: none. */

    /* Valid only within one command. */
    bool noted; /* In the list `noted` of the store. */
    bool lost;  /* The group's owner was lost. */
    bool terminated; /* The forced stop has finished. Another operation may restart the resource. */
    struct {
        uint32_t code;
        uint32_t node;
        enum cause cause;
        bool gives_way;
        bool has_moved;       /* This event or an earlier one was a step of a move. */
    } last;                   /* The last event that named the call's operation. */
    struct group_moment rest; /* When the group ceased to be Pending after the operation. */
    struct outcome_record *next_noted;

    uint64_t digest;                    /* As counted in the store's sum. */
    struct outcome_record *prev, *next; /* Among the open ones, or among the decided ones. */
    struct outcome_record *next_of_group;
    UT_hash_handle by_id;
};

struct outcome_store {
    struct outcome_record *by_id;
    struct outcome_record *open;    /* By id. */
    struct outcome_record *decided; /* In the order of their decisions. */
    unsigned decided_count;
    struct outcome_record *decided_local; /* Freed when `decided` is full. */
    unsigned local_count;                 /* Open and decided. */
    unsigned instructed_count;            /* Of the open ones. */
    struct open_calls *by_group;
    struct outcome_record *noted, *noted_last; /* To be checked before the command ends. */
    uint64_t proof_ms;                         /* Earliest end of a proof; 0: none. */
    uint64_t sum;                              /* Of the digests. */
};

void outcomes_init(struct cluster *c);
void outcomes_release(struct cluster *c);
/* Make all outcomes local. Call this once, on entering KEPT_OUTCOMES_LEVEL. */
void outcomes_make_local(struct cluster *c);

/* Add an open outcome, whose id is higher than all others. Takes the strings of `o`. */
struct outcome_record *outcome_insert(struct cluster *c, const struct outcome *o);
/* Get the first open outcome of the group with this id (0: of the drains); `next_of_group` leads to
 * the others, by id. */
struct outcome_record *outcomes_of_group(const struct cluster *c, uint64_t group);
/* Update the store after a change of `o`. If `o` has got a result, it moves to the decided ones,
 * and the oldest of these may be freed. */
void outcome_update(struct cluster *c, struct outcome_record *o);
/* Compute the store's `proof_ms` again. */
void outcomes_update_proof_deadline(struct cluster *c);
/* Get the stamp at which the first proof ends; UINT64_MAX: none is under way. */
uint64_t outcomes_next_deadline(const struct cluster *c);

uint64_t outcomes_digest(const struct cluster *c);
void outcomes_write(const struct cluster *c, struct field_writer *w);
bool outcomes_read(struct cluster *c, struct field_reader *r);

#endif
