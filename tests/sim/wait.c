/* A daemon that waits before it has a loop: node/host/identity/own_id.c, for an answer or for time,
 * and node/quorum/membership/recovery.c, until leases are over.
 *
 * A simulated process cannot wait inside a function. So it leaves that, and when what it waits
 * for has come it does everything since its start again; then all that it has waited for
 * before is there already, and until then its clocks show what they showed. What a daemon does
 * before its loop may be done twice. */
#include <assert.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "base/memory.h"
#include "net/client/client.h"
#include "net/msgpack.h"
#include "net/rpc/rpc.h"
#include "tests/sim/process.h"
#include "tests/sim/redirect.h"

#undef malloc
#undef calloc
#undef free

/* In the heap of the process. */
struct waited {
    uint32_t code;
    struct bytes answer;
    char message[160];
    struct rpc_conn *conn; /* The connection of client_open_tls(). */
    struct clocks clocks;  /* When it had come. */
    struct waited *next;
};

struct client {
    struct address address;
    struct rpc_conn *conn; /* TLS: a proof holds for one connection. NULL: one for each call. */
};

/* One call under way. */
struct asking {
    struct process *process;
    const char *method;
    struct bytes params;
    unsigned timeout_ms;
    struct rpc_conn *conn;
};

static const struct rpc_handlers no_handlers;

static void again(void *arg)
{
    struct process *p = arg;
    struct waited *last = p->waited;

    while (last->next != NULL)
        last = last->next;
    last->clocks = clocks_of(p->machine);
    p->waited_now = p->waited;
    p->then = &p->began;
    p->begin(p->machine);
    assert(p->then == NULL);
}

static void over(struct process *p, struct waited *w, uint64_t at_ns)
{
    struct waited **at = &p->waited;

    while (*at != NULL)
        at = &(*at)->next;
    *at = w;
    event_at(at_ns, p, again, p, NULL);
}

/* What has been waited for before; or it leaves this function permanently. */
static struct waited *next_waited(struct process *p)
{
    struct waited *w = p->waited_now;

    if (w != NULL) {
        p->waited_now = w->next;
        p->then = w->next != NULL ? &w->clocks : NULL;
    }
    return w;
}

int sim_nanosleep(const struct timespec *t, struct timespec *rest)
{
    struct process *p = sim.current;

    (void)rest;
    if (next_waited(p) != NULL)
        return 0;
    uint64_t ns = (uint64_t)t->tv_sec * SECONDS + (uint64_t)t->tv_nsec;
    over(p, sim_calloc(1, sizeof(struct waited)),
         machine_when_slewed(p->machine, machine_slewed_ns(p->machine) + ns));
    longjmp(p->on_exit, PROCESS_WAITS);
}

static void answered(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct asking *a = data;
    struct waited *w = sim_calloc(1, sizeof *w);
    struct msgpack_sink m;

    w->code = code;
    strncpy(w->message, message != NULL ? message : "", sizeof w->message - 1);
    if (result != NULL) {
        msgpack_sink_init(&m, &w->answer);
        sink_value(&m.sink, result);
    }
    if (a->conn != NULL)
        rpc_close(a->conn);
    over(a->process, w, sim.now_ns);
}

static void dialed(struct rpc_conn *c, uint32_t code, void *data)
{
    struct asking *a = data;

    a->conn = c;
    if (code != 0)
        answered(code, "", NULL, a);
    else
        rpc_call(c, a->method, &a->params, a->timeout_ms, answered, a);
}

/* The loop of the daemon is not there yet. */
static uv_loop_t *loop_of(struct process *p)
{
    uv_loop_t *loop = sim_calloc(1, sizeof *loop);

    loop->data = p;
    return loop;
}

uint32_t client_open(const struct address *address, unsigned timeout_ms, struct client **ret,
                     char **ret_why)
{
    (void)timeout_ms;
    (void)ret_why;
    *ret = sim_calloc(1, sizeof **ret);
    (*ret)->address = *address;
    return 0;
}

static void shook_hands(struct rpc_conn *c, uint32_t code, void *data)
{
    struct waited *w = sim_calloc(1, sizeof *w);

    w->code = code;
    w->conn = c;
    over(data, w, sim.now_ns);
}

uint32_t client_open_tls(const struct address *address, struct tls_key *key, unsigned timeout_ms,
                         struct client **ret, char **ret_why)
{
    struct process *p = sim.current;
    const struct waited *w = next_waited(p);

    if (w == NULL) {
        struct rpc_dial_options options = {.handlers = &no_handlers, .data = p, .key = key};
        rpc_dial(loop_of(p), address, &options, shook_hands);
        longjmp(p->on_exit, PROCESS_WAITS);
    }
    if (w->code != 0) {
        *ret_why = xstrdup(error_text(w->code));
        return w->code;
    }
    (void)client_open(address, timeout_ms, ret, ret_why);
    (*ret)->conn = w->conn;
    return 0;
}

const struct tls_peer *client_get_tls_peer(const struct client *c)
{
    return c->conn != NULL ? rpc_conn_tls(c->conn) : NULL;
}

void client_close(struct client *c)
{
    if (c != NULL && c->conn != NULL)
        rpc_close(c->conn);
    sim_free(c);
}

uint32_t client_call(struct client *c, const char *method, const struct bytes *params,
                     unsigned timeout_ms, struct arena *a, const struct value **ret_result,
                     const char **ret_message)
{
    struct process *p = sim.current;
    struct waited *w = next_waited(p);

    if (w != NULL) {
        *ret_message = w->message;
        if (w->code == 0 && msgpack_read(w->answer.data, w->answer.len, a, ret_result) != 0)
            abort();
        return w->code;
    }
    struct asking *asking = sim_calloc(1, sizeof *asking);
    *asking = (struct asking){.process = p, .method = method, .timeout_ms = timeout_ms};
    if (params != NULL)
        bytes_append(&asking->params, params->data, params->len);
    struct rpc_dial_options options = {.handlers = &no_handlers, .data = asking};
    if (c->conn != NULL)
        rpc_call(c->conn, method, &asking->params, timeout_ms, answered, asking);
    else
        rpc_dial(loop_of(p), &c->address, &options, dialed);
    longjmp(p->on_exit, PROCESS_WAITS);
}
