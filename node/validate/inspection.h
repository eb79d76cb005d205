/* This node's part of one validation. A timer advances its checks until all are done, or it times
 * out. No check keeps a pointer into the state between two polls. Loop thread. */
#ifndef HOLDFAST_NODE_VALIDATE_INSPECTION_H
#define HOLDFAST_NODE_VALIDATE_INSPECTION_H

#include "node/inventory/lacks.h"
#include "node/server/server.h"
#include "node/validate/agreement.h"
#include "node/validate/fence_turn.h"
#include "node/validate/findings.h"

enum { VALIDATE_STEP_MS = 5, VALIDATIONS_MAX = 4 };

struct validator {
    struct api *api;
    struct inspection *inspections;
    struct probe *probes;
    unsigned rounds;
    struct fence_queue fence_queue;
    uint64_t last_claim; /* Numbers this node's claims in the leader's queue. */
};

/* Do what peer.validate with `params` asks for. `done` is called once: with the encoded answer, or
 * at once with NULL if too many inspections run. */
typedef void (*inspection_done)(const struct bytes *answer, void *data);
void inspection_start(struct validator *v, const struct value *params, inspection_done done,
                      void *data);

/* ------------------------------------------------------------- for the checks */

enum { CHECKS_MAX = 5 };

struct inspection {
    struct validator *validator;
    const struct api_config *config;
    const char *node; /* This node's name. */
    /* The results. */
    struct findings findings;
    struct arena *a; /* That of `findings`. */
    struct lacks guards, hashes, probes;
    struct agreement agreement;
    int64_t sync_ms; /* -1: not measured. */
    unsigned paths, resources, fence_devices;
    /* A check takes a hold for each callback that may come after its finish(). */
    unsigned holds;
    /* Private. */
    uv_timer_t timer;
    uint64_t index, asked_ms, begun_ms, limit_ms;
    const struct check *checks[CHECKS_MAX]; /* NULL: none, or it has finished. */
    void *states[CHECKS_MAX];
    inspection_done done;
    void *data;
    struct inspection *next;
};

struct check {
    void *(*start)(struct inspection *in); /* Returns the state, which is in `in->a`. */
    /* Return whether the check is done, or has waited long enough. */
    bool (*poll)(void *state, uint64_t elapsed_ms);
    /* Stop what still runs, and add a finding for all that has no result. Called once. */
    void (*finish)(void *state);
};
extern const struct check check_machine, check_boot, check_paths, check_resources, check_fencing,
    check_selinux;
extern const struct check check_services;

void inspection_drop(struct inspection *in);

static inline const struct cluster *inspection_state(const struct inspection *in)
{
    return replica_cluster(in->config->replica);
}

#endif
