/* Receives the daemon's control requests in the monitor process, and sends the replies. */
#include "base/error.h"
#include "net/message.h"
#include "resources/monitor/host_private.h"
#include "resources/monitor/link/monitor_protocol.h"

static void host_on_control_done(const struct control_answer *answer, void *data)
{
    struct message m;

    if (answer->refused) {
        rpc_reply_error(data, answer->code, answer->text);
        return;
    }
    control_answer_write(answer, message_begin(&m));
    message_reply(data, &m);
}

void host_control(struct host *h, struct rpc_request *r, const struct value *params)
{
    struct control control;
    struct entry *e;
    uint64_t id;

    if (monitor_control_read(params, &id, &control) != 0) {
        rpc_reply_error(r, ERROR_INVALID_PARAMETER, NULL);
        return;
    }
    if (!lease_check(h->lease)) {
        rpc_reply_error(r, ERROR_RESOURCE_NOT_ONLINE, "the owner node has no valid lease");
        return;
    }
    HASH_FIND(hh, h->entries, &id, sizeof id, e);
    if (e == NULL)
        rpc_reply_error(r, ERROR_RESOURCE_NOT_ONLINE, NULL);
    else
        unit_control(e->unit, &control, host_on_control_done, r);
}
