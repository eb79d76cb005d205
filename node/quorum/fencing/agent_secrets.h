/* Reads the secret parameters of a fence agent's call that are given as "file:/path".
 *
 * Each reading has a thread of its own. It does not use libuv's pool: a file on a hanging disk
 * would take one more thread of the pool with each attempt to fence, until the Raft log could not
 * be written. Loop thread only. */
#ifndef HOLDFAST_NODE_QUORUM_FENCING_AGENT_SECRETS_H
#define HOLDFAST_NODE_QUORUM_FENCING_AGENT_SECRETS_H

#include "node/quorum/fencing/fence_agent.h"

struct agent_secrets;

bool fence_call_uses_secret_files(const struct fence_call *call);

/* Receives the fence agent `call` with the secret files' contents in place of their paths, and its
 * remaining timeout. NULL: `outcome` and `why` describe the failure. Arguments are borrowed. */
typedef void (*fence_files_done)(const struct fence_call *call, enum fence_outcome outcome,
                                 const char *why, void *data);

/* Read the secret files that the fence agent `call` (copied) refers to. `done` is called once,
 * later, within the call's timeout. */
struct agent_secrets *agent_secrets_read(uv_loop_t *loop, const struct fence_call *call,
                                         fence_files_done done, void *data);
void agent_secrets_cancel(struct agent_secrets *f); /* `done` is not called. */

#endif
