/* A model of a mirror on two nodes: DRBD (mirror_drbd.h), the cluster, a service that writes, and
 * the drivers. Those take the steps that the real mirror_next_step() chooses, with the effects of
 * resources/types/mirror/round.c. Pure.
 *
 * The model leaves out these *gaps*, in which a mirror can lose writes. Each takes two faults, of
 * which one is a disk's. In the first four, both come within one round of a driver.
 *
 * 1. The only disk with some write fails before the other copy is marked. DRBD may then take the
 *    other disk for up to date.
 * 2. A primary's disk fails while a write waits for the lost peer. DRBD may then report success.
 * 3. A primary without a disk writes to a marked peer, and its driver cannot void the marks next.
 * 4. A copy's disk fails while its mark for the peer is on its way. The mark may then commit after
 *    the peer has got writes that this disk lacks.
 * 5. A resync is cut off when only the target has finished. The source writes on, and DRBD begins
 *    no new generation for that. Then the source's disk fails, and it meets the peer before its
 *    driver has disconnected it.
 * 6. After such a resync, the source's disk fails between the next handshake and the next resync.
 *    DRBD has then forgotten that the peer is behind.
 *
 * An old image of a disk never coincides with a recovery of the cluster, after which DRBD alone
 * compares the disks. The model has no change of Disks, no mark that an operator sets, and no keys.
 */
#ifndef HOLDFAST_TESTS_UNIT_RESOURCES_MIRROR_WORLD_H
#define HOLDFAST_TESTS_UNIT_RESOURCES_MIRROR_WORLD_H

#include <stdio.h>

#include "tests/unit/resources/mirror_drbd.h"

constexpr int NOBODY = -1;

/* A safeguard that the model leaves out, to show that the search would notice its lack. */
enum flaw {
    FLAW_NONE,
    FLAW_NO_FREEZE,
    FLAW_ANY_MARK_WILL_DO,
    FLAW_MARK_NEEDS_NO_COMMIT,
    FLAW_UNMARKS_WITHOUT_FREEZE,
    FLAW_REMOVAL_NAMES_NO_VALUE,
    FLAW_TRUSTS_EVERY_DISK,
    FLAW_CONNECTS_TO_FROZEN_PRIMARY,
    FLAW_MARKS_OUTLAST_RECOVERY,
    FLAW_MARKS_OUTLAST_PRIMARY_DISK,
    FLAW_TAKES_OLD_COPY,
};

struct mark {
    enum drbd_mark kind;
    unsigned serial; /* Each value that is written differs from all others. */
};

/* The replicated state. */
struct mirror_cluster {
    struct mirror_member {
        struct mark mark;
        bool accepts_loss, discards;
        struct mirror_report {
            bool exists, has_score, is_primary, is_blank, lacks_disk, has_old_copy;
        } report;
    } members[2];
    bool has_record, is_seeding, marks_are_current;
    int promoted; /* The node whose promotion runs, starts or stops. */
};

struct mark_request {
    bool exists;
    int subject;
    struct mark old, new;
};

/* The memory of a driver process. */
struct mirror_driver {
    struct mirror_facts facts;
    struct mirror_cluster view;
    bool has_chosen; /* `step` follows from `facts`, and has not been taken yet. */
    enum mirror_step step;
    uint32_t paused_steps;
    bool had_disk, is_stalled;
};

struct mirror_node {
    bool is_off, is_paused, lacks_lease, is_declared_down;
    bool copy_runs, service_runs;
    enum mirror_goal goal;
    struct mirror_driver driver;
    bool was_detached_clean;
    bool is_new; /* The node was replaced, and has not used its disk since. */
    bool lags;   /* The node's replica has stayed at `replica`. */
    struct mirror_cluster replica;
    unsigned late_countdown; /* The request for a mark that takes it to 0 gets no answer. */
    struct mark_request late_request; /* The driver has given it up, but it may still commit. */
};

struct mirror_world {
    enum flaw flaw;
    FILE *story; /* Gets the events; may be null. */
    struct drbd_pair drbd;
    struct mirror_cluster cluster, backup;
    struct mirror_node nodes[2];
    bool link_is_cut;
    unsigned write_count, mark_count;
    write_set acknowledged;     /* Without the writes whose loss an operator has accepted. */
    write_set set_aside[2];     /* Those writes, until the operator lets that disk discard them. */
    bool may_need_operator;     /* Something has happened that the mirror need not repair. */
    const char *broken_promise; /* Null while all is well. */
};

/* What a node's driver does: mirror_driver.c. */
bool copy_can_run(const struct mirror_world *w, int n);
void copy_replace_driver(struct mirror_world *w, int n);
bool copy_gather_facts(struct mirror_world *w, int n);
bool copy_take_step(struct mirror_world *w, int n);
bool copy_fail_step(struct mirror_world *w, int n);
bool copy_run_round(struct mirror_world *w, int n);
bool copy_end_pauses(struct mirror_world *w, int n);
/* Apply a request of the node `writer`, and return whether the cluster reports success. */
bool mirror_apply_request(struct mirror_world *w, int writer, struct mark_request request);

/* All that can happen: mirror_world.c. */
enum event_class { EVENT_ROUTINE, EVENT_PART_OF_ROUND, EVENT_FAULT, EVENT_REPAIR };
struct event_type {
    enum event_class class;
    unsigned weight; /* How often it is tried, compared with the others of its class. */
    const char *text;
    /* Returns false, and does nothing, if it cannot happen to node `n` now. */
    bool (*happen)(struct mirror_world *w, int n);
};
extern const struct event_type mirror_events[];
extern const unsigned mirror_event_count;

extern const char mirror_lost_write[]; /* One of the values of `broken_promise`. */

/* Make two running copies with blank disks. */
struct mirror_world mirror_world_make(enum flaw flaw);
/* Try an event, and then check the promises. */
bool mirror_world_try(struct mirror_world *w, const struct event_type *event, int n);
/* Repair everything, and check that the copies come to be in sync, with one of them promoted. */
void mirror_world_heal(struct mirror_world *w);
/* Cut a node's power permanently, and check that the other is promoted if both were in sync. */
void mirror_world_lose_node(struct mirror_world *w, int n);

#endif
