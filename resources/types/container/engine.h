/* Requests to a container engine: HTTP over its Unix socket, with JSON. Each request has a
 * connection of its own, so an engine may restart between any two. Callers give paths without
 * a version of the API. The version that the engine reports is put in front: old engines refuse new
 * numbers, and new engines old ones. Blocks. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_ENGINE_H
#define HOLDFAST_RESOURCES_CONTAINER_ENGINE_H

#include <jansson.h>

#include "base/bytes.h"
#include "resources/driver/driver.h"

enum { HTTP_BAD_REQUEST = 400, HTTP_NOT_FOUND = 404, HTTP_CONFLICT = 409 };
/* Timeout of a request that may fail without harm to the resource. */
enum { ENGINE_BRIEF_MS = 3000 };

struct engine_request {
    const char *method, *path;
    const json_t *body; /* NULL: none. */
    const char *header; /* One more header line; NULL: none. */
    uint32_t limit_ms;  /* For the whole request; 0: no limit. */
    /* If set, this gets the body of a successful answer as it arrives, and consumes what it has
     * understood. */
    void (*receive)(struct bytes *arrived, void *data);
    void *data;
};

struct engine_answer {
    bool ok;          /* The answer is complete, and its status says success. */
    long status;      /* HTTP's; 0: no complete answer, so the engine may still act. */
    bool timed_out;   /* `limit_ms` has passed. */
    json_t *body;     /* NULL if it is no JSON. Borrowed until the next request. */
    const char *text; /* Why it is not `ok`, for people. Valid during the driver's call. */
};

struct engine_answer engine_ask(struct driver *d, const struct engine_request *r);
/* Send a request without a body to /containers/`container``rest`. */
struct engine_answer engine_ask_about(struct driver *d, const char *method, const char *container,
                                      const char *rest, uint32_t limit_ms);
/* Fail with "cannot `what`" and the reason that `a` gives. */
enum driver_outcome engine_fail(const struct engine_answer *a, const char *what);

/* Check that the engine listens, and that this process could kill what the engine starts. Returns
 * DRIVER_DONE or DRIVER_NOT_HERE. */
enum driver_outcome engine_check(struct driver *d);
bool engine_is_podman(const struct driver *d);

/* Get `text` as it may stand in a URL. */
const char *engine_url_escape(const char *text, struct arena *a);
/* Get member `inner` of member `outer` of `object`; NULL if any is missing. */
json_t *json_nested(const json_t *object, const char *outer, const char *inner);
/* Get a JSON string's text; "" for anything else. Borrowed from `value`. */
const char *json_text(const json_t *value);

#endif
