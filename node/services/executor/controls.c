/* Passes clients' control requests to this node's monitor, each at most once. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/services/executor/executor_private.h"

struct running_control {
    struct executor *executor;
    struct control_caller caller;
    struct control_record *record; /* For deduplication; NULL without a client id. */
};

static void on_monitor_control_reply(const struct control_answer *answer, void *data)
{
    struct running_control *r = data;

    r->executor->controls_running--;
    if (r->record != NULL)
        control_dedup_finish(&r->executor->controls, r->record, answer, clock_boot_ms());
    else
        r->caller.done(answer, r->caller.data);
    free(r);
}

static struct control_answer check_control_can_be_sent(const struct executor *x, uint64_t until_ms)
{
    if (until_ms != 0 && replica_now_ms(x->replica) > until_ms)
        return control_refusal(RPC_S_CALL_FAILED_DNE,
                               "this attempt of the call arrived too late, after its deadline");
    if (x->monitor == NULL)
        return control_refusal(ERROR_NOT_READY, "the owner node's holdfast-monitor is not ready");
    if (x->controls_running >= EXECUTOR_CONTROLS_MAX)
        return control_refusal(RPC_S_SERVER_TOO_BUSY,
                               "too many control requests are running on the owner");
    return (struct control_answer){0};
}

bool executor_handle_control_retry(struct executor *x, const struct control_caller *caller)
{
    return caller->client != 0 && control_dedup_handle_retry(&x->controls, caller, clock_boot_ms());
}

void executor_send_control(struct executor *x, uint64_t resource, const struct control *control,
                           uint64_t until_ms, const struct control_caller *caller)
{
    const struct control_answer refusal = check_control_can_be_sent(x, until_ms);
    struct control_record *record = NULL;
    struct running_control *r;

    if (executor_handle_control_retry(x, caller))
        return;
    if (refusal.code != 0) {
        caller->done(&refusal, caller->data);
        return;
    }
    if (caller->client != 0 && (record = control_dedup_begin(&x->controls, caller)) == NULL)
        return;
    r = xcalloc(1, sizeof *r);
    *r = (struct running_control){x, *caller, record};
    x->controls_running++;
    monitor_send_control_code(x->monitor, resource, control, on_monitor_control_reply, r);
}
