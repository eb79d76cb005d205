#include "node/calls/disks/step.h"

#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/state/resources/disk_fencing.h"
#include "net/msgpack.h"
#include "node/calls/disks/disks.h"
#include "node/calls/server/server.h"
#include "node/peers/inquiry.h"
#include "node/peers/relay/relay.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/os/subprocess.h"
#include "resources/schema/disk_step.h"

enum { POLL_MS = 10 };

/* A running disk operation. `done` does not wait for its process, which may hang on the disk. */
struct step {
    struct api *api;
    uint32_t node;
    struct inquiry inquiry;
    unsigned limit_ms;
    bool has_begun_here, is_over;
    struct subprocess *process;
    struct bytes order, answer;
    disk_step_done done;
    void *data;
};

static void step_free(void *data)
{
    struct step *s = data;

    bytes_release(&s->order);
    bytes_release(&s->answer);
    free(s);
}

static void finish_local_step(struct step *s)
{
    s->is_over = true;
    inquiry_unref(&s->inquiry);
}

static void fail_disk_step(struct step *s, const char *why)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, &s->answer);
    sink_map(&m.sink, 2);
    sink_kv_uint(&m.sink, "result", DISK_STEP_FAILED);
    sink_kv_str(&m.sink, "error", why);
    finish_local_step(s);
}

static void on_driver_exited(int end, void *data)
{
    struct step *s = data;

    s->process = NULL;
    if (end != 0)
        s->answer.len = 0;
    finish_local_step(s);
}

static bool lock_is_still_held(const struct step *s, struct arena *a)
{
    const struct value *order = NULL;

    (void)msgpack_read(s->order.data, s->order.len, a, &order);
    uint64_t lock = value_number(order, "lock");
    const struct resource *r =
        cluster_resource(replica_cluster(s->api->config.replica), value_number(order, "resource"));
    return lock == 0 || (r != NULL && r->disk.lock == lock && resource_disk_is_locked(r));
}

static void start_driver_after_read_barrier(uint32_t code, void *data)
{
    struct step *s = data;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *driver = driver_program("disk", &a);

    if (code != 0 || s->is_over || !lock_is_still_held(s, &a)) {
        fail_disk_step(s, "the node could not confirm that the disk is still idle. Try again");
    } else if (driver == NULL) {
        fail_disk_step(s, "the driver of the type `disk` is missing. Reinstall Holdfast there");
    } else {
        const struct subprocess_plan plan = {
            .args = (char *[]){arena_printf(&a, "%s", driver), (char[]){"step"}, NULL},
            .input = &s->order,
            .timeout_ms = s->limit_ms,
            .output = &s->answer,
            .output_bytes_max = SIZE_MAX,
            .done = on_driver_exited,
            .data = s};

        subprocess_start(s->api->config.loop, &plan, &s->process);
    }
}

static void on_remote_step_answer(const struct inquiry_answer *answer, void *data)
{
    struct step *s = data;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &s->answer);
    if (answer->code == 0)
        sink_value(&m.sink, answer->result);
    s->is_over = true;
}

/* Send the disk operation to its node once that is connected. Returns whether to keep waiting. */
static bool send_or_start_disk_step(void *data)
{
    struct step *s = data;

    if (s->is_over || inquiry_elapsed_ms(&s->inquiry) >= s->limit_ms)
        return false;
    if (s->node != s->api->config.self) {
        inquiry_ask_once(&s->inquiry, s->node, "peer.disk_step", &s->order, s->limit_ms);
    } else if (!s->has_begun_here) {
        s->has_begun_here = true;
        inquiry_ref(&s->inquiry);
        relay_read(s->api->config.relay, s->limit_ms, start_driver_after_read_barrier, s);
    }
    return true;
}

static void deliver_disk_step_result(void *data)
{
    struct step *s = data;

    if (s->process != NULL) {
        s->answer.len = 0;
        subprocess_kill(s->process);
    }
    s->is_over = true;
    s->done(&s->answer, s->data);
}

void disk_step_run(struct api *api, uint32_t node, const struct bytes *order, unsigned limit_ms,
                   disk_step_done done, void *data)
{
    static const struct inquiry_plan plan = {.poll_ms = POLL_MS,
                                             .poll = send_or_start_disk_step,
                                             .answered = on_remote_step_answer,
                                             .done = deliver_disk_step_result,
                                             .release = step_free};
    struct step *s = xmalloc(sizeof *s);

    *s = (struct step){.api = api, .node = node, .limit_ms = limit_ms, .done = done, .data = data};
    bytes_append(&s->order, order->data, order->len);
    inquiry_start(&s->inquiry, &plan, api->config.peers, s);
}

static void reply_to_peer(const struct bytes *answer, void *data)
{
    rpc_reply(data, answer->len > 0 ? answer : NULL);
}

void run_disk_action_for_peer(const struct request *r)
{
    uint64_t limit_ms = value_number(r->params, "limit_ms");
    struct message order;

    sink_value(message_begin(&order), r->params);
    disk_step_run(r->api, r->api->config.self, message_bytes(&order),
                  limit_ms < DISK_STEP_MS_MAX ? (unsigned)limit_ms : DISK_STEP_MS_MAX,
                  reply_to_peer, r->rpc);
    message_release(&order);
}
