#include "clients/clusapi/operation.h"

#include "base/clock.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/reason.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"
#include "clients/common/outcome.h"

enum { PAUSE_MS_MAX = 64, CONFIRM_MS = 1000 };

static _Thread_local uint64_t last_operation;

void operation_set_last(uint64_t index)
{
    last_operation = index;
}

DWORD operation_queued_as_pending(DWORD code)
{
    return code == ERROR_CLUSTER_GROUP_QUEUED ? ERROR_IO_PENDING : code;
}

ULONGLONG WINAPI HoldfastGetLastOperation(void)
{
    return last_operation;
}

static void outcome_from_reply(const struct value *answer, HOLDFAST_OUTCOME *ret)
{
    DWORD count = ARRAYSIZE(ret->Message);

    ret->Result = text_field_is(answer, "outcome", "done")        ? HoldfastResultDone
                  : text_field_is(answer, "outcome", "cancelled") ? HoldfastResultCancelled
                  : text_field_is(answer, "outcome", "aborted")   ? HoldfastResultAborted
                                                                  : HoldfastResultFailed;
    ret->Code = (DWORD)value_number(answer, "code");
    (void)wide_copy_out(value_text(answer, "message"), ret->Message, &count);
    record_error_message(ret->Code, "the operation", value_text(answer, "message"));
}

/* Ask the cluster once for an operation's outcome. ERROR_IO_PENDING: it is not decided yet. */
static DWORD outcome_poll(struct session *s, uint64_t id, bool *ret_watched, HOLDFAST_OUTCOME *ret)
{
    const struct value *answer = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value *fields =
        TREE_OF(TREE_PAIR("id", tree_uint(id)), TREE_PAIR("ended", tree_bool(true)));

    DWORD code =
        session_call(s, &(struct call){.method = "operation.get", .fields = fields}, &a, &answer);
    enum outcome_stage stage = outcome_stage(code == ERROR_SUCCESS ? answer : NULL);

    *ret_watched = stage == STAGE_WATCHED;
    if (stage == STAGE_DECIDED)
        outcome_from_reply(answer, ret);
    else if (stage != STAGE_MISSING)
        code = ERROR_IO_PENDING;
    else if (code == ERROR_SUCCESS || error_means_no_outcome(code))
        code = ERROR_NOT_FOUND;
    return code;
}

/* Wait `ms` for an operation's outcome; `watched_ms` more while checking that a start lasts. */
static DWORD outcome_await(void *handle, enum handle_kind kind, uint64_t id, DWORD ms,
                           DWORD watched_ms, HOLDFAST_OUTCOME *ret)
{
    struct object *o = handle_get(handle, kind);
    uint64_t until_ms = clock_boot_ms() + ms;
    DWORD code, pause_ms = 1;
    bool watched;

    if (o == NULL)
        return ERROR_INVALID_HANDLE;
    while ((code = outcome_poll(o->session, id, &watched, ret)) == ERROR_IO_PENDING &&
           (ms == INFINITE || clock_boot_ms() < until_ms + (watched ? watched_ms : 0))) {
        Sleep(pause_ms);
        if (pause_ms < PAUSE_MS_MAX)
            pause_ms *= 2;
    }
    handled_release(o);
    return code == ERROR_IO_PENDING ? ERROR_TIMEOUT : code;
}

DWORD WINAPI HoldfastWaitForOperation(HCLUSTER hCluster, ULONGLONG Operation, DWORD dwMilliseconds,
                                      HOLDFAST_OUTCOME *pOutcome)
{
    if (pOutcome == NULL)
        return ERROR_INVALID_PARAMETER;
    return outcome_await(hCluster, HANDLE_CLUSTER, Operation, dwMilliseconds, 0, pOutcome);
}

DWORD operation_await(void *handle, enum handle_kind kind, DWORD ms, HOLDFAST_OUTCOME *ret)
{
    return outcome_await(handle, kind, last_operation, ms, WATCHED_MS_MAX, ret);
}

DWORD operation_get_result_code(void *handle, enum handle_kind kind)
{
    HOLDFAST_OUTCOME outcome = {0};
    DWORD code = operation_await(handle, kind, CONFIRM_MS, &outcome);

    return code == ERROR_SUCCESS || code == ERROR_NOT_FOUND ? outcome.Code : ERROR_IO_PENDING;
}
