/* The byte stream under a struct client: frames of MessagePack-RPC in both directions.
 *
 * A program links one implementation: stream.c on a socket, or that of ClusAPI.dll on HTTPS.
 * Deadlines are times of clock_boot_ms(). One thread at a time, except for the interruption. */
#ifndef HOLDFAST_NET_CLIENT_STREAM_H
#define HOLDFAST_NET_CLIENT_STREAM_H

#include "base/bytes.h"
#include "net/address.h"

/* Size limit of a reply. It exceeds that of requests: a reply can hold the whole cluster state. */
#define CLIENT_FRAME_MAX ((size_t)64 << 20)

struct client;
struct client_stream;

/* Send `data`, which is one whole frame. Returns 0 or an errno. */
int client_stream_send(struct client_stream *s, const struct bytes *data, uint64_t deadline_ms);
/* Append to `in` the bytes that are there, or wait for some. Returns 0 or an errno; ECONNRESET at
 * the end of the stream. */
int client_stream_receive(struct client_stream *s, struct bytes *in, uint64_t deadline_ms);
/* As client_interrupt(). */
void client_stream_interrupt(struct client_stream *s);
void client_stream_free(struct client_stream *s);

/* Create an RPC client that takes ownership of `stream`, which is connected to `peer`. */
struct client *client_new(struct client_stream *stream, const struct address *peer);
const struct client_stream *client_get_stream(const struct client *c);

#endif
