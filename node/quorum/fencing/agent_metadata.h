/* Reads what a fence agent says about itself: the XML that its action `metadata` prints
 * (FenceAgentAPI).
 *
 * Reads only the few attributes that are needed. If they are missing, or the text is not metadata,
 * no times are known. Pure. */
#ifndef HOLDFAST_NODE_QUORUM_FENCING_AGENT_METADATA_H
#define HOLDFAST_NODE_QUORUM_FENCING_AGENT_METADATA_H

#include "node/quorum/fencing/fence_agent.h"

/* A fence agent's delays and timeouts in seconds, and its number of retries. The members are named
 * after the agent's parameters. */
struct fence_times {
    bool known; /* The agent has a power_timeout. Otherwise the times below mean nothing. */
    unsigned delay, login_timeout, shell_timeout, power_timeout, power_wait, retry_on;
};

struct fence_metadata {
    struct fence_times times;
    /* An action of the agent must run on the node that is fenced (on_target), so the agent cannot
     * switch off a node that is lost. */
    bool on_target;
    /* The agent has the action `off`, but not `status`: it cannot confirm that a node is off. */
    bool lacks_status;
    /* The agent closes a switch's port, and leaves the node running. Such an agent asks for
     * "unfencing", by `automatic` on its action `on`. */
    bool is_fabric;
};

void fence_metadata_read(const char *text, struct fence_metadata *ret);

/* Get the timeout for running a fence agent's `action`, in ms: startup time plus the agent's delays
 * and timeouts. Values in `parameters` override the agent's defaults. The result is at least
 * `least_ms`. */
unsigned compute_fence_agent_timeout_ms(const struct fence_times *t, const char *action,
                                        const struct fence_parameter *parameters, unsigned count,
                                        unsigned least_ms);

#endif
