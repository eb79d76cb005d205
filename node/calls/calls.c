#include "node/calls/calls.h"

#include "node/calls/handlers.h"
#include "node/calls/list.h"
#include "node/calls/proposal/call.h"
#include "node/calls/report/job.h"
#include "node/calls/risk.h"
#include "node/calls/server/server.h"
#include "node/calls/tunnel/calls.h"
#include "node/calls/validate/validate.h"
#include "node/calls/witness_setup/steps.h"

#define CALL(name, right, does, handlers, ...) {handlers},
#define SERVE_BY(function) .serve = (function),
#define HEAR(handler) .serve = hear_##handler,
#define BUILD(kind, builder) .build = build_##builder,
#define ANSWER(writer) .answer = answer_##writer,
#define VIEW(name) .view = view_##name,
#define DESCRIBES_CALLER
static const struct call_handlers table[] = {
#include "api/calls.def"
};

const struct call_handlers *get_call_handlers(const struct method *m)
{
    return &table[method_index(m)];
}

void reply_forwarded(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct message answer;

    if (code != 0) {
        rpc_reply_error(data, code, message);
        return;
    }
    sink_value(message_begin(&answer), result);
    message_reply(data, &answer);
}

static void calls_serve(const struct request *r)
{
    get_call_handlers(r->method)->serve(r);
}

static void calls_open(struct api *a)
{
    lists_open(a);
    a->risk = risk_open(a);
    a->validator = validator_open(a);
    a->store_steps = store_steps_open(a);
}

static void calls_close(struct api *a)
{
    report_job_close(a);
    discoveries_close(a);
    lists_close(a);
    risk_close(a->risk);
    validator_close(a->validator);
    store_steps_close(a->store_steps);
}

static void calls_release(struct api *a)
{
    lists_free(a);
    risk_free(a->risk);
    validator_free(a->validator);
    store_steps_free(a->store_steps);
    logs_free(a);
    tunnel_grants_free(a);
}

const struct api_calls node_calls = {
    .serve = calls_serve, .open = calls_open, .close = calls_close, .release = calls_release};
