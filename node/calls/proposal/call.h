/* Answers group.propose. The node that has the service looks at it in a process of its own, and the
 * node that was called makes the proposal. Loop thread.
 *
 *   peer.discover  {service, services, without, directories, storage, watch_ms}  ->  as in
 * resources/inspect/discovery/protocol.h */
#ifndef HOLDFAST_NODE_CALLS_PROPOSAL_CALL_H
#define HOLDFAST_NODE_CALLS_PROPOSAL_CALL_H

#include "net/rpc/rpc.h"
#include "node/calls/server/request.h"

void proposal_serve(const struct request *r);
void proposal_serve_peer(const struct request *r);
/* Run `holdfast-monitor VERB` with `input`, which is taken. `done` gets its answer once, perhaps
 * from inside. The code is never a transient one, since a client would then ask another node. */
void discovery_run(struct api *api, const char *verb, struct message *input, rpc_done done,
                   void *data);
/* Kill the processes that still look at a service. Their calls fail. */
void discoveries_close(struct api *a);

#endif
