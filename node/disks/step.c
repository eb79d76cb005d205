#include "node/disks/step.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "groupmgr/disk_fencing.h"
#include "net/msgpack.h"
#include "node/disks/disks.h"
#include "node/peers/peers.h"
#include "node/relay/relay.h"
#include "node/server/server.h"
#include "resources/handler/driver_program.h"
#include "resources/os/subprocess.h"
#include "resources/schema/disk_step.h"

enum { POLL_MS = 10 };

/* Only the timer calls `done`, since a process that waits for a disk may never exit. The last of
 * the timer and the work frees this. */
struct step {
    struct api *api;
    uint32_t node;
    uv_timer_t timer;
    uint64_t until_ms;
    unsigned limit_ms, holds;
    bool is_sent, is_over;
    struct subprocess *process;
    struct bytes order, answer;
    disk_step_done done;
    void *data;
};

static void drop(struct step *s)
{
    s->is_over = true;
    if (--s->holds > 0)
        return;
    bytes_release(&s->order);
    bytes_release(&s->answer);
    free(s);
}

static void refuse(struct step *s, const char *why)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, &s->answer);
    sink_map(&m.sink, 2);
    sink_kv_uint(&m.sink, "result", DISK_STEP_FAILED);
    sink_kv_str(&m.sink, "error", why);
    drop(s);
}

static void on_printed(bool is_error, const char *text, size_t len, void *data)
{
    struct step *s = data;

    if (!is_error)
        bytes_append(&s->answer, text, len);
}

static void on_exited(int end, void *data)
{
    struct step *s = data;

    s->process = NULL;
    if (end != 0)
        s->answer.len = 0;
    drop(s);
}

static bool lock_stands(const struct step *s, struct arena *a)
{
    const struct value *order = NULL;

    msgpack_read(s->order.data, s->order.len, a, &order);
    uint64_t lock = value_number(order, "lock");
    const struct resource *r =
        cluster_resource(replica_cluster(s->api->config.replica), value_number(order, "resource"));
    return lock == 0 || (r != NULL && r->disk.lock == lock && resource_disk_is_locked(r));
}

static void on_caught_up(uint32_t code, void *data)
{
    struct step *s = data;
    struct arena a = {0};
    const char *driver = driver_program("disk", &a);

    if (code != 0 || s->is_over || !lock_stands(s, &a)) {
        refuse(s, "the node could not confirm that the disk is still idle. Try again");
    } else if (driver == NULL) {
        refuse(s, "the driver of the type `disk` is missing. Reinstall Holdfast there");
    } else {
        const struct subprocess_plan plan = {
            .args = (char *[]){arena_printf(&a, "%s", driver), (char[]){"step"}, NULL},
            .input = &s->order,
            .timeout_ms = s->limit_ms,
            .printed = on_printed,
            .done = on_exited,
            .data = s};

        subprocess_start(s->api->config.loop, &plan, &s->process);
    }
    arena_release(&a);
}

static void on_answer(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct step *s = data;
    struct msgpack_sink m;

    (void)message;
    msgpack_sink_init(&m, &s->answer);
    if (code == 0)
        sink_value(&m.sink, result);
    drop(s);
}

/* Send the order, unless there is no connection yet. */
static void send_order(struct step *s)
{
    const struct api_config *config = &s->api->config;
    struct rpc_conn *conn = s->node != config->self ? peers_get(config->peers, s->node) : NULL;

    if (conn == NULL && s->node != config->self)
        return;
    s->is_sent = true;
    s->holds++;
    if (conn != NULL)
        rpc_call(conn, "peer.disk_step", &s->order, s->limit_ms, on_answer, s);
    else
        relay_read(config->relay, s->limit_ms, on_caught_up, s);
}

static void on_closed(uv_handle_t *timer)
{
    drop(timer->data);
}

static void on_timer(uv_timer_t *timer)
{
    struct step *s = timer->data;

    if (!s->is_over && !s->api->closing && clock_boot_ms() < s->until_ms) {
        if (!s->is_sent)
            send_order(s);
        return;
    }
    if (s->process != NULL) {
        s->answer.len = 0;
        subprocess_kill(s->process);
    }
    s->is_over = true;
    s->done(&s->answer, s->data);
    uv_close((uv_handle_t *)timer, on_closed);
}

void disk_step_run(struct api *api, uint32_t node, const struct bytes *order, unsigned limit_ms,
                   disk_step_done done, void *data)
{
    struct step *s = xmalloc(sizeof *s);

    *s = (struct step){.api = api,
                       .node = node,
                       .until_ms = clock_boot_ms() + limit_ms,
                       .limit_ms = limit_ms,
                       .holds = 1,
                       .done = done,
                       .data = data};
    bytes_append(&s->order, order->data, order->len);
    uv_timer_init(api->config.loop, &s->timer);
    s->timer.data = s;
    uv_timer_start(&s->timer, on_timer, 0, POLL_MS);
}

static void reply_to_peer(const struct bytes *answer, void *data)
{
    rpc_reply(data, answer->len > 0 ? answer : NULL);
}

void disk_step_serve(const struct request *r)
{
    uint64_t limit_ms = value_number(r->params, "limit_ms");
    struct message order;

    sink_value(message_begin(&order), r->params);
    disk_step_run(r->api, r->api->config.self, message_bytes(&order),
                  limit_ms < DISK_STEP_MS_MAX ? (unsigned)limit_ms : DISK_STEP_MS_MAX,
                  reply_to_peer, r->rpc);
    message_release(&order);
}
