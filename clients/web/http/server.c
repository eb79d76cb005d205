#include "clients/web/http/server.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "clients/web/http/memory_limit.h"
#include "clients/web/http/origin_check.h"
#include "clients/web/http/private.h"

/* Finite-field groups are left out: any client could choose one that costs 100 ms a handshake. */
#define PRIORITIES                                                                         \
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1" \
    ":+GROUP-SECP384R1:-KX-ALL:+ECDHE-ECDSA:+ECDHE-RSA"                                    \
    ":-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305"

enum {
    BODY_BYTES_MAX = 1 << 20,
    LOGIN_BODY_BYTES_MAX = 16 << 10, /* The body size limit for unauthenticated clients. */
    CONNECTION_BYTES = 32 << 10,     /* Memory per connection, for request headers and buffers. */
    TLS_INPUT_BYTES_MAX = 64 << 10,  /* Enough for a handshake, request headers, and one record. */
    STACK_BYTES = 512 << 10,
    STALLED_S = 60, /* A stream is closed if its client reads nothing for this long. */
};

/* One libmicrohttpd instance. An instance speaks TLS or plain HTTP, so each kind needs one. */
struct http_daemon {
    struct http_server *server;
    enum http_kind kind;
    struct MHD_Daemon *daemon;
};

struct http_server {
    const struct web *web;
    struct router router;
    struct connection_slots *slots;
    struct certificate *certificate;
    struct memory_limit *memory;
    struct http_daemon daemons[HTTP_KIND_COUNT];
};

/* -------------------------------------------------------------- connections */

/* The bytes that this thread has read since the last request headers or piece of a body. */
static _Thread_local size_t tls_input_bytes;

/* Limit the bytes that a client may send over TLS before they form a request. GnuTLS gathers a
 * message of the handshake, of up to 16 MiB, before it checks its length. TLS 1.3 has such messages
 * after the handshake, too. */
static ssize_t recv_limited(gnutls_transport_ptr_t transport, void *buffer, size_t size)
{
    if (tls_input_bytes > TLS_INPUT_BYTES_MAX) {
        errno = ENOBUFS;
        return -1;
    }
    ssize_t len = recv((int)(intptr_t)transport, buffer, size, 0);
    if (len > 0)
        tls_input_bytes += (size_t)len;
    return len;
}

static const union MHD_ConnectionInfo *connection_info(struct MHD_Connection *c,
                                                       enum MHD_ConnectionInfoType type)
{
    return MHD_get_connection_info(c, type);
}

static void on_connection(void *user, struct MHD_Connection *c, void **context,
                          enum MHD_ConnectionNotificationCode code)
{
    const struct http_daemon *http_daemon = user;
    const struct http_server *s = http_daemon->server;
    char peer[INET6_ADDRSTRLEN] = "";

    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        connection_slot_release(*context);
        return;
    }
    getnameinfo(connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr,
                sizeof(struct sockaddr_storage), peer, sizeof peer, NULL, 0, NI_NUMERICHOST);
    /* A socket for both families reports an IPv4 caller as ::ffff:10.0.0.1. */
    *context = connection_slot_take(
        s->slots, connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
        peer + (strncmp(peer, "::ffff:", 7) == 0 ? 7 : 0));
    if (http_daemon->kind != HTTP_TLS)
        return;
    gnutls_session_t session = connection_info(c, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
    certificate_attach_to_session(s->certificate, session);
    gnutls_transport_set_pull_function(session, recv_limited);
    if (s->web->config->client_certificates)
        gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUEST);
}

/* libmicrohttpd demands a source of certificates. certificate_attach_to_session() takes its place
 * in each session. */
static int dummy_certificate_callback(void)
{
    return -1;
}

/* Keep percent escapes: in a decoded path, a slash within a name looks like a separator. */
static size_t keep_url_escapes(void *, struct MHD_Connection *, char *text)
{
    return strlen(text);
}

/* ----------------------------------------------------------------- requests */

static unsigned get_client_port(struct MHD_Connection *c)
{
    char port[sizeof "65535"] = "0";

    getnameinfo(connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr,
                sizeof(struct sockaddr_storage), NULL, 0, port, sizeof port, NI_NUMERICSERV);
    return (unsigned)strtoul(port, NULL, 10);
}

