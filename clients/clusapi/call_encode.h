/* Calls of the server's API (docs/api/calls.md) as this library makes them. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_CALL_ENCODE_H
#define HOLDFAST_CLIENTS_CLUSAPI_CALL_ENCODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/format/reason.h"
#include "net/msgpack.h"

/* The cluster refuses longer instructions. Check this before sending: a property list can be valid
 * and yet too long for a frame. */
enum { CALL_INSTRUCTIONS_BYTES_MAX = 65536 };

/* Further parameters of a call, already encoded. Do not move or copy the struct. */
struct params {
    struct bytes bytes;
    struct msgpack_sink encoder;
    uint32_t count;
};

void params_init(struct params *p);
void params_release(struct params *p);
/* Add the parameter `key`. The caller writes exactly one value to the sink that is returned. */
struct sink *params_add(struct params *p, const char *key);

/* Members that are NULL, 0 or false are not sent. All borrowed. */
struct call {
    const char *method;
    bool changing; /* The call makes a change, and is sent with a struct call_id. */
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
    const struct params *more;
    unsigned within_ms;       /* Give up sooner than the session does; 0: do not. */
    struct reason *ret_reason; /* Receives the reason of a refusal; may be NULL. */
};

/* Identifies one change. All copies of its call carry the same id, so that the cluster makes the
 * change only once: net/client/exactly_once.h. */
struct call_id {
    uint64_t client, seq;
    uint64_t until_ms; /* Deadline for the cluster to apply the change; 0: not sent. */
};

/* Append the encoded parameters to `out`. `id` is NULL for a read. */
void call_encode(const struct call *call, const struct call_id *id, unsigned timeout_ms,
                 struct bytes *out);
/* Append the call to `out` as a step of whatif.run. */
void call_encode_step(const struct call *call, struct bytes *out);

#endif
