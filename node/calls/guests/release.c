/* Answers guest.release: has the owner's libvirt take the guest, and then deletes the resource. */
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "node/calls/guests/call.h"
#include "node/calls/handlers.h"
#include "node/peers/inquiry.h"

enum { HAND_BACKS_MAX = 3, EXPORT_MS = 5000, POLL_MS = 20 };

/* ------------------------------------------------ waiting for the deletion */

struct wait {
    struct inquiry inquiry; /* Asks nobody: it is a timer that ends with the daemon. */
    struct guest_call *call;
    uint64_t resource; /* 0: it is gone. */
};

static bool is_still_released(void *data)
{
    struct wait *w = data;
    const struct cluster *c = api_cluster(w->call->api);
    const struct resource *r = cluster_resource(c, w->resource);

    return inquiry_elapsed_ms(&w->inquiry) < api_timeout(w->call->params) &&
           (cluster_index(c) < w->call->reply.index ||
            (r != NULL && resource_is_released_guest(r)));
}

static void answer_release(struct guest_call *call, const struct resource *left)
{
    struct message result;

    if (left != NULL && resource_is_released_guest(left)) {
        guest_call_refuse(call, ERROR_TIMEOUT,
                          "%s has yet to let go of the guest: %s is deleted when it has",
                          call->reply.detail, left->name);
    } else if (left != NULL) {
        guest_call_refuse(call, ERROR_INVALID_STATE,
                          "the release was interrupted, and %s is %s. Before you start it on "
                          "another node, check whether its guest still runs on %s",
                          left->name, resource_state_name(left->state), call->reply.detail);
    } else {
        struct sink *s = message_begin_map(&result);

        sink_kv_str(s, "node", call->reply.detail);
        sink_kv_bool(s, "running", call->is_running || call->reply.code == ERROR_IO_PENDING);
        guest_call_answer(call, &result);
    }
}

static void on_wait_over(void *data)
{
    struct wait *w = data;

    answer_release(w->call, cluster_resource(api_cluster(w->call->api), w->resource));
    free(w);
}

static void await_deletion(struct guest_call *call, const struct resource *r)
{
    static const struct inquiry_plan plan = {
        .poll_ms = POLL_MS, .poll = is_still_released, .done = on_wait_over};

    /* A repeated call finds its resource by name, which a new resource may have by now. */
    if (r == NULL || r->id > call->reply.index || call->reply.code != ERROR_IO_PENDING) {
        answer_release(call, NULL);
        return;
    }
    if (call->api->closing) {
        answer_release(call, r);
        return;
    }
    struct wait *w = xcalloc(1, sizeof *w);

    w->call = call;
    w->resource = r->id;
    inquiry_start(&w->inquiry, &plan, call->api->config.peers, w);
}

/* ------------------------------------------------------------ handing back */

static guest_step hand_back;

/* libvirt must have the newest version. The task itself may have made a newer one from an edit. */
static void on_handed_back(struct guest_call *call, const struct resource *r)
{
    const char *fault = guest_call_task_fault(call);

    if (fault != NULL)
        guest_call_refuse(call, ERROR_HOST_NODE_NOT_AVAILABLE,
                          "cannot hand the guest back to libvirt on %s: %s",
                          call->answers.items[0].name, fault);
    else if (resource_definition_version(r) != call->cmd.guest.base &&
             ++call->tries < HAND_BACKS_MAX)
        hand_back(call, r);
    else
        guest_call_submit(call);
}

static void hand_back(struct guest_call *call, const struct resource *r)
{
    call->cmd.guest.node = r->group->owner;
    call->cmd.guest.base = resource_definition_version(r);
    if (!guest_call_refuse_if_invalid(call))
        guest_call_run_task(call, r->group->owner, GUEST_TASK_HAND_BACK, GUEST_TASK_MS,
                            on_handed_back);
}

static void on_exported(struct guest_call *call, const struct resource *r)
{
    const char *output = call->answers.items[0].output;

    call->is_running = output != NULL && text_starts_with(output, "running\n");
    hand_back(call, r);
}

/* The guest of a stopped resource may run, too: in maintenance, or after `cluster release`. */
static void begin_release(struct guest_call *call, const struct resource *r)
{
    if (guest_call_refuse_unless_held(call, r))
        return;
    if (r->state == RESOURCE_ONLINE)
        hand_back(call, r);
    else
        guest_call_run_task(call, r->group->owner, GUEST_TASK_EXPORT, EXPORT_MS, on_exported);
}

void serve_guest_release(const struct request *r)
{
    guest_call_begin(r, &(struct guest_call_plan){.first = begin_release,
                                                  .kind = COMMAND_GUEST_RELEASE,
                                                  .after_reply = await_deletion});
}
