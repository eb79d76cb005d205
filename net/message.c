#include "net/message.h"

#include "base/invariant.h"

struct sink *message_begin(struct message *m)
{
    m->bytes = (struct bytes)BYTES_INIT;
    m->is_map = false;
    msgpack_sink_init(&m->msgpack, &m->bytes);
    return &m->msgpack.sink;
}

struct sink *message_begin_map(struct message *m)
{
    struct sink *s = message_begin(m);

    sink_map_begin(s);
    m->is_map = true;
    return s;
}

const struct bytes *message_bytes(struct message *m)
{
    if (m->is_map)
        sink_end(&m->msgpack.sink);
    m->is_map = false;
    INVARIANT(m->msgpack.depth == 0 && m->msgpack.values <= 1);
    return &m->bytes;
}

struct bytes message_take_bytes(struct message *m)
{
    struct bytes bytes = *message_bytes(m);

    m->bytes = (struct bytes)BYTES_INIT;
    return bytes;
}

const struct value *message_to_value(struct message *m, struct arena *a)
{
    const struct bytes *bytes = message_bytes(m);
    const struct value *v = NULL;
    uint32_t code = msgpack_read(bytes->data, bytes->len, a, &v);

    message_release(m);
    return code == 0 ? v : NULL;
}

void message_release(struct message *m)
{
    bytes_release(&m->bytes);
}
