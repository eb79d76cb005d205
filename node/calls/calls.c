#include "node/calls/calls.h"

#include "node/calls/handlers.h"
#include "node/calls/list.h"
#include "node/calls/risk.h"
#include "node/server/server.h"

static void calls_open(struct api *a)
{
    lists_open(a);
    a->risk = risk_open(a);
}

static void calls_close(struct api *a)
{
    lists_close(a);
    risk_close(a->risk);
}

static void calls_release(struct api *a)
{
    lists_free(a);
    risk_free(a->risk);
    logs_free(a);
}

const struct api_calls node_calls = {
    .serve = handlers_serve, .open = calls_open, .close = calls_close, .release = calls_release};
