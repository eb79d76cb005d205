/* Shared by host.c and host_step.c. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_DISK_PRIVATE_H
#define HOLDFAST_NODE_QUORUM_WITNESS_DISK_PRIVATE_H

#include "base/bytes.h"
#include "base/os/spawn.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/quorum/witness/disk/host.h"

/* Stays valid when an upgrade replaces the program's file. */
#define OWN_PROGRAM "/proc/self/exe"

struct witness_host {
    struct witness_host_config config;
    struct consensus *consensus;
    uv_timer_t timer;

    struct spawn arbiter;
    uint64_t spawned_ms;
    uint64_t polled_ms; /* When the arbiter process last polled, or else became needed. */
    /* From the arbiter's last poll: this node is trying to take the disk, or may give it up. */
    bool challenges, may_yield;
    bool has_file;                      /* The data directory names a witness disk. */
    char uuid[WITNESS_UUID_DIGITS + 1]; /* UUID of the witness that the arbiter can run, or "". */

    uint64_t misplaced_ms; /* Since when the other node is the better witness host; 0: it is not. */
    uint64_t gave_ms;      /* When the witness was last handed over; 0: that move has succeeded. */
    uint64_t stopping_ms;  /* When this node began to stop; 0: it is not stopping. */
    bool has_left;         /* The stop no longer waits for the witness. */
    uint64_t passed_ms;    /* In the witness daemon: time of its last leadership transfer. */

    struct subprocess *step; /* The process of the running disk setup step, or NULL. */
    struct rpc_request *request;
    struct bytes input, output;
};

#endif
