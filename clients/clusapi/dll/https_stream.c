#include "clients/clusapi/dll/https_stream.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/memory.h"
#include "clients/clusapi/dll/post.h"
#include "clients/clusapi/runtime/handle.h"
#include "clients/common/request.h"
#include "net/client/login.h"
#include "net/client/stream.h"
#include "net/msgpack.h"

#include <windows.h>

/* Notifications are not read while more than this many received bytes are queued. */
enum { INBOX_BYTES_MAX = 4 << 20 };

/* Prefixes of two RPC frames from holdfast-web: an error sent before it has read the request's id,
 * and the keepalive notification. */
static const uint8_t EARLY_REFUSAL[] = {0x94, 1, 0};
static const uint8_t ALIVE[] = {0x93, 2, 0xA5, 'a', 'l', 'i', 'v', 'e'};

struct client_stream {
    struct handled handled; /* The client and each running request hold one reference. */
    struct server server;
    pthread_mutex_t mutex; /* Protects all that follows. */
    pthread_cond_t changed;
    struct bytes inbox; /* Complete RPC frames that were received but not yet read. */
    bool ended;         /* No more frames will be received. */
    char *refusal;      /* Why the server's certificate was rejected (owned); or NULL. */
};

/* One RPC request and its HTTP POST. Only its worker thread uses this struct. */
struct job {
    struct client_stream *stream;
    struct bytes request;
    uint64_t id;
    struct post post;
    struct bytes in; /* Bytes of the answer that are not handled yet. */
};

static _Thread_local char last_refusal[1024];

const char *https_take_certificate_error(struct arena *a)
{
    const char *refusal = last_refusal[0] != '\0' ? arena_printf(a, "%s", last_refusal) : NULL;

    last_refusal[0] = '\0';
    return refusal;
}

/* ---------------------------------------------------- on a thread of the pool */

static bool stream_has_ended(struct client_stream *s)
{
    pthread_mutex_lock(&s->mutex);
    bool ended = s->ended;
    pthread_mutex_unlock(&s->mutex);
    return ended;
}

static void queue_received_frame(struct client_stream *s, const struct bytes *frame)
{
    pthread_mutex_lock(&s->mutex);
    while (s->inbox.len > INBOX_BYTES_MAX && !s->ended)
        pthread_cond_wait(&s->changed, &s->mutex);
    if (!s->ended)
        bytes_append(&s->inbox, frame->data, frame->len);
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->mutex);
}

/* Move the next frame of the answer to `frame`. Returns false if there is none. */
static bool frame_read(struct job *j, struct bytes *frame)
{
    struct msgpack_scan scan = {0};
    enum msgpack_scan_result result = MSGPACK_SCAN_MORE;

    for (size_t had = 0; result == MSGPACK_SCAN_MORE; had = j->in.len) {
        if (j->in.len == had && (!post_read(&j->post, &j->in) || j->in.len == had))
            return false;
        if (stream_has_ended(j->stream))
            return false;
        result = msgpack_scan(&scan, j->in.data, j->in.len, CLIENT_FRAME_MAX);
    }
    if (result != MSGPACK_SCAN_DONE)
        return false;
    bytes_clear(frame);
    bytes_append(frame, j->in.data, scan.position);
    bytes_consume(&j->in, scan.position);
    return true;
}

static bool frame_has_prefix(const struct bytes *frame, const uint8_t *start, size_t len)
{
    return frame->len >= len && memcmp(frame->data, start, len) == 0;
}

/* Write the type and the ID, the first two items, of the RPC response to the request `j`. */
static void response_begin(const struct job *j, struct msgpack_sink *m, struct bytes *out)
{
    msgpack_sink_init(m, out);
    sink_array(&m->sink, 4);
    sink_uint(&m->sink, 1);
    sink_uint(&m->sink, j->id);
}

static void write_failure_response(const struct job *j, struct bytes *out)
{
    struct client_stream *s = j->stream;
    struct msgpack_sink m;

    response_begin(j, &m, out);
    sink_map(&m.sink, 2);
    sink_kv_uint(&m.sink, "code", j->post.is_sent ? RPC_S_CALL_FAILED : RPC_S_SERVER_UNAVAILABLE);
    sink_kv_str(&m.sink, "message",
                j->post.why != NULL ? j->post.why : "the answer of holdfast-web is incomplete");
    sink_nil(&m.sink);
    pthread_mutex_lock(&s->mutex);
    if (j->post.is_untrusted && s->refusal == NULL)
        s->refusal = xstrdup(j->post.why);
    pthread_mutex_unlock(&s->mutex);
}

/* Detect an API token that is refused after the stream's first call: the client file may have a new
 * token by now. Mark the request as unsent, so that the session reconnects and rereads the file. */
static bool token_is_outdated(struct job *j, const struct bytes *frame)
{
    const struct value *response;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool is_outdated = j->id > 1 && frame_has_prefix(frame, EARLY_REFUSAL, sizeof EARLY_REFUSAL) &&
                       msgpack_read(frame->data, frame->len, &a, &response) == ERROR_SUCCESS &&
                       value_number(&response->items[2], "code") == ERROR_ACCESS_DENIED;

    if (is_outdated) {
        j->post.is_sent = false;
        j->post.why = xstrdup(value_text(&response->items[2], "message"));
    }
    return is_outdated;
}

