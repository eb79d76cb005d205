#include <assert.h>
#include <stdlib.h>
#include <unistd.h>
#include <zlib.h>

#include "base/error.h"
#include "base/format/json.h"
#include "clients/web/http/private.h"

enum {
    COMPRESS_FROM_BYTES = 4096,
    GZIP_WINDOW_BITS = 15 + 16, /* The largest window; 16 asks for gzip's header. */
    GZIP_MEMORY_LEVEL = 8,
};

static const struct http_pair default_headers[] = {
    {"Cache-Control", "no-store"},
    {"Content-Security-Policy", "default-src 'self'; img-src 'self' data:; base-uri 'none'; "
                                "form-action 'self'; frame-ancestors 'none'"},
    {"X-Content-Type-Options", "nosniff"},
    {"X-Frame-Options", "DENY"},
    {"Referrer-Policy", "same-origin"},
    {"Cross-Origin-Opener-Policy", "same-origin"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
};

void http_add_header(struct exchange *x, const char *name, const char *value)
{
    struct request *r = exchange_to_request(x);
    struct answer_header *h = arena_alloc(x->arena, sizeof *h);

    h->pair.name = arena_strdup(x->arena, name);
    h->pair.value = arena_strdup(x->arena, value);
    h->next = r->headers;
    r->headers = h;
}

void http_answer_bytes(struct exchange *x, unsigned status, const char *type, struct bytes *body)
{
    assert(x->status == 0);
    x->status = status;
    exchange_to_request(x)->answer = *body;
    *body = (struct bytes)BYTES_INIT;
    if (type != NULL)
        http_add_header(x, "Content-Type", type);
}

void http_answer(struct exchange *x, unsigned status, const char *type, const void *data,
                 size_t len)
{
    struct bytes body = BYTES_INIT;

    bytes_append(&body, data, len);
    http_answer_bytes(x, status, type, &body);
}

void http_answer_json(struct exchange *x, unsigned status, const struct value *v)
{
    struct bytes body = BYTES_INIT;

    json_write(&body, v);
    bytes_append(&body, "\n", 1);
    http_answer_bytes(x, status, "application/json", &body);
}

void http_answer_with_file(struct exchange *x, const char *type, int fd, uint64_t size)
{
    struct request *r = exchange_to_request(x);

    r->file = MHD_create_response_from_fd64(size, fd);
    if (r->file != NULL) {
        http_answer(x, 200, type, NULL, 0);
        return;
    }
    close(fd);
    http_problem(x, 503, RPC_S_SERVER_TOO_BUSY, "there is no memory for the answer");
}

bool http_answer_if_not_modified(struct exchange *x, const char *etag)
{
    const char *known = http_header(x, "If-None-Match");

    http_add_header(x, "ETag", etag);
    if (known == NULL || strstr(known, etag) == NULL)
        return false;
    http_answer(x, 304, NULL, NULL, 0);
    return true;
}

static bool accepts_gzip(const struct exchange *x)
{
    const char *accepted = http_header(x, "Accept-Encoding");
    const char *gzip = accepted != NULL ? strcasestr(accepted, "gzip") : NULL;

    if (gzip == NULL)
        return false;
    const char *weight = gzip + 4 + strspn(gzip + 4, "; ");
    return strncmp(weight, "q=", 2) != 0 || strtod(weight + 2, NULL) > 0;
}

void request_compress(struct request *r)
{
    [[gnu::cleanup(bytes_release)]] struct bytes packed = BYTES_INIT;
    z_stream z = {.next_in = r->answer.data, .avail_in = (uInt)r->answer.len};

    if (r->answer.len < COMPRESS_FROM_BYTES)
        return;
    http_add_header(&r->x, "Vary", "Accept-Encoding");
    if (!accepts_gzip(&r->x) || deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW_BITS,
                                             GZIP_MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
        return;
    /* The output buffer is as large as the input, so data that would grow stays uncompressed. */
    z.avail_out = z.avail_in;
    z.next_out = bytes_reserve(&packed, z.avail_out);
    if (deflate(&z, Z_FINISH) == Z_STREAM_END) {
        bytes_release(&r->answer);
        bytes_append(&r->answer, packed.data, z.total_out);
        http_add_header(&r->x, "Content-Encoding", "gzip");
    }
    deflateEnd(&z);
}

static struct MHD_Response *response_make(struct request *r)
{
    struct MHD_Response *response = r->stream != NULL ? r->stream : r->file;

    if (response != NULL) {
        r->stream = r->file = NULL;
        return response;
    }
    response =
        MHD_create_response_from_buffer(r->answer.len, r->answer.data, MHD_RESPMEM_MUST_FREE);
    if (response != NULL)
        r->answer = (struct bytes)BYTES_INIT;
    return response;
}

/* Get the HTTP status: 200 even for an error if the client sent `Prefer: status=200`, which keeps
 * expected errors out of the browser's log. The response body has the real status. */
static unsigned status_to_send(const struct exchange *x)
{
    const char *prefer = http_header(x, "Prefer");

    return x->status >= 400 && prefer != NULL && strcmp(prefer, "status=200") == 0 ? 200
                                                                                   : x->status;
}

enum MHD_Result request_send(struct request *r)
{
    struct MHD_Response *response = response_make(r);
    enum MHD_Result result = MHD_NO;

    assert(r->x.status != 0);
    if (response != NULL) {
        for (const struct answer_header *h = r->headers; h != NULL; h = h->next)
            MHD_add_response_header(response, h->pair.name, h->pair.value);
        for (size_t i = 0; i < sizeof default_headers / sizeof default_headers[0]; i++)
            if (MHD_get_response_header(response, default_headers[i].name) == NULL)
                MHD_add_response_header(response, default_headers[i].name,
                                        default_headers[i].value);
        result = MHD_queue_response(r->connection, status_to_send(&r->x), response);
        MHD_destroy_response(response);
    }
    request_release(r);
    return result;
}

void request_release(struct request *r)
{
    if (r->stream != NULL)
        MHD_destroy_response(r->stream);
    if (r->file != NULL)
        MHD_destroy_response(r->file);
    r->stream = r->file = NULL;
    r->headers = NULL;
    bytes_release(&r->answer);
    bytes_release(&r->body);
    arena_release(&r->arena);
}
