#include "clients/clusapi/steps.h"

#include "clients/clusapi/answer.h"
#include "clients/clusapi/reason.h"
#include "clients/clusapi/session.h"

static const char *reply_text(const struct value *reply, struct arena *a)
{
    const char *detail = value_text(reply, "detail");

    if (value_get(reply, "explanation") != NULL)
        return value_text(reply, "explanation");
    return arena_printf(a, "%s%s%s", value_text(reply, "message"), detail[0] != '\0' ? ": " : "",
                        detail);
}

static uint32_t first_reply_error(const struct value *replies, const struct call *steps,
                                  unsigned count, struct arena *a)
{
    uint32_t code = ERROR_SUCCESS;

    if (array_length(replies) != count)
        return RPC_S_CALL_FAILED;
    for (unsigned i = 0; i < count; i++) {
        const struct value *reply = &replies->items[i];

        code = reply_result_code(reply);
        if (code != ERROR_SUCCESS && code != ERROR_IO_PENDING)
            return record_error_message(code, steps[i].method, reply_text(reply, a));
    }
    return code;
}

uint32_t dry_run_calls(struct session *s, const struct call *steps, unsigned count)
{
    const struct value *answer = NULL;
    struct call_params more = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_uint(params_add(&more, "horizon_ms"), 0);
    sink_array(params_add(&more, "steps"), count);
    for (unsigned i = 0; i < count; i++)
        call_encode_step(&steps[i], &more.bytes);
    uint32_t code =
        session_call(s, &(struct call){.method = "whatif.run", .more = &more}, &a, &answer);
    if (code == ERROR_SUCCESS)
        code = first_reply_error(value_get(answer, "replies"), steps, count, &a);
    params_release(&more);
    return code;
}

uint32_t send_changes(struct session *s, const struct call *steps, unsigned count,
                      unsigned *ret_done)
{
    uint32_t code = ERROR_SUCCESS;
    unsigned done = 0;

    while (code == ERROR_SUCCESS && done < count) {
        const struct value *answer = NULL;
        struct call call = steps[done];
        [[gnu::cleanup(arena_release)]] struct arena a = {0};

        call.changing = true;
        code = session_call(s, &call, &a, &answer);
        if (code == ERROR_SUCCESS)
            code = reply_result_code(answer);
        done += code == ERROR_SUCCESS;
    }
    if (ret_done != NULL)
        *ret_done = done;
    return code;
}
