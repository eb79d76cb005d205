/* Calls of the server's API (docs/api/calls.md) as this library makes them. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_CALL_ENCODE_H
#define HOLDFAST_CLIENTS_CLUSAPI_CALL_ENCODE_H

#include "base/format/reason.h"
#include "clients/common/request.h"

/* The cluster refuses longer instructions. Check this before sending: a property list can be valid
 * and yet too long for a frame. */
enum { CALL_INSTRUCTIONS_BYTES_MAX = 65536 };

/* Members that are NULL, 0 or false are not sent. All borrowed. */
struct call {
    const char *method;
    bool changing; /* The call makes a change, and is sent with `client` and `seq`. */
    bool stale;    /* Answer at once from the node's own state, which may be outdated. */
    const char *name;
    const char *node;
    const char *group;
    const char *type;
    const char *on; /* The resource to depend on. */
    const char *new_name;
    const char *access;
    uint32_t flags;
    const uint8_t *instructions; /* Property list, 16-bit layout. */
    size_t instructions_len;
    const struct value *fields;     /* Further parameters, as a map. Nil fields are not sent. */
    const struct call_params *more; /* Further parameters, already encoded. */
    unsigned within_ms;       /* Give up sooner than the session does; 0: do not. */
    struct reason *ret_reason; /* Receives the reason of a refusal; may be NULL. */
};

/* Add the parameters of `call` to `p`. */
void call_add_params(const struct call *call, struct call_params *p);
/* Make the read `call` at the node of `c`, and at no other. Returns as client_call() does. */
[[nodiscard]] uint32_t call_read_at(struct client *c, const struct call *call, unsigned timeout_ms,
                                    struct arena *a, const struct value **ret,
                                    const char **ret_message);
/* Append the call to `out` as a step of whatif.run. */
void call_encode_step(const struct call *call, struct bytes *out);

#endif
