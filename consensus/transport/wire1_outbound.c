#include "consensus/transport/wire1_outbound.h"

#include <assert.h>
#include <stdlib.h>

#include "base/memory.h"

enum { PENDING_MAX = 3 }; /* UV__CLIENT_MAX_PENDING of uv_send.c. */

static void free_request(struct raft_io_send *req, int)
{
    free(req);
}

static void complete_stream_request(struct wire1_outbound *l, uv_stream_t *stream, int status)
{
    struct raft_uv_connect *req = l->asked;

    l->asked = NULL;
    req->cb(req, (struct uv_stream_s *)stream, status);
}

void wire1_outbound_open(struct wire1_outbound *l, uv_stream_t *stream)
{
    wire1_outbound_disconnect(l);
    l->is_open = true;
    l->socket = wire1_socket_from_stream(stream);
    l->spare = stream;
}

bool wire1_outbound_send(struct wire1_outbound *l, const struct raft_message *m,
                         struct raft_io_send *req)
{
    struct raft_io_send *own = req == NULL ? xcalloc(1, sizeof *own) : NULL;
    struct raft_message message = *m;

    /* Pass a fixed dummy address, because raft_uv disconnects if the address changes. */
    message.server_address = "-";
    l->may_hold = true;
    if (l->config->send_detached(req != NULL ? req : own, &message,
                                 req != NULL ? req->cb : free_request, l->config->data) == 0)
        return true;
    free(own);
    return false;
}

void wire1_outbound_request_stream(struct wire1_outbound *l, struct raft_uv_connect *req)
{
    assert(l->asked == NULL);
    l->asked = req;
    if (l->spare == NULL)
        wire1_outbound_disconnect(l);
}

void wire1_outbound_deliver_stream(struct wire1_outbound *l)
{
    uv_stream_t *stream = l->spare;

    if (l->asked == NULL || stream == NULL)
        return;
    l->spare = NULL;
    complete_stream_request(l, stream, 0);
}

bool wire1_raft_waits_for_stream(const struct wire1_outbound *l)
{
    return l->asked != NULL && l->may_hold && !l->is_open;
}

/* raft_uv keeps its newest PENDING_MAX messages when a connection attempt fails. Make it release
 * them by queueing as many dummy messages of term 0, which every server ignores. */
void wire1_outbound_fail_request(struct wire1_outbound *l)
{
    struct raft_message nothing = {.type = RAFT_APPEND_ENTRIES_RESULT, .server_id = l->id};

    for (unsigned i = 0; i < PENDING_MAX; i++)
        wire1_outbound_send(l, &nothing, NULL);
    l->may_hold = false;
    complete_stream_request(l, NULL, RAFT_NOCONNECTION);
}

void wire1_outbound_disconnect(struct wire1_outbound *l)
{
    wire1_socket_shutdown(&l->socket);
    if (l->spare != NULL)
        wire1_socket_discard(l->spare);
    l->spare = NULL;
    l->is_open = false;
}

void wire1_outbound_close(struct wire1_outbound *l)
{
    wire1_outbound_disconnect(l);
    if (l->asked != NULL)
        complete_stream_request(l, NULL, RAFT_CANCELED);
}
