/* Proves from both nodes that a store can decide between them.
 *
 * Each node must see the object that the other has created, and must fail to create it again. Then
 * both create the same objects at once, and must agree on the winner of each. Last, both run the
 * standing check. The proof leaves the base in the store, and if it fails, also its trials. Loop
 * thread. */
#ifndef HOLDFAST_NODE_CALLS_WITNESS_SETUP_PROOF_H
#define HOLDFAST_NODE_CALLS_WITNESS_SETUP_PROOF_H

#include "node/calls/witness_setup/findings.h"

struct api;

enum { PROOF_TRIALS = 11 }; /* The number of the last trial. */

enum proof_scope {
    PROOF_OF_NEW_STORE,
    PROOF_OF_PRESENT_STORE, /* Only the standing check, which changes nothing. */
};

/* `findings` is borrowed during the call. */
typedef void (*proof_done)(const struct store_findings *findings, void *data);

/* Begin a proof with the node `peer`. `setting` is borrowed until `done`, which is called exactly
 * once, never inside this call, and also if the daemon stops. */
void proof_start(struct api *a, const struct tiebreaker_setting *setting, uint32_t peer,
                 enum proof_scope scope, proof_done done, void *data);

#endif
