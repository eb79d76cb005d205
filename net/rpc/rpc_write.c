/* Output is queued in one buffer, and written with one system call at the end of the loop's turn.
 *
 * Two handles notice the end of a turn; they are active only while something is queued. The check
 * handle runs right after the poll; most output is queued by the poll's callbacks. The idle handle
 * runs before the poll, and writes what timers and callbacks of other phases queued. While the idle
 * handle is active, libuv does not block in the poll, so queued output never waits for an event.
 * A connection in a gate is written when the gate serves it, and does not use these handles. */
#include <assert.h>

#include "base/error.h"
#include "net/rpc/rpc_private.h"

/* A buffer of at most this size is kept for the next turn. */
#define OUT_KEEP ((size_t)1024)

static void on_written(uv_write_t *write, int status)
{
    struct rpc_conn *c = write->data;

    bytes_release(&c->writing);
    c->slot.unread_ms = 0;
    if (c->state == RPC_ENDED)
        return;
    if (status != 0)
        rpc_end(c, rpc_error_from_uv(status));
    else if (c->slot.share != NULL)
        rpc_queue_connection_for_service(c);
    else
        rpc_write_out(c);
}

/* The kernel did not take all: libuv waits for room and writes the rest. */
static void out_wait(struct rpc_conn *c, struct bytes *ready, size_t written)
{
    uv_buf_t buf;
    int rc;

    c->writing = *ready;
    *ready = (struct bytes)BYTES_INIT;
    c->write.data = c;
    buf.base = (char *)c->writing.data + written;
    buf.len = c->writing.len - written;
    rc = uv_write(&c->write, c->stream, &buf, 1, on_written);
    if (rc != 0) {
        bytes_release(&c->writing);
        rpc_end(c, rpc_error_from_uv(rc));
    }
}

/* Write `ready` with one system call. Returns whether the kernel took all of it. */
static bool out_write(struct rpc_conn *c, struct bytes *ready)
{
    uv_buf_t buf = {.base = (char *)ready->data, .len = ready->len};
    int written = ready->len > 0 ? uv_try_write(c->stream, &buf, 1) : 0;

    if (written < 0 && written != UV_EAGAIN) {
        rpc_end(c, rpc_error_from_uv(written));
        return false;
    }
    if (written < 0)
        written = 0;
    if ((size_t)written < ready->len) {
        out_wait(c, ready, (size_t)written);
        return false;
    }
    bytes_clear(ready);
    if (ready->size > OUT_KEEP)
        bytes_release(ready);
    return true;
}

void rpc_write_out(struct rpc_conn *c)
{
    if (c->writing.len > 0)
        return;
    rpc_tls_encrypt(c);
    if (c->state == RPC_ENDED || !out_write(c, c->tls.phase == RPC_PLAIN ? &c->out : &c->tls.wire))
        return;
    if (c->out.len > 0) {
        if (c->tls.phase == RPC_SECURE)
            rpc_turn_schedule(c); /* For the next piece. */
        return;
    }
    if (c->out.size > OUT_KEEP)
        bytes_release(&c->out);
    rpc_drained(c);
}

void rpc_flush(struct rpc_conn *c)
{
    if (c->state == RPC_OPEN)
        rpc_write_out(c);
}

static void on_iteration_end(struct rpc_conn *c)
{
    rpc_gate_finish_deferred_work(c); /* Left from the time before `c` was a peer's. */
    /* A reply may have made room for requests that wait in the buffer. */
    if (c->state == RPC_OPEN && !rpc_is_stalled(c))
        rpc_dispatch(c);
    if (c->state == RPC_ENDED)
        return;
    uv_idle_stop(&c->idle);
    uv_check_stop(&c->check);
    c->turn_pending = false;
    rpc_write_out(c);
}

static void on_idle(uv_idle_t *idle)
{
    on_iteration_end(idle->data);
}

static void on_check(uv_check_t *check)
{
    on_iteration_end(check->data);
}

void rpc_turn_init(struct rpc_conn *c)
{
    uv_idle_init(c->loop, &c->idle);
    uv_check_init(c->loop, &c->check);
    c->idle.data = c;
    c->check.data = c;
}

void rpc_turn_schedule(struct rpc_conn *c)
{
    if (c->slot.share != NULL) {
        rpc_queue_connection_for_service(c);
        return;
    }
    if (c->turn_pending || c->state == RPC_ENDED || c->state == RPC_DETACHED)
        return;
    c->turn_pending = true;
    uv_idle_start(&c->idle, on_idle);
    uv_check_start(&c->check, on_check);
}

struct bytes *rpc_out(struct rpc_conn *c)
{
    return c->state == RPC_OPEN ? &c->out : NULL;
}

void rpc_out_queued(struct rpc_conn *c)
{
    size_t waiting = rpc_conn_waiting(c);

    if (waiting > c->limits.out_bytes_max)
        rpc_drop(c, "slow reader", "is not reading: %zu bytes are queued for it", waiting);
    rpc_turn_schedule(c);
    rpc_update_quota_usage(c);
}
