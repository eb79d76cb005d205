/* Has each node that would run a resource rehearse the take-over of the data that it has. The
 * resource need not exist. Loop thread.
 *
 * There are two rounds of the type's could_start() (resources/driver/standby_question.h). The
 * second gets what all nodes have printed in the first, so only the driver compares the nodes.
 * That text may be private, and reaches no client.
 *
 *   peer.take_over  {question}  ->  {output} */
#ifndef HOLDFAST_NODE_CALLS_SERVER_TAKE_OVER_H
#define HOLDFAST_NODE_CALLS_SERVER_TAKE_OVER_H

#include "node/calls/server/request.h"

/* Answer resource.rehearse_take_over. A node that gives no result gets an `unchecked` finding. */
void take_over_serve(const struct request *r);
void take_over_serve_peer(const struct request *r);

#endif