/* Post the request, and write a response to `out`. Returns false if the post has failed. */
static bool post_request_and_read_response(struct job *j, struct bytes *out)
{
    [[gnu::cleanup(bytes_release)]] struct bytes frame = BYTES_INIT;
    struct msgpack_sink m;
    bool answered = post_connect_and_verify(&j->post, &j->request) &&
                    !stream_has_ended(j->stream) && post_send(&j->post, &j->request) &&
                    frame_read(j, &frame) && !token_is_outdated(j, &frame);

    if (!answered) {
        write_failure_response(j, out);
        bytes_clear(&frame);
    } else if (frame_has_prefix(&frame, EARLY_REFUSAL, sizeof EARLY_REFUSAL)) {
        response_begin(j, &m, out);
        bytes_consume(&frame, sizeof EARLY_REFUSAL);
    }
    bytes_append(out, frame.data, frame.len);
    return answered;
}

static void run_event_stream_request(struct job *j, struct bytes *frame)
{
    bool answered = post_request_and_read_response(j, frame);

    queue_received_frame(j->stream, frame);
    while (answered && frame_read(j, frame))
        if (!frame_has_prefix(frame, ALIVE, sizeof ALIVE))
            queue_received_frame(j->stream, frame);
    client_stream_interrupt(j->stream);
    post_release(&j->post);
}

static void run_single_request(struct job *j, struct bytes *frame)
{
    /* WinHTTP reuses a connection only once the response is fully read and the POST closed. */
    if (post_request_and_read_response(j, frame))
        post_read(&j->post, &j->in);
    post_release(&j->post);
    queue_received_frame(j->stream, frame);
}

static void job_free(struct job *j)
{
    bytes_release(&j->request);
    bytes_release(&j->in);
    handled_release(j->stream);
    free(j);
}

static DWORD WINAPI request_worker_thread(void *data)
{
    struct job *j = data;
    [[gnu::cleanup(bytes_release)]] struct bytes frame = BYTES_INIT;

    if (j->post.is_stream)
        run_event_stream_request(j, &frame);
    else
        run_single_request(j, &frame);
    job_free(j);
    return 0;
}

/* ---------------------------------------------------- on the caller's thread */

int client_stream_send(struct client_stream *s, const struct bytes *data, uint64_t)
{
    const struct value *request;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (msgpack_read(data->data, data->len, &a, &request) != ERROR_SUCCESS)
        return EBADMSG;
    struct job *j = xmalloc(sizeof *j);
    *j = (struct job){.stream = handled_retain(s),
                      .id = request->items[1].uint,
                      .post.is_stream = value_is_str(&request->items[2], "events.follow"),
                      .post.server = &s->server};
    bytes_append(&j->request, data->data, data->len);
    if (QueueUserWorkItem(request_worker_thread, j, WT_EXECUTELONGFUNCTION))
        return 0;
    job_free(j);
    return ENOMEM;
}

int client_stream_receive(struct client_stream *s, struct bytes *in, uint64_t deadline_ms)
{
    uint64_t now_ms = clock_boot_ms();
    struct timespec until =
        monotonic_deadline_in(deadline_ms > now_ms ? (uint32_t)(deadline_ms - now_ms) : 0);
    int rc = 0;

    pthread_mutex_lock(&s->mutex);
    while (s->inbox.len == 0 && rc == 0)
        rc = s->ended ? ECONNRESET
                      : pthread_cond_clockwait(&s->changed, &s->mutex, CLOCK_MONOTONIC, &until);
    if (s->inbox.len > 0)
        rc = 0;
    bytes_append(in, s->inbox.data, s->inbox.len);
    bytes_release(&s->inbox);
    if (s->refusal != NULL)
        snprintf(last_refusal, sizeof last_refusal, "%s", s->refusal);
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->mutex);
    return rc;
}

void client_stream_interrupt(struct client_stream *s)
{
    pthread_mutex_lock(&s->mutex);
    s->ended = true;
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->mutex);
}

void client_stream_free(struct client_stream *s)
{
    DWORD last_error = GetLastError(); /* Preserve the caller's error across the cleanup. */

    client_stream_interrupt(s);
    handled_release(s);
    SetLastError(last_error);
}

static void stream_destroy(struct handled *h)
{
    struct client_stream *s = (struct client_stream *)h;

    server_close(&s->server);
    bytes_release(&s->inbox);
    free(s->refusal);
    free(s);
}

uint32_t login_connect_to_address(struct login_choice *choice, const struct address *address,
                                  unsigned timeout_ms, struct client **ret, char **ret_why)
{
    struct client_stream *s = xmalloc(sizeof *s);
    const char *why = NULL;

    (void)timeout_ms; /* The first API call connects, within that call's timeout. */
    *s = (struct client_stream){.handled = {.free = stream_destroy, .references = 1},
                                .mutex = PTHREAD_MUTEX_INITIALIZER,
                                .changed = PTHREAD_COND_INITIALIZER};
    uint32_t code = server_open(&s->server, choice->folder, address, &why);
    if (code == ERROR_SUCCESS) {
        *ret = client_new(s, address);
        return ERROR_SUCCESS;
    }
    *ret_why = xstrdup(why);
    client_stream_free(s);
    return code;
}
