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
    const json_t *body; /* The JSON request body; NULL: none. */
    const char *header; /* One more header line; NULL: none. */
    uint32_t limit_ms;  /* Timeout of the whole request; 0: no limit. */
    /* Optional callback that gets the body of a successful response as it arrives, and consumes the
     * bytes that it has parsed. */
    void (*receive)(struct bytes *arrived, void *data);
    void *data;
};

struct engine_answer {
    bool ok;          /* The response is complete, with a success status. */
    long status;      /* HTTP status; 0: no complete response, so the engine may still act. */
    bool timed_out;   /* `limit_ms` has passed. */
    json_t *body;     /* NULL unless the response is JSON. Borrowed until the next request. */
    const char *text; /* The error message unless `ok`. Valid during the driver's call. */
};

struct engine_answer engine_call_api(struct driver *d, const struct engine_request *r);
/* Send a request without a body to /containers/`container``rest`. */
struct engine_answer engine_call_container(struct driver *d, const char *method,
                                           const char *container, const char *rest,
                                           uint32_t limit_ms);
/* Fail the operation with "cannot `what`" and the error message of the engine's response. */
enum driver_outcome fail_with_reply(const struct engine_answer *a, const char *what);

/* Check that the engine listens, and that this process could kill what the engine starts. Returns
 * DRIVER_DONE or DRIVER_NOT_HERE. */
enum driver_outcome engine_check_usable(struct driver *d);
bool engine_is_podman(const struct driver *d);

const char *engine_url_escape(const char *text, struct arena *a);
/* Get member `inner` of member `outer` of `object`; NULL if any is missing. */
json_t *json_nested(const json_t *object, const char *outer, const char *inner);
/* Get a JSON string's text; "" for anything else. Borrowed from `value`. */
const char *json_text(const json_t *value);

#endif
