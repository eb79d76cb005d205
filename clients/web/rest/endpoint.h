/* The table of REST's endpoints. An endpoint names a call of api/calls.def, and takes its
 * parameters, their types and its permission from there. Routing, the check of requests and
 * openapi.json all go by this table. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_ENDPOINT_H
#define HOLDFAST_CLIENTS_WEB_REST_ENDPOINT_H

#include "api/calls.h"
#include "clients/web/login/login.h"

struct rest;

enum endpoint_trait {
    ENDPOINT_CREATES = 1 << 0,  /* May answer 201. */
    ENDPOINT_OPERATES = 1 << 1, /* May start an asynchronous operation (HTTP 202). */
    ENDPOINT_TAGGED = 1 << 2,   /* A read returns an ETag; a change accepts If-Match. */
    ENDPOINT_STREAMS = 1 << 3,  /* Also answers with server-sent events. */
    ENDPOINT_TOML = 1 << 4,     /* The request body, or without one the response, may be TOML. */
    ENDPOINT_OPTIONAL_BODY = 1 << 5, /* The request body may be omitted. */
};

#define REST_MERGE_PATCH "application/merge-patch+json"
#define REST_TOML "application/toml"

enum { ENDPOINT_OPTIONS_MAX = 4 };

struct endpoint {
    const char *verb;
    const char *path; /* The path below REST_PREFIX. A segment {NAME} is the parameter NAME. */
    const char *id;   /* The operationId. */
    const char *call; /* The API call. If `body` is set, it only selects the required role. */
    const char *summary;
    const char *answer; /* The response's type (schema.h). */
    /* The handler; NULL: rest_serve_read() or rest_serve_change() makes just the endpoint's API
     * call. */
    void (*serve)(struct rest *r);
    /* The request body's type (schema.h), if `serve` parses the body itself. Such an endpoint
     * accepts only those parameters of its API call that are in its path. */
    const char *body;
    struct param options[ENDPOINT_OPTIONS_MAX + 1]; /* Extra query parameters for `serve`. */
    const char *hides; /* A parameter of the API call that REST does not offer, or NULL. */
    unsigned traits;
};

/* Get the endpoint table's row `index`, or NULL after the last row. */
const struct endpoint *endpoint_by_index(size_t index);

/* An API call that deliberately has no REST endpoint, and the reason. */
struct unrouted {
    const char *call, *reason;
};
extern const struct unrouted unrouted_calls[]; /* Ends with a NULL call. */

/* ----------------------------------------------- properties of an endpoint */

enum param_place { PLACE_NONE, PLACE_PATH, PLACE_QUERY, PLACE_BODY };

const struct method *endpoint_method(const struct endpoint *e);
/* Get the least role that may make the request. A dry run needs only ROLE_READ. */
enum role endpoint_role(const struct endpoint *e);
/* Return whether a request passes the API call's parameter `p` in its path, query or body. */
enum param_place endpoint_locate_param(const struct endpoint *e, const struct param *p);
/* Get the standard query parameter of the endpoint: `stale` for reads, `dry_run` for changes. */
const struct param *endpoint_common_options(const struct endpoint *e);
bool endpoint_needs_body(const struct endpoint *e);
bool endpoint_is_patch(const struct endpoint *e);
/* An action on a shared disk bypasses the Raft log: it has no dry run, and a retry repeats it. */
bool endpoint_acts_on_disk(const struct endpoint *e);
/* A change of a guest has an answer of its own. It has a dry run only if its call has one. */
bool endpoint_acts_on_guest(const struct endpoint *e);
bool endpoint_takes_if_match(const struct endpoint *e);

#endif
