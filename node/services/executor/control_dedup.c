#include "node/services/executor/control_dedup.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>
#include <utlist.h>

#include "base/error.h"
#include "base/memory.h"

struct control_record {
    uint64_t client, seq;
    struct control_caller waiters[CONTROL_DEDUP_WAITERS_MAX];
    unsigned waiter_count; /* Callers that wait for the answer; 0 once it has been sent. */
    uint64_t answered_ms;
    bool refused; /* The control request was refused before it reached the resource. */
    uint32_t code;
    char *text;
    uint8_t *output; /* The cached output, or NULL. If set, the record is in `with_output`. */
    size_t len;      /* Length of the output, even after it is dropped. */
    struct control_record *prev, *next, *output_prev, *output_next;
    UT_hash_handle hh;
};

static void drop_cached_output(struct control_dedup *m, struct control_record *r)
{
    DL_DELETE2(m->with_output, r, output_prev, output_next);
    m->output_bytes -= r->len;
    free(r->output);
    r->output = NULL;
}

static void record_free(struct control_dedup *m, struct control_record *r)
{
    assert(r->waiter_count == 0 && m->by_client != NULL);
    if (r->output != NULL)
        drop_cached_output(m, r);
    DL_DELETE(m->answered, r);
    HASH_DEL(m->by_client, r);
    free(r->text);
    free(r);
}

static struct control_record *find_client_record(const struct control_dedup *m, uint64_t client)
{
    struct control_record *r;

    HASH_FIND(hh, m->by_client, &client, sizeof client, r);
    return r;
}

static void refuse_caller(const struct control_caller *caller, uint32_t code, const char *text)
{
    const struct control_answer refusal = control_refusal(code, text);

    caller->done(&refusal, caller->data);
}

static struct control_answer cached_answer(const struct control_record *r)
{
    if (r->output == NULL && r->len > 0)
        return (struct control_answer){
            .code = ERROR_OPERATION_ABORTED,
            .text = "the control request already succeeded, but its reply is no longer cached"};
    return (struct control_answer){
        .code = r->code, .text = r->text, .output = r->output, .len = r->len};
}

bool control_dedup_handle_retry(struct control_dedup *m, const struct control_caller *caller,
                                uint64_t now_ms)
{
    struct control_record *r;

    while (m->answered != NULL && m->answered->answered_ms + CONTROL_DEDUP_MS <= now_ms)
        record_free(m, m->answered);
    r = find_client_record(m, caller->client);
    if (r == NULL || r->seq < caller->seq || (r->seq == caller->seq && r->refused))
        return false;
    if (r->seq > caller->seq) {
        refuse_caller(caller, ERROR_INVALID_PARAMETER,
                      "this client has sent a later `seq` since, so this request is outdated");
    } else if (r->waiter_count == CONTROL_DEDUP_WAITERS_MAX) {
        refuse_caller(caller, RPC_S_SERVER_TOO_BUSY,
                      "an earlier attempt of this call is still running");
    } else if (r->waiter_count > 0) {
        r->waiters[r->waiter_count++] = *caller;
    } else {
        const struct control_answer answer = cached_answer(r);

        caller->done(&answer, caller->data);
    }
    return true;
}

struct control_record *control_dedup_begin(struct control_dedup *m,
                                           const struct control_caller *caller)
{
    struct control_record *r = find_client_record(m, caller->client);

    if (r != NULL && r->waiter_count > 0) {
        refuse_caller(caller, RPC_S_SERVER_TOO_BUSY,
                      "this client's previous control request is still running");
        return NULL;
    }
    if (r == NULL && HASH_COUNT(m->by_client) >= CONTROL_DEDUP_CLIENTS_MAX) {
        refuse_caller(caller, RPC_S_SERVER_TOO_BUSY,
                      "too many clients have sent control requests recently");
        return NULL;
    }
    if (r != NULL)
        record_free(m, r);
    r = xcalloc(1, sizeof *r);
    r->client = caller->client;
    r->seq = caller->seq;
    r->waiters[r->waiter_count++] = *caller;
    HASH_ADD(hh, m->by_client, client, sizeof r->client, r);
    return r;
}

static void cache_answer(struct control_dedup *m, struct control_record *r,
                         const struct control_answer *answer)
{
    r->code = answer->code;
    r->text = xstrdup(answer->text);
    r->len = answer->len;
    if (r->len == 0)
        return;
    while (m->with_output != NULL && m->output_bytes + r->len > CONTROL_DEDUP_BYTES_MAX)
        drop_cached_output(m, m->with_output);
    r->output = memcpy(xcalloc(1, r->len), answer->output, r->len);
    m->output_bytes += r->len;
    DL_APPEND2(m->with_output, r, output_prev, output_next);
}

void control_dedup_finish(struct control_dedup *m, struct control_record *r,
                          const struct control_answer *answer, uint64_t now_ms)
{
    for (unsigned i = 0; i < r->waiter_count; i++)
        r->waiters[i].done(answer, r->waiters[i].data);
    r->waiter_count = 0;
    r->answered_ms = now_ms;
    DL_APPEND(m->answered, r);
    if (answer->refused) /* Keep the record: its `seq` blocks late retries of older calls. */
        r->refused = true;
    else
        cache_answer(m, r, answer);
}

void control_dedup_release(struct control_dedup *m)
{
    while (m->answered != NULL)
        record_free(m, m->answered);
    assert(m->by_client == NULL);
}
