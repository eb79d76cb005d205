/* Reads what a fence agent says about itself: the XML that its action `metadata` prints
 * (FenceAgentAPI).
 *
 * Reads only the few attributes that are needed. If they are missing, or the text is not metadata,
 * no times are known. Pure. */
#ifndef HOLDFAST_NODE_FENCING_AGENT_METADATA_H
#define HOLDFAST_NODE_FENCING_AGENT_METADATA_H

#include <stdbool.h>

#include "node/fencing/fence_agent.h"

/* The times of one call in seconds, and the number of attempts. The names are those of the
 * agents' parameters. */
struct fence_times {
    bool known; /* The agent has a power_timeout. Otherwise the times below mean nothing. */
    unsigned delay, login_timeout, shell_timeout, power_timeout, power_wait, retry_on;
};

struct fence_metadata {
    struct fence_times times;
    /* An action of the agent must run on the node that is fenced (on_target), so the agent cannot
     * switch off a node that is lost. */
    bool on_target;
};

void fence_metadata_read(const char *text, struct fence_metadata *ret);

/* Get how long one call for `action` may take, in ms: a moment to start, plus the sum of the
 * agent's own waits. A value in `parameters` replaces the agent's default for that wait. The result
 * is at least `least_ms`. */
unsigned fence_call_ms(const struct fence_times *t, const char *action,
                       const struct fence_parameter *parameters, unsigned count, unsigned least_ms);

#endif
