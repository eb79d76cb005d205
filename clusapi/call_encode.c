#include "clusapi/call_encode.h"

#include "net/msgpack.h"

static void write_text(struct sink *s, const char *key, const char *text)
{
    if (text != NULL)
        sink_kv_str(s, key, text);
}

static uint32_t count_pairs(const struct call *call, const struct call_id *id)
{
    const char *const texts[] = {call->name, call->node,     call->group, call->type,
                                 call->on,   call->new_name, call->access};
    uint32_t pairs = 1; /* timeout_ms */
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        pairs += texts[i] != NULL;
    pairs += id == NULL ? 0 : id->until_ms != 0 ? 3 : 2;
    pairs += call->stale;
    pairs += call->flags != 0;
    pairs += call->instructions_len != 0;
    return pairs;
}

void call_encode(const struct call *call, const struct call_id *id, unsigned timeout_ms,
                 struct bytes *out)
{
    struct msgpack_sink m;
    struct sink *s = &m.sink;

    msgpack_sink_init(&m, out);
    sink_map(s, count_pairs(call, id));
    sink_kv_uint(s, "timeout_ms", timeout_ms);
    if (id != NULL) {
        sink_kv_uint(s, "client", id->client);
        sink_kv_uint(s, "seq", id->seq);
        if (id->until_ms != 0)
            sink_kv_uint(s, "until_ms", id->until_ms);
    }
    write_text(s, "name", call->name);
    write_text(s, "node", call->node);
    write_text(s, "group", call->group);
    write_text(s, "type", call->type);
    write_text(s, "on", call->on);
    write_text(s, "new_name", call->new_name);
    write_text(s, "access", call->access);
    if (call->stale)
        sink_kv_bool(s, "stale", true);
    if (call->flags != 0)
        sink_kv_uint(s, "flags", call->flags);
    if (call->instructions_len != 0)
        sink_kv_bin(s, "instructions", call->instructions, call->instructions_len);
}
