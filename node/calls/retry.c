#include "node/calls/retry.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/calls/server/server.h"
#include "node/peers/relay/relay.h"

static const struct type_found *copy_type_search_result(const struct type_found *found,
                                                        struct arena *a)
{
    struct type_found *copy = arena_alloc(a, sizeof *copy);
    size_t len = found->description.len;

    copy->name = found->name != NULL ? arena_printf(a, "%s", found->name) : NULL;
    copy->why = found->why != NULL ? arena_printf(a, "%s", found->why) : NULL;
    if (len > 0)
        copy->description =
            (struct blob){memcpy(arena_alloc(a, len), found->description.data, len), len};
    return copy;
}

struct retry *retry_new(const struct request *r, const struct type_found *found)
{
    struct retry *t = xcalloc(1, sizeof *t);

    t->call = deferred_new(r);
    t->found = found != NULL ? copy_type_search_result(found, &t->call->arena) : NULL;
    t->deadline_ms = clock_boot_ms() + api_timeout(r->params);
    return t;
}

uint64_t retry_client_id(const struct retry *t, uint64_t client)
{
    /* Derive a distinct client id for each retry. The large factor avoids the ids of programs that
     * number their clients in sequence. Never change it: all nodes must derive the same id. */
    uint64_t id = client + t->refusals * UINT64_C(0x9e3779b97f4a7c15);

    if (client == 0) /* The caller has no client id, so this node assigns one to each try. */
        return 0;
    return id != 0 ? id : client + 1;
}

unsigned retry_left_ms(const struct retry *t)
{
    uint64_t now_ms = clock_boot_ms();

    return now_ms < t->deadline_ms ? (unsigned)(t->deadline_ms - now_ms) : 0;
}

static void retry_free_without_dequeue(struct retry *t)
{
    deferred_free(t->call);
    free(t);
}

static void retry_after_read_barrier(uint32_t code, void *data)
{
    struct retry *t = data;
    const struct request *r = &t->call->request;
    char why[READ_FAILURE_BYTES];

    if (code == 0) {
        change_attempt(r, t->found, t);
        return;
    }
    code = api_read_failure(r->api, code, why, sizeof why);
    rpc_reply_error(r->rpc, code, why[0] != '\0' ? why : NULL);
    retry_free(t);
}

/* Retry the first queued call that has time left, and fail those before it. */
static void start_next_retry(struct api *a)
{
    while (a->retries != NULL) {
        struct retry *t = a->retries;

        if (a->closing) {
            rpc_reply_error(t->call->request.rpc, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
        } else if (retry_left_ms(t) == 0) {
            rpc_reply_error(t->call->request.rpc, ERROR_TIMEOUT,
                            "timed out because other calls kept changing the resource: try again");
        } else {
            relay_read(a->config.relay, retry_left_ms(t), retry_after_read_barrier, t);
            return;
        }
        LL_DELETE(a->retries, t);
        retry_free_without_dequeue(t);
    }
}

void retry_after_refusal(struct retry *t)
{
    struct api *a = t->call->request.api;
    uint64_t latest_ms = clock_boot_ms() + CALL_MS_MAX;

    if (t->refusals++ == 0) {
        /* Stop retrying after CALL_MS_MAX: the cluster then forgets the replies to earlier attempts
         * (groupmgr/state/session.h). */
        t->deadline_ms = t->deadline_ms < latest_ms ? t->deadline_ms : latest_ms;
        LL_APPEND(a->retries, t);
    }
    if (a->retries == t)
        start_next_retry(a);
}

void retry_free(struct retry *t)
{
    if (t == NULL)
        return;
    struct api *a = t->call->request.api;
    bool was_first = a->retries == t; /* A queued call is answered only when it is first. */

    if (was_first)
        LL_DELETE(a->retries, t);
    retry_free_without_dequeue(t);
    if (was_first)
        start_next_retry(a);
}
