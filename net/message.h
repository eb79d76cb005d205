/* A message that is being encoded: a buffer, and the MessagePack sink that fills it.
 *
 * The sink points into the struct, so a message must not be moved or copied once it is begun.
 * net/rpc/rpc.h has the functions that send a message and release it. Any thread. */
#ifndef HOLDFAST_NET_MESSAGE_H
#define HOLDFAST_NET_MESSAGE_H

#include "net/msgpack.h"

struct message {
    struct bytes bytes;
    struct msgpack_sink msgpack;
    bool is_map; /* The map of message_begin_map() is still open. */
};

/* Begin a message. The caller writes one value to the returned sink, or none. */
struct sink *message_begin(struct message *m);
/* Begin a MessagePack message that is a map. The caller writes the pairs without a count. */
struct sink *message_begin_map(struct message *m);
/* Finish the message, and get its bytes, which `m` still owns. May be called again. */
const struct bytes *message_bytes(struct message *m);
/* Finish the message, and hand its bytes to the caller. `m` needs no release. */
struct bytes message_take_bytes(struct message *m);
/* Decode the message into the arena `a`, and release `m`. NULL: empty, or nested too deep. */
const struct value *message_to_value(struct message *m, struct arena *a);
void message_release(struct message *m);

#endif
