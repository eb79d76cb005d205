/* The results of the proof of a store (proof.h). */
#ifndef HOLDFAST_NODE_CALLS_WITNESS_SETUP_FINDINGS_H
#define HOLDFAST_NODE_CALLS_WITNESS_SETUP_FINDINGS_H

#include "node/quorum/witness/pair/store.h"

enum proof_outcome {
    PROOF_PASSED,
    PROOF_REQUEST_FAILED, /* The `last` result of the side `failed` has the problem. */
    PROOF_NODE_SILENT,    /* The peer has not answered. */
    PROOF_TWO_WINNERS,    /* An object was created twice, or the nodes read different ones. */
};

/* The node that runs the proof, and the other. */
enum { SIDE_OWN, SIDE_PEER, SIDE_COUNT };

struct store_findings {
    enum proof_outcome outcome;
    unsigned failed;  /* A side. */
    bool is_prepared; /* The base was created. */
    struct store_side {
        uint32_t node;
        struct store_result last; /* Of the node's last trial or check. */
        unsigned delay_ms;        /* The median time of an uncontested claim. */
    } sides[SIDE_COUNT];
};

#endif