static struct request *request_new(const struct http_daemon *http_daemon, struct MHD_Connection *c,
                                   const char *path, const char *method)
{
    struct request *r = xcalloc(1, sizeof *r);

    r->connection = c;
    r->slot = connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    r->x = (struct exchange){
        .web = http_daemon->server->web,
        .arena = &r->arena,
        .method = strcmp(method, "HEAD") == 0 ? "GET" : method,
        .path = path,
        .body = "",
        .peer = connection_slot_peer(r->slot),
        .peer_port = get_client_port(c),
        .tls = http_daemon->kind == HTTP_TLS,
    };
    if (r->x.tls)
        r->x.certificates = (const struct http_certificate *)gnutls_certificate_get_peers(
            connection_info(c, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session,
            &r->x.certificate_count);
    return r;
}

/* Redirect only browsers. A program gets an error: if redirected, it would keep sending its token
 * unencrypted first, and nobody would notice. */
static void redirect_to_https(struct exchange *x)
{
    const char *host = http_header(x, "Host");
    const char *accept = http_header(x, "Accept");
    const char *url = arena_printf(x->arena, "https://%s/", host);

    if (strcmp(x->method, "GET") == 0 && accept != NULL && strstr(accept, "text/html") != NULL) {
        http_add_header(x, "Location", url);
        http_answer(x, 307, NULL, NULL, 0);
    } else {
        http_problem(x, 400, ERROR_NOT_SUPPORTED, "this port speaks HTTPS: use %s", url);
    }
}

static bool request_awaits_body_token(const struct request *r)
{
    return r->x.status == 0 && r->route->admit_body != NULL && r->x.user.role == ROLE_NONE;
}

/* Get the size limit of a request body, which is small for unauthenticated clients. A token in the
 * body is checked as soon as it arrives, so such a request can have the large limit. */
static size_t body_bytes_max(const struct request *r)
{
    bool is_unauthenticated = r->x.user.role == ROLE_NONE && !request_awaits_body_token(r);

    return is_unauthenticated ? LOGIN_BODY_BYTES_MAX : BODY_BYTES_MAX;
}

static void reject_oversized_body(struct request *r)
{
    http_problem(&r->x, 413, ERROR_INVALID_PARAMETER, "the body has more than %zu KiB",
                 body_bytes_max(r) >> 10);
}

static bool mark_connection_busy(struct request *r)
{
    if (connection_slot_set_state(r->slot, CONNECTION_SLOT_WORKING))
        return true;
    http_problem(&r->x, 503, RPC_S_SERVER_TOO_BUSY, "too many requests are in progress");
    return false;
}

static void on_headers(struct request *r, const struct router *router, enum http_kind kind)
{
    const char *length = http_header(&r->x, "Content-Length");

    if (kind == HTTP_MISDIRECTED && !router->is_health_check(&r->x)) {
        if (origin_check_request(&r->x))
            redirect_to_https(&r->x);
        return;
    }
    request_read_query(r);
    /* The daemon and PAM may be slow to authenticate; the read timeout must not count that. */
    if (r->x.status == 0 && mark_connection_busy(r)) {
        r->route = router->admit(&r->x);
        connection_slot_set_state(r->slot, CONNECTION_SLOT_READING);
    }
    if (r->x.status == 0 && length != NULL && strtoull(length, NULL, 10) > body_bytes_max(r))
        reject_oversized_body(r);
    /* An RPC client writes its body separately, and Nagle's algorithm delays the body until the
     * headers are acknowledged. A delayed acknowledgement would cost each call 40 ms. */
    if (request_awaits_body_token(r))
        setsockopt(connection_info(r->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
                   IPPROTO_TCP, TCP_QUICKACK, &(int){1}, sizeof(int));
}

static void authenticate_from_body(struct request *r)
{
    if (!request_awaits_body_token(r) || !mark_connection_busy(r))
        return;
    r->route->admit_body(&r->x, &r->body);
    connection_slot_set_state(r->slot, CONNECTION_SLOT_READING);
}

/* No response can be sent in the middle of a request body. So the rest of a refused body is
 * discarded, until the body ends or the connection times out. */
static void on_body(struct request *r, const char *data, size_t len)
{
    if (r->x.status == 0 && r->body.len + len > body_bytes_max(r))
        reject_oversized_body(r);
    if (r->x.status == 0)
        bytes_append(&r->body, data, len);
    if (r->body.len >= ROUTE_TOKEN_BYTES)
        authenticate_from_body(r);
    if (r->x.status != 0)
        bytes_release(&r->body);
    connection_slot_set_body_bytes(r->slot, r->body.len);
}

static void run_handler(struct request *r)
{
    const char *message;

    if (!mark_connection_busy(r))
        return;
    uint32_t code = memory_limit_reserve(r->body.len, &message);
    if (code != 0) {
        http_answer_error(&r->x, code, message);
        return;
    }
    if (r->body.len > 0) {
        *bytes_reserve(&r->body, 1) = '\0';
        r->x.body = (const char *)r->body.data;
        r->x.body_len = r->body.len;
    }
    r->route->handle(&r->x);
    request_compress(r);
}

static enum MHD_Result send_response(struct request *r)
{
    if (r->stream == NULL)
        connection_slot_set_state(r->slot, CONNECTION_SLOT_SENDING);
    connection_slot_set_body_bytes(r->slot, r->answer.len);
    return request_send(r);
}

/* libmicrohttpd calls this after the request headers, for each body chunk, and at the end. */
static enum MHD_Result on_request(void *user, struct MHD_Connection *c, const char *path,
                                  const char *method, const char *, const char *data, size_t *len,
                                  void **context)
{
    const struct http_daemon *http_daemon = user;
    struct request *r = *context;

    tls_input_bytes = 0;
    if (r == NULL) {
        *context = r = request_new(http_daemon, c, path, method);
        on_headers(r, &http_daemon->server->router, http_daemon->kind);
        /* A response before the body closes the connection, and a client that is still sending may
         * miss the response. A client that sent an Expect header is not sending yet. */
        return r->x.status != 0 && http_header(&r->x, "Expect") != NULL ? send_response(r)
                                                                        : MHD_YES;
    }
    if (*len > 0) {
        on_body(r, data, *len);
        *len = 0;
        return MHD_YES;
    }
    authenticate_from_body(r);
    memory_limit_enter_handler(http_daemon->server->memory);
    if (r->x.status == 0)
        run_handler(r);
    enum MHD_Result result = send_response(r);
    memory_limit_leave_handler();
    return result;
}

static void on_request_completed(void *, struct MHD_Connection *, void **context,
                                 enum MHD_RequestTerminationCode)
{
    struct request *r = *context;

    if (r == NULL)
        return;
    request_release(r);
    connection_slot_set_body_bytes(r->slot, 0);
    connection_slot_set_state(r->slot, CONNECTION_SLOT_READING);
    free(r);
    *context = NULL;
}

/* --------------------------------------------------------------- the server */

static struct MHD_Daemon *start_libmicrohttpd(struct http_daemon *http_daemon)
{
    bool tls = http_daemon->kind == HTTP_TLS;
    unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC |
                     MHD_USE_NO_LISTEN_SOCKET | (tls ? MHD_USE_TLS : 0);
    struct MHD_OptionItem options[] = {
        {MHD_OPTION_NOTIFY_CONNECTION, (intptr_t)on_connection, http_daemon},
        {MHD_OPTION_NOTIFY_COMPLETED, (intptr_t)on_request_completed, NULL},
        {MHD_OPTION_UNESCAPE_CALLBACK, (intptr_t)keep_url_escapes, NULL},
        /* Twice the real limit (connection_limits.h): threads that are exiting count here, too. */
        {MHD_OPTION_CONNECTION_LIMIT, (intptr_t)2 * CONNECTION_SLOTS_MAX, NULL},
        {MHD_OPTION_CONNECTION_MEMORY_LIMIT, CONNECTION_BYTES, NULL},
        {MHD_OPTION_CONNECTION_TIMEOUT, STALLED_S, NULL},
        {MHD_OPTION_THREAD_STACK_SIZE, STACK_BYTES, NULL},
        {tls ? MHD_OPTION_HTTPS_PRIORITIES : MHD_OPTION_END, 0, PRIORITIES},
        {MHD_OPTION_END, 0, NULL},
    };

    return MHD_start_daemon(flags, 0, NULL, NULL, on_request, http_daemon, MHD_OPTION_ARRAY,
                            options, tls ? MHD_OPTION_HTTPS_CERT_CALLBACK2 : MHD_OPTION_END,
                            dummy_certificate_callback, MHD_OPTION_END);
}

struct http_server *http_server_new(const struct web *web, struct router router,
                                    struct connection_slots *slots, struct certificate *certificate)
{
    struct http_server *s = xmalloc(sizeof *s);

    *s = (struct http_server){
        .web = web, .router = router, .slots = slots, .certificate = certificate};
    s->memory = memory_limit_new();
    for (enum http_kind kind = 0; kind < HTTP_KIND_COUNT; kind++) {
        struct http_daemon *http_daemon = &s->daemons[kind];

        *http_daemon = (struct http_daemon){.server = s, .kind = kind};
        http_daemon->daemon = start_libmicrohttpd(http_daemon);
        if (http_daemon->daemon == NULL) {
            http_server_free(s);
            return NULL;
        }
    }
    return s;
}

void http_server_free(struct http_server *s)
{
    for (enum http_kind kind = 0; kind < HTTP_KIND_COUNT; kind++)
        if (s->daemons[kind].daemon != NULL)
            MHD_stop_daemon(s->daemons[kind].daemon);
    memory_limit_free(s->memory);
    free(s);
}

void http_server_add(struct http_server *s, int fd, enum http_kind kind)
{
    struct sockaddr_storage peer;
    socklen_t len = sizeof peer;

    if (getpeername(fd, (struct sockaddr *)&peer, &len) != 0)
        close(fd);
    else /* Pass the whole sockaddr, so that on_connection() can treat IPv4 and IPv6 alike. */
        MHD_add_connection(s->daemons[kind].daemon, fd, (struct sockaddr *)&peer, sizeof peer);
}
