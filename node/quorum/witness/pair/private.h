/* Shared only by tiebreaker.c (the steps of a round), observe.c (the facts), record_writer.c,
 * standing.c (the standing check), exchange.c (messages) and status.c. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_PRIVATE_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_PRIVATE_H

#include "consensus/third_vote.h"
#include "net/loop_timer.h"
#include "node/host/config/config.h"
#include "node/quorum/membership/seating.h"
#include "node/quorum/witness/pair/path.h"
#include "node/quorum/witness/pair/record.h"
#include "node/quorum/witness/pair/status.h"
#include "node/quorum/witness/pair/store.h"
#include "node/quorum/witness/pair/tiebreaker.h"
#include "node/replica/replica.h"

/* The result of a node's last use of the store or of the fence devices. */
struct health {
    bool is_known, has_lost_claims;
    unsigned delay_ms;
    char problem[TIEBREAKER_PROBLEM_BYTES_MAX + 1];
};

/* A request to the store or a barrier, and the round that it is for. */
struct errand {
    bool is_running;
    struct round_record of;
    bool writes; /* The request is a claim, or a check that writes. */
};

/* Times are by clock_boot_ms(), unless they say otherwise. */
struct tiebreaker {
    struct tiebreaker_config config;
    struct consensus *consensus;
    struct store *store;
    struct fence_claim *fence_claim;
    struct loop_timer timer;
    bool closing;

    struct round round;
    struct seat seat;
    struct record_file file; /* As stored; the setting's kind is NONE if there is no file. */
    struct {
        uv_work_t work;
        bool is_running, is_new, removes, is_for_key;
        struct record_file file;
        uint32_t code; /* Of the last attempt. */
        uint64_t began_ms, retry_ms;
    } write;
    /* The setting with a key that has yet to be stored; its kind is NONE if there is none. */
    struct tiebreaker_setting rekeyed;

    uint64_t started_ms, looked_ms;
    /* For how long this process has seen no Raft message, no datagram, and no decision. */
    uint64_t raft_silence_ms, datagram_silence_ms, stuck_ms;
    enum { STOP_NONE, STOP_NOTHING_RUNS, STOP_HANDS_OVER } stop;
    uint64_t hand_over_ms;
    bool needs_vote;
    struct errand claim, barrier;
    uint64_t next_claim_ms;
    unsigned failed_claims;

    struct errand check;
    uint64_t next_check_ms, next_write_ms, check_began_ms;
    bool has_failed_write; /* Only a write can show that the store works again. */
    uint64_t checked_ms;   /* When the last finished check began. */
    struct {               /* The check of the way to the other node's fence devices. */
        uv_work_t work;
        bool is_running;
        uint64_t settings; /* The fence_settings_digest() that it was last begun for. */
        struct name_files files;
        char problem[STORE_PROBLEM_BYTES_MAX + 1];
    } path;
    struct health health;
    uint64_t checks_wanted; /* Counts the calls of tiebreaker_check_now(), for the peer. */

    struct {
        struct health health;
        bool is_armed;
        uint64_t heard_ms, checks_wanted;
    } peer;
    uint64_t told_ms, told_digest;

    enum tiebreaker_phase phase;
    uint64_t phase_since_ms; /* Wall clock. */
};

static inline const struct config_timing *tiebreaker_timing(const struct tiebreaker *t)
{
    return &t->config.file->timing;
}

static inline bool tiebreaker_is_by_fencing(const struct tiebreaker *t)
{
    return t->file.setting.kind == TIEBREAKER_FENCING;
}

/* ---------------------------------------------------------------- tiebreaker.c */

/* Take all steps that are due. Never call this from a callback of Raft. */
void tiebreaker_look(struct tiebreaker *t);

/* ------------------------------------------------------------------- observe.c */

/* Get the other voter, or before it votes the only other server; 0: there is none. */
uint32_t tiebreaker_find_peer(const struct tiebreaker *t);
/* Return whether this node has a record for the third voter of the newest configuration. */
bool tiebreaker_has_record(const struct tiebreaker *t);
/* Return whether the third voter and this node both vote. */
bool tiebreaker_votes_in_pair(const struct tiebreaker *t);
void tiebreaker_measure_silence(struct tiebreaker *t, uint64_t now);
/* Return whether nothing at all has come from the other node for a lease. */
bool tiebreaker_peer_is_long_silent(const struct tiebreaker *t);
/* Return whether the other node is up and is heard, and is neither stopping nor being fenced. */
bool tiebreaker_peer_stays(const struct tiebreaker *t);
/* Return whether the other node should win a race, because this node has more outdated data,
 * which it could not serve, or else because fewer groups would then have to move.
 * Both nodes come to the same result. */
bool tiebreaker_yields_to_peer(const struct tiebreaker *t);
bool tiebreaker_has_dead_port(const struct tiebreaker *t);
bool tiebreaker_has_reason_to_fence(const struct tiebreaker *t);
/* Get the setting that the third voter belongs to, if the state has it. */
const struct tiebreaker_setting *tiebreaker_find_setting_of(const struct tiebreaker *t,
                                                            const struct third_voter *third);
struct round_facts tiebreaker_observe(const struct tiebreaker *t, uint64_t now);

/* ------------------------------------------------------------- record_writer.c */

/* Carry out ROUND_WRITE. */
void record_writer_begin(struct tiebreaker *t, uint64_t now);
/* Repeat a write that has failed, store a new key, or remove a file that is no longer needed. */
void record_writer_go_on(struct tiebreaker *t, uint64_t now);

/* ------------------------------------------------------------------ standing.c */

/* Ask the store about the present round. `done` gets `t`. */
void tiebreaker_ask_store(struct tiebreaker *t, struct errand *errand, enum store_action action,
                          store_done done);
/* Take in what the store has answered to `errand`, and end the errand. */
void tiebreaker_on_store_result(struct tiebreaker *t, struct errand *errand,
                                const struct store_result *result);
void tiebreaker_set_problem(struct tiebreaker *t, const char *problem);
void standing_check_if_due(struct tiebreaker *t, uint64_t now);

/* ------------------------------------------------------------------ exchange.c */

void exchange_start(struct tiebreaker *t);
/* Tell the peer this node's record and health, if they have changed or a pulse has passed. */
void exchange_tell_if_due(struct tiebreaker *t, uint64_t now);
bool exchange_hears_peer(const struct tiebreaker *t);

/* -------------------------------------------------------------------- status.c */

/* Bring `phase` and `seat` up to date. */
void tiebreaker_update_status(struct tiebreaker *t);

#endif
