#include "node/driver_query.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/groupmgr.h"

enum { OUTPUT, ERRORS, STREAMS };
enum { OUTPUT_BYTES_MAX = NODE_TYPES_MAX * (NAME_BYTES_MAX + 1) };

struct driver_query {
    uv_process_t process;
    uv_timer_t timer;
    uv_pipe_t pipes[STREAMS];
    struct bytes printed[STREAMS];
    unsigned open_handles, open_streams;
    bool runs, ending;
    char why[300]; /* "": no fault so far. */
    driver_answer done;
    void *data;
};

/* Make the driver's last line on standard error the reason, if it has printed one. */
static void take_last_words(struct driver_query *q)
{
    const struct bytes *b = &q->printed[ERRORS];
    size_t end = b->len, begin, len = 0;

    while (end > 0 && b->data[end - 1] == '\n')
        end--;
    for (begin = end; begin > 0 && b->data[begin - 1] != '\n';)
        begin--;
    for (size_t i = begin; i < end && len < sizeof q->why - 1; i++)
        q->why[len++] = (char)(b->data[i] >= ' ' && b->data[i] < 0x7f ? b->data[i] : '?');
    if (len > 0)
        q->why[len] = '\0';
}

static void on_closed(uv_handle_t *handle)
{
    struct driver_query *q = handle->data;

    if (--q->open_handles > 0)
        return;
    if (q->why[0] != '\0')
        take_last_words(q);
    q->done(&q->printed[OUTPUT], q->why[0] != '\0' ? q->why : NULL, q->data);
    for (unsigned i = 0; i < STREAMS; i++)
        bytes_release(&q->printed[i]);
    free(q);
}

static void end(struct driver_query *q)
{
    if (q->ending)
        return;
    q->ending = true;
    for (unsigned i = 0; i < STREAMS; i++)
        uv_close((uv_handle_t *)&q->pipes[i], on_closed);
    uv_close((uv_handle_t *)&q->timer, on_closed);
    uv_close((uv_handle_t *)&q->process, on_closed);
}

/* A driver that still runs is first killed and reaped: on_ended() ends the query then. */
static void fail(struct driver_query *q, const char *why)
{
    if (q->ending)
        return;
    if (q->why[0] == '\0')
        snprintf(q->why, sizeof q->why, "%s", why);
    q->open_streams = 0;
    for (unsigned i = 0; i < STREAMS; i++)
        uv_read_stop((uv_stream_t *)&q->pipes[i]);
    if (q->runs)
        kill(-q->process.pid, SIGKILL);
    else
        end(q);
}

static void on_ended(uv_process_t *process, int64_t status, int signal_number)
{
    struct driver_query *q = process->data;

    q->runs = false;
    kill(-process->pid, SIGKILL); /* The driver's children may hold the pipes open. */
    if ((status != 0 || signal_number != 0) && q->why[0] == '\0')
        snprintf(q->why, sizeof q->why, "its driver has failed");
    if (q->open_streams == 0)
        end(q);
}

static void on_limit(uv_timer_t *timer)
{
    fail(timer->data, "its driver did not answer in time");
}

static struct bytes *printed_on(const void *pipe)
{
    struct driver_query *q = ((const uv_handle_t *)pipe)->data;

    return &q->printed[(const uv_pipe_t *)pipe - q->pipes];
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
    enum { PIECE_BYTES = 8192 };

    (void)suggested;
    *ret = uv_buf_init((char *)bytes_reserve(printed_on(handle), PIECE_BYTES), PIECE_BYTES);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct driver_query *q = stream->data;

    (void)buf;
    if (n >= 0) {
        printed_on(stream)->len += (size_t)n;
        if (printed_on(stream)->len > OUTPUT_BYTES_MAX)
            fail(q, "its driver prints too much");
        return;
    }
    uv_read_stop(stream);
    if (--q->open_streams == 0 && !q->runs)
        end(q);
}

struct driver_query *driver_query_start(uv_loop_t *loop, const char *program, const char *verb,
                                        const char *name, unsigned limit_ms, driver_answer done,
                                        void *data)
{
    struct driver_query *q = xcalloc(1, sizeof *q);
    char *args[] = {(char *)program, (char *)verb, (char *)name, NULL};
    uv_stdio_container_t stdio[1 + STREAMS] = {{.flags = UV_IGNORE}};
    uv_process_options_t options = {.exit_cb = on_ended,
                                    .file = program,
                                    .args = args,
                                    .cwd = "/",
                                    .flags = UV_PROCESS_DETACHED,
                                    .stdio_count = 1 + STREAMS,
                                    .stdio = stdio};

    q->done = done;
    q->data = data;
    q->open_handles = STREAMS + 2;
    for (unsigned i = 0; i < STREAMS; i++) {
        uv_pipe_init(loop, &q->pipes[i], 0);
        q->pipes[i].data = q;
        stdio[1 + i].flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE;
        stdio[1 + i].data.stream = (uv_stream_t *)&q->pipes[i];
    }
    uv_timer_init(loop, &q->timer);
    q->timer.data = q;
    int rc = uv_spawn(loop, &q->process, &options);
    q->process.data = q;
    if (rc != 0) {
        snprintf(q->why, sizeof q->why, "its driver cannot be run: %s", uv_strerror(rc));
        end(q);
        return q;
    }
    q->runs = true;
    q->open_streams = STREAMS;
    for (unsigned i = 0; i < STREAMS; i++)
        uv_read_start((uv_stream_t *)&q->pipes[i], on_alloc, on_read);
    uv_timer_start(&q->timer, on_limit, limit_ms, 0);
    return q;
}

void driver_query_abort(struct driver_query *q)
{
    fail(q, "the node stops");
}
