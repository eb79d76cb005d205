/* Calls a fence agent once. Agents are programs such as those of the Debian package `fence-agents`.
 *
 * The protocol is ClusterLabs' FenceAgentAPI: "name=value" lines on standard input, the last of
 * them the action; the exit status is the answer. For `status` and `monitor` 0 means on
 * (reachable), 2 means off, and any other status is a failure. For other actions 0 means done. A
 * timeout is a failure, never a success.
 *
 * An agent may say that it has done something and be wrong. So the caller asks for the status
 * afterwards (node/quorum/fencing/fence.h).
 *
 * The agent runs as an errand (subprocess.h). When this process dies, the kernel kills the agent
 * (setpriv --pdeathsig): an agent must not go on switching power when no one waits for it. Of its
 * output only the last line is kept, at most FENCE_TEXT_MAX bytes of it. The values of all
 * parameters that may not be shown (base/secret.h) are redacted from that line. If such a value
 * is "file:/path", that file is read first, within the call's time. Loop thread only.
 *
 * The commands of a service, such as its CheckCommand, share no code with this (guardian.h). They
 * run under the service's guardian, which forks without libuv, and their output goes to the
 * service's log. A check has no time limit of its own: if it exceeds the resource's limit, the
 * whole service is killed. When an agent's time is over, only the agent is killed, and its output
 * is part of the answer. Agents and commands have only one thing in common: each program gets a
 * session of its own. */
#ifndef HOLDFAST_NODE_QUORUM_FENCING_FENCE_AGENT_H
#define HOLDFAST_NODE_QUORUM_FENCING_FENCE_AGENT_H

#include <stdint.h>
#include <uv.h>

enum { FENCE_TEXT_MAX = 200, FENCE_PARAMETERS_MAX = 64, FENCE_WHOLE_MAX = 256 << 10 };

enum fence_outcome {
    FENCE_DONE,    /* Exit status 0: done. For the actions `status` and `monitor`: on. */
    FENCE_OFF,     /* Exit status 2 for the actions `status` and `monitor`: off. */
    FENCE_FAILED,  /* Any other result. */
    FENCE_TIMEOUT, /* Killed at the end of its time. */
};
const char *fence_outcome_name(enum fence_outcome o); /* "done", "off", ... */

struct fence_parameter {
    const char *name, *value;
};

/* Borrowed during fence_agent_start(). */
struct fence_call {
    const char *agent;  /* A program of /usr/sbin ("fence_ipmilan"), or an absolute path. */
    const char *action; /* "off", "on", "reboot", "status", "monitor", "metadata". */
    const char *node;   /* Sent as `nodename`; NULL: not sent. */
    const struct fence_parameter *parameters;
    unsigned parameter_count;
    unsigned timeout_ms; /* Time from the start to the end of the output; not 0. */
    /* Give done() all of the standard output as it is, up to FENCE_WHOLE_MAX bytes, instead of the
     * last line. For the action `metadata`, which takes no parameters. */
    bool whole;
};

/* Return whether this node has such a program. */
bool fence_agent_exists(const char *agent);

struct fence_agent;
/* Called once, at the end of the call. `text` is one line, or the whole output with `whole`; "" if
 * the agent said nothing. */
typedef void (*fence_agent_done)(enum fence_outcome outcome, const char *text, void *data);

/* Start the agent. Returns 0, and done() is called later, from the loop. On an error nothing was
 * started, and done() is not called: ERROR_INVALID_PARAMETER if the protocol cannot carry a
 * parameter, ERROR_FILE_NOT_FOUND or another code if the agent cannot be run. */
[[nodiscard]] uint32_t fence_agent_start(uv_loop_t *loop, const struct fence_call *call,
                                         fence_agent_done done, void *data,
                                         struct fence_agent **ret);
/* Kill the agent; done() is not called. `f` is freed once the loop has run. */
void fence_agent_cancel(struct fence_agent *f);

#endif
