/* Reads the answer of operation.get with `ended`, for all clients. The cluster decides a call's
 * outcome (docs/reference/operations.md, "Outcomes"); a client only reports that. Any thread. */
#ifndef HOLDFAST_CLIENTS_COMMON_OUTCOME_H
#define HOLDFAST_CLIENTS_COMMON_OUTCOME_H

#include "base/value.h"

enum outcome_stage {
    /* The node has no outcome of the call: it runs 0.1.0, or no longer keeps the outcome. Only then
     * may a client rely on the present state. */
    STAGE_MISSING,
    STAGE_UNDER_WAY,
    STAGE_WATCHED, /* The state is reached, and a service must stay Online for a few seconds. */
    STAGE_DECIDED,
};

/* A client's timeout does not count STAGE_WATCHED: a wait may take this much longer. */
enum { WATCHED_MS_MAX = 5000 };

/* Return whether a refusal of the call with `code` means STAGE_MISSING. */
bool outcome_is_missing(uint32_t code);
/* Get the stage of the call that `answer` is about. NULL stands for such a refusal. */
enum outcome_stage outcome_stage(const struct value *answer);
/* Return whether the object's state is enough to explain why the call has failed. The state does
 * not show a cancel, a lost owner, a stop that was cut short, or a VM's lost memory. */
bool outcome_shows_in_state(const struct value *answer);
/* Return whether `answer` is about a whole drain. A node without that outcome answers with one of
 * the drain's moves. */
bool outcome_is_of_drain(const struct value *answer);

#endif
