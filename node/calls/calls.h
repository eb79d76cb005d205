/* Connects the handlers of all calls to the API server. */
#ifndef HOLDFAST_NODE_CALLS_CALLS_H
#define HOLDFAST_NODE_CALLS_CALLS_H

#include "node/calls/server/api.h"

extern const struct api_calls node_calls;

#endif
