#include "clients/clusapi/connection.h"

#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/clusapi/reason.h"

enum {
    CONNECT_MS = 2000,
    /* Limit for one attempt: a node that is cut off or stopped must not use up the whole time of a
     * call. Another node is asked then, under the same sequence number. */
    ATTEMPT_MS = 5000,
    /* Limit for the first answer on a new connection, as long as untried addresses remain. A node
     * can give that answer without asking other nodes. */
    OPEN_FIRST_MS = 1000,
    ANSWER_GRACE_MS = 1000, /* Extra wait for the answer that a node gives when the
                             * attempt's time is over. */
    BACKOFF_MS_MIN = 20,
    BACKOFF_MS_MAX = 1000,
};

void connection_init(struct connection *c, struct route *route, const struct address *first)
{
    *c = (struct connection){.route = route, .address = *first, .id = request_new_client_id()};
}

static void connection_close(struct connection *c)
{
    client_close(c->client);
    c->client = NULL;
}

void connection_release(struct connection *c)
{
    connection_close(c);
}

uint32_t connection_open(struct connection *c, unsigned timeout_ms)
{
    static const struct call call = {.method = "cluster.status", .stale = true};
    unsigned connect_ms = timeout_ms < CONNECT_MS ? timeout_ms : CONNECT_MS;
    const struct value *status = NULL;
    const char *message = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    char *why = NULL;

    assert(c->client == NULL);
    c->refused = false;
    struct login_choice login = route_login(c->route);
    uint32_t code = login_connect_to_address(&login, &c->address, connect_ms, &c->client, &why);
    record_error_message(code, c->address.host, why);
    free(why);
    if (code != ERROR_SUCCESS) {
        c->client = NULL;
        return code;
    }
    unsigned handshake_ms = HANDSHAKE_MAY_BE_SLOW ? route_open_ms(c->route) : 0;
    uint64_t began_ms = clock_boot_ms();
    code = call_read_at(c->client, &call, timeout_ms + handshake_ms, &a, &status, &message);
    if (code == ERROR_SUCCESS)
        route_note_open_ms(c->route, (unsigned)(clock_boot_ms() - began_ms));
    record_error_message(code, call.method, message);
    c->refused = code == ERROR_ACCESS_DENIED;
    if (code == ERROR_SUCCESS && !route_learn(c->route, &c->address, status))
        code = RPC_S_SERVER_UNAVAILABLE;
    if (code == ERROR_SUCCESS)
        route_set_login(c->route, &login);
    else
        connection_close(c);
    return code;
}

/* Go on to the next address. If all have failed, wait a little first. */
static void connection_turn(struct connection *c, uint64_t *backoff_ms, uint64_t deadline_ms)
{
    bool wrapped;
    connection_close(c);
    route_next(c->route, &c->address, &wrapped);
    if (!wrapped)
        return;
    uint64_t now_ms = clock_boot_ms();
    uint64_t left_ms = now_ms < deadline_ms ? deadline_ms - now_ms : 0;
    sleep_ms(*backoff_ms < left_ms ? *backoff_ms : left_ms);
    *backoff_ms = *backoff_ms * 2 < BACKOFF_MS_MAX ? *backoff_ms * 2 : BACKOFF_MS_MAX;
}

void connection_leave(struct connection *c)
{
    connection_turn(c, &(uint64_t){0}, 0);
}

/* Get the code of an attempt whose connection_open() has failed with `code`. An error of the
 * connection is not an error of the call. A denial counts only at an address that has served this
 * caller before: a local user without a login is a stranger to the other nodes, and must wait for
 * its own. */
static uint32_t open_failure(const struct connection *c, uint32_t code)
{
    if (error_is_transient(code) || (c->refused && route_has_answered(c->route, &c->address)))
        return code;
    return RPC_S_SERVER_UNAVAILABLE;
}

/* Make one attempt, at c->address; a new connection has `open_ms` to give its first answer. All
 * copies of a change have the same client id, sequence number and deadline for applying it: see
 * net/client/exactly_once.h. */
static uint32_t connection_attempt(struct connection *c, const struct call *call, struct once *once,
                                   unsigned open_ms, unsigned left_ms, struct arena *a,
                                   const struct value **ret_result)
{
    unsigned attempt_ms = left_ms < ATTEMPT_MS ? left_ms : ATTEMPT_MS;
    struct call_params params = {0};
    const struct request_attempt request = {call->method, &params, call->changing ? once : NULL,
                                            .ask_ms = attempt_ms,
                                            .answer_ms = attempt_ms + ANSWER_GRACE_MS};
    const char *message = NULL;

    if (c->client == NULL) {
        uint32_t code = connection_open(c, attempt_ms < open_ms ? attempt_ms : open_ms);
        if (code != ERROR_SUCCESS)
            return open_failure(c, code);
    }
    sink_uint(params_add(&params, "timeout_ms"), attempt_ms);
    if (call->changing) {
        sink_uint(params_add(&params, "client"), c->id);
        sink_uint(params_add(&params, "seq"), c->seq);
    }
    call_add_params(call, &params);
    uint32_t code = request_attempt(c->client, &request, a, ret_result, &message);
    params_release(&params);
    record_error_message(code, call->method, message);
    if (call->ret_reason != NULL)
        *call->ret_reason = client_reason(c->client, code);
    if (error_is_transient(code))
        connection_close(c);
    return code;
}

uint32_t connection_call(struct connection *c, const struct call *call, unsigned timeout_ms,
                         struct arena *a, const struct value **ret_result)
{
    uint64_t deadline_ms = clock_boot_ms() + timeout_ms;
    uint64_t backoff_ms = BACKOFF_MS_MIN;
    unsigned left_ms = timeout_ms - timeout_ms / 2; /* Leave half for another node. */
    struct once once = {0};

    c->seq += call->changing;
    for (;;) {
        bool fresh = c->client == NULL;
        unsigned open_ms = backoff_ms == BACKOFF_MS_MIN ? OPEN_FIRST_MS : ATTEMPT_MS;
        uint32_t code = connection_attempt(c, call, &once, open_ms, left_ms, a, ret_result);
        if (!error_is_transient(code) && c->client != NULL)
            return code;
        uint64_t now_ms = clock_boot_ms();
        if (now_ms >= deadline_ms || code == ERROR_ACCESS_DENIED ||
            exactly_once_retry_expired(&once, code)) {
            connection_leave(c);
            return exactly_once_get_final_error(&once, code);
        }
        left_ms = (unsigned)(deadline_ms - now_ms);
        /* If a connection that was open broke, the daemon may only have been restarted: try
         * the same node again. */
        if (fresh || code != RPC_S_CALL_FAILED)
            connection_turn(c, &backoff_ms, deadline_ms);
    }
}
