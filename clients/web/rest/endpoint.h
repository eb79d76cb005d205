/* The table of REST's endpoints. An endpoint names a call of api/calls.def, and takes its
 * parameters, their types and its permission from there. Routing, the check of requests and
 * openapi.json all go by this table. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_ENDPOINT_H
#define HOLDFAST_CLIENTS_WEB_REST_ENDPOINT_H

#include "api/calls.h"
#include "clients/web/login/login.h"

struct rest;

enum endpoint_trait {
    ENDPOINT_CREATES = 1 << 0,       /* May answer 201. */
    ENDPOINT_OPERATES = 1 << 1,      /* May answer 202, with an operation. */
    ENDPOINT_TAGGED = 1 << 2,        /* Reads: answers with an ETag. Changes: takes If-Match. */
    ENDPOINT_STREAMS = 1 << 3,       /* Also answers with server-sent events. */
    ENDPOINT_TOML = 1 << 4,          /* The body, or without one the answer, may be TOML. */
    ENDPOINT_OPTIONAL_BODY = 1 << 5, /* `body` has only options. */
};

#define REST_MERGE_PATCH "application/merge-patch+json"
#define REST_TOML "application/toml"

enum { ENDPOINT_OPTIONS_MAX = 4 };

struct endpoint {
    const char *verb;
    const char *path; /* After REST_PREFIX. A segment {NAME} is the call's parameter NAME. */
    const char *id;   /* The operationId. */
    const char *call; /* With `body`: the call whose permission it needs. */
    const char *summary;
    const char *answer; /* A type of schema.h. */
    /* NULL: rest_read() or rest_change(), which make just that call. */
    void (*serve)(struct rest *r);
    /* A type of schema.h, if the body is a document that `serve` reads itself. Such an endpoint
     * takes no parameters of the call but those in its path. */
    const char *body;
    struct param options[ENDPOINT_OPTIONS_MAX + 1]; /* Parameters of the query for `serve` alone. */
    const char *hides; /* A parameter of the call that no request may give, or NULL. */
    unsigned traits;
};

/* Get the row at `index`, or NULL after the last one. */
const struct endpoint *endpoint_at(size_t index);

/* A call for clients that has no endpoint, on purpose. */
struct unrouted {
    const char *call, *reason;
};
extern const struct unrouted unrouted_calls[]; /* Ends with a NULL call. */

/* ------------------------------------------------- what follows from a row */

enum param_place { PLACE_NONE, PLACE_PATH, PLACE_QUERY, PLACE_BODY };

const struct method *endpoint_method(const struct endpoint *e);
/* Get the least role that may make the request. A dry run needs only ROLE_READ. */
enum role endpoint_role(const struct endpoint *e);
/* Get the place in a request of `p`, a parameter of the endpoint's call. */
enum param_place endpoint_place(const struct endpoint *e, const struct param *p);
/* Get the parameters of the query that all endpoints like `e` take: `stale` or `dry_run`. */
const struct param *endpoint_common_options(const struct endpoint *e);
/* Return whether a request without a body is refused. */
bool endpoint_needs_body(const struct endpoint *e);
bool endpoint_is_patch(const struct endpoint *e);
/* A change of a disk is not replicated: it has no dry run, and a retry runs it again. */
bool endpoint_acts_on_disk(const struct endpoint *e);
bool endpoint_takes_if_match(const struct endpoint *e);

#endif
