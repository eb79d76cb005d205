/* The handlers that the rows of api/calls.def name. node/calls/server/dispatch.c checks permissions
 * and parameters before it calls one. */
#ifndef HOLDFAST_NODE_CALLS_HANDLERS_H
#define HOLDFAST_NODE_CALLS_HANDLERS_H

#include "node/calls/commands/build.h"

struct query;
struct view;

/* Answer the request exactly once, now or later. A notification gets no answer. */
typedef void serve_fn(const struct request *r);
/* Write the answer to a read-only API call, or return an error code. */
typedef uint32_t query_fn(const struct query *q, const struct view *v, struct sink *s);
typedef void view_fn(const struct view *v, struct sink *s);

struct call_handlers { /* A handler that api/calls.def does not name is NULL. */
    serve_fn *serve;
    build_fn *build;  /* Builds the command for serve_change() and whatif.run. */
    query_fn *answer; /* For serve_query() and serve_query_here(). */
    view_fn *view;    /* Writes the answer of a read-only call that has no `answer` handler. */
};

const struct call_handlers *get_call_handlers(const struct method *m);
/* Answer the rpc_request `data` with what another node has answered. */
void reply_forwarded(uint32_t code, const char *message, const struct value *result, void *data);

#define CALL(name, right, does, handlers, ...) handlers
#define SERVE_BY(function) serve_fn function;
#define HEAR(handler) serve_fn hear_##handler;
#define BUILD(kind, builder)
#define ANSWER(writer) query_fn answer_##writer;
#define VIEW(name) view_fn view_##name;
#define DESCRIBES_CALLER
#include "api/calls.def"

/* access.c: read the parameter `groups` of a grant or invitation into `ret`, if it is given. */
struct building;
[[nodiscard]] uint32_t build_operated_groups(struct building *b, bool grants_operate,
                                             struct name_list *ret);
/* access.c: write the names of the groups in `list` under `key`, unless there are none. */
void api_write_operated_groups(const struct cluster *c, const char *key,
                               const struct operated_groups *list, struct sink *s);

#endif
