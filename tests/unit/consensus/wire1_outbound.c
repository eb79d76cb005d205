/* A loan with the real raft_uv behind it. */
#include "consensus/transport/wire1_outbound.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/memory.h"

static struct raft_io io;
static struct wire1_outbound loan;
static unsigned answered;

static int on_init(struct raft_uv_transport *t, raft_id id, const char *address)
{
    (void)t;
    (void)id;
    (void)address;
    return 0;
}

static int on_connect(struct raft_uv_transport *t, struct raft_uv_connect *req, raft_id id,
                      const char *address, raft_uv_connect_cb cb)
{
    (void)t;
    (void)id;
    (void)address;
    req->cb = cb;
    wire1_outbound_request_stream(&loan, req);
    return 0;
}

static void on_close(struct raft_uv_transport *t, raft_uv_transport_close_cb cb)
{
    wire1_outbound_close(&loan);
    cb(t);
}

static int send_detached(struct raft_io_send *req, const struct raft_message *message,
                         raft_io_send_cb cb, void *data)
{
    (void)data;
    return io.send(&io, req, message, cb);
}

static void on_sent(struct raft_io_send *req, int status)
{
    (void)req;
    (void)status;
    answered++;
}

Test(wire1_outbound, raft_uv_keeps_no_message_for_a_stream_that_will_not_come)
{
    static const struct transport_config config = {.send_detached = send_detached};
    struct raft_uv_transport transport = {
        .version = 1, .init = on_init, .connect = on_connect, .close = on_close};
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES, .server_id = 2};
    struct raft_io_send req = {.cb = on_sent};
    uv_tcp_t *stream = xcalloc(1, sizeof *stream);
    char dir[] = "/tmp/holdfast-loan-XXXXXX";
    uv_loop_t loop;

    cr_assert_not_null(mkdtemp(dir));
    cr_assert_eq(uv_loop_init(&loop), 0);
    cr_assert_eq(raft_uv_init(&io, &loop, dir, &transport), 0);
    cr_assert_eq(io.init(&io, 1, "one:7400"), 0);
    uv_tcp_init(&loop, stream);
    loan = (struct wire1_outbound){.config = &config, .id = 2};
    wire1_outbound_open(&loan, (uv_stream_t *)stream);
    cr_assert(wire1_outbound_send(&loan, &m, &req));
    wire1_outbound_disconnect(&loan);
    cr_assert(wire1_raft_waits_for_stream(&loan));
    cr_assert_eq(answered, 0);

    wire1_outbound_fail_request(&loan);
    cr_assert_eq(answered, 1);
    cr_assert_not(wire1_raft_waits_for_stream(&loan));

    io.close(&io, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    raft_uv_close(&io);
    cr_assert_eq(uv_loop_close(&loop), 0);
    cr_assert_eq(rmdir(dir), 0);
}
