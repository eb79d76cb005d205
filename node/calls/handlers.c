#include "node/calls/handlers.h"

#include "node/server/server.h"

#define CALL(name, right, does, handlers, ...) {handlers},
#define SERVE(handler) .serve = serve_##handler,
#define HEAR(handler) .serve = hear_##handler,
#define BUILD(kind, builder) .build = build_##builder,
#define ANSWER(writer) .answer = answer_##writer,
#define DESCRIBES_CALLER
static const struct call_handlers table[] = {
#include "api/calls.def"
};

const struct call_handlers *handlers_of(const struct method *m)
{
    return &table[method_index(m)];
}

void handlers_serve(const struct request *r)
{
    handlers_of(r->method)->serve(r);
}
