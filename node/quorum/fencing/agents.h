/* Metadata of this node's fence agents, as their action `metadata` reports it: how long a call may
 * take, and whether they can be used here at all (node/quorum/fencing/agent_metadata.h).
 *
 * Starting an agent takes from a tenth of a second to seconds. So the daemon asks the agents in
 * advance, one after the other, and keeps their answers: only fencing just after the daemon's start
 * has to wait for them. An agent that does not answer is asked again a minute later. Loop
 * thread. */
#ifndef HOLDFAST_NODE_QUORUM_FENCING_AGENTS_H
#define HOLDFAST_NODE_QUORUM_FENCING_AGENTS_H

#include <stdint.h>
#include <uv.h>

#include "groupmgr/groupmgr.h"
#include "node/quorum/fencing/fence_agent.h"

struct fence_agents;
struct sink;

struct fence_agents *fence_agents_open(uv_loop_t *loop);
/* Cancel all metadata queries; pending checks fail with ERROR_CLUSTER_NODE_SHUTTING_DOWN. */
void fence_agents_close(struct fence_agents *a);
void fence_agents_free(struct fence_agents *a); /* Call after the event loop has exited. */

/* Fetch the metadata of fence device `d`'s agent, unless it is cached or a query is running. */
void fence_agents_prefetch_metadata(struct fence_agents *a, const struct fence_device *d);

/* Get the timeout in ms for running `action` on fence device `d`: its FenceTimeout if that is set,
 * or else a value computed from the agent's metadata and `parameters`. Returns 0 while the metadata
 * is being fetched: call again soon. */
unsigned fence_agents_get_timeout_ms(struct fence_agents *a, const struct fence_device *d,
                                     const char *action, const struct fence_parameter *parameters,
                                     unsigned count);

/* Find out whether `d` only cuts a node off, and leaves it running. Returns false while the
 * metadata is being fetched: call again soon. */
bool fence_agents_get_is_fabric(struct fence_agents *a, const struct fence_device *d, bool *ret);

/* Find out whether `agent` can be used from this node. `done` is called exactly once, maybe before
 * this returns: with 0, ERROR_FILE_NOT_FOUND, or ERROR_NOT_SUPPORTED and the reason. An agent
 * without metadata can be used. With 0, `why` is the output of its action `metadata`, or NULL. */
typedef void (*fence_agents_checked)(uint32_t code, const char *why, void *data);
void fence_agents_check(struct fence_agents *a, const char *agent, fence_agents_checked done,
                        void *data);
/* Write the names of the installed fence agents, as an array of maps with the key `name`. */
void fence_agents_list(struct sink *s);
bool fence_agents_are_installed(void);

#endif
