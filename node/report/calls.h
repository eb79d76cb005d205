/* node.report and peer.report: a client may ask any node for any node's part of a bug report.
 * Neither call reads through the Raft log, so both work without a quorum. Loop thread. */
#ifndef HOLDFAST_NODE_REPORT_CALLS_H
#define HOLDFAST_NODE_REPORT_CALLS_H

#include "node/server/request.h"

void serve_report(const struct request *r);

#endif
