/* One call to the cluster: its parameters and result. Each client sends it in its own way. */
#ifndef HOLDFAST_CLIENTS_COMMON_CALL_H
#define HOLDFAST_CLIENTS_COMMON_CALL_H

#include "base/format/reason.h"
#include "clients/common/request.h"

struct cli;

/* How a call to the cluster ended. */
struct call_outcome {
    uint32_t code;       /* 0: done. */
    bool from_node;      /* The code is a node's answer. */
    bool maybe_done;     /* A changing call was sent and not answered. */
    const char *message; /* In the arena; "" if none. */
    struct reason reason;
};

struct call {
    const char *method;
    bool changing; /* Add `client` and `seq`, by which the cluster recognizes a repeated call. */
    struct call_params params;
    /* The call starts an action that the cluster refuses to start twice, and it has no `client` to
     * mark a repeat. So wait for the first node's answer until the time-out, even if there are
     * other nodes to ask. */
    bool begins;
    /* Report a refusal with `code` in place of the node's message, or return false. May be NULL. */
    bool (*explain)(struct cli *cli, uint32_t code);
    /* Return whether a refusal with `code` is not to be reported at all. May be NULL. */
    bool (*tolerates)(uint32_t code);
    struct call_outcome outcome; /* Set by the sender, for a caller that reports it later. */
};

void call_init(struct call *call, const char *method, bool changing);
void call_release(struct call *call);
bool call_tolerates_all(uint32_t code); /* A `tolerates` for callers that report errors later. */
/* Add one parameter; a NULL `value` is left out. */
void call_str(struct call *call, const char *key, const char *value);
void call_uint(struct call *call, const char *key, uint64_t value);
void call_true(struct call *call, const char *key);
/* Add `key`; the caller writes exactly one value to the sink returned. */
struct sink *call_value(struct call *call, const char *key);

#endif
