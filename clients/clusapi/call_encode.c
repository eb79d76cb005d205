#include "clients/clusapi/call_encode.h"

void params_init(struct params *p)
{
    *p = (struct params){0};
    msgpack_sink_init(&p->encoder, &p->bytes);
}

void params_release(struct params *p)
{
    bytes_release(&p->bytes);
}

struct sink *params_add(struct params *p, const char *key)
{
    p->count++;
    sink_str(&p->encoder.sink, key);
    return &p->encoder.sink;
}

static void text_add(struct params *p, const char *key, const char *text)
{
    if (text != NULL)
        sink_str(params_add(p, key), text);
}

/* Append a map to `out`: the pairs of `p`, and those of the call. Releases `p`. */
static void map_write(struct params *p, const struct call *call, struct bytes *out)
{
    struct msgpack_sink m;

    text_add(p, "name", call->name);
    text_add(p, "node", call->node);
    text_add(p, "group", call->group);
    text_add(p, "type", call->type);
    text_add(p, "on", call->on);
    text_add(p, "new_name", call->new_name);
    text_add(p, "access", call->access);
    if (call->stale)
        sink_bool(params_add(p, "stale"), true);
    if (call->flags != 0)
        sink_uint(params_add(p, "flags"), call->flags);
    if (call->instructions_len != 0)
        sink_bin(params_add(p, "instructions"), call->instructions, call->instructions_len);
    msgpack_sink_init(&m, out);
    sink_map(&m.sink, p->count + (call->more != NULL ? call->more->count : 0));
    bytes_append(out, p->bytes.data, p->bytes.len);
    if (call->more != NULL)
        bytes_append(out, call->more->bytes.data, call->more->bytes.len);
    params_release(p);
}

void call_encode(const struct call *call, const struct call_id *id, unsigned timeout_ms,
                 struct bytes *out)
{
    struct params p;

    params_init(&p);
    sink_uint(params_add(&p, "timeout_ms"), timeout_ms);
    if (id != NULL) {
        sink_uint(params_add(&p, "client"), id->client);
        sink_uint(params_add(&p, "seq"), id->seq);
        if (id->until_ms != 0)
            sink_uint(params_add(&p, "until_ms"), id->until_ms);
    }
    map_write(&p, call, out);
}

void call_encode_step(const struct call *call, struct bytes *out)
{
    struct params p;

    params_init(&p);
    text_add(&p, "method", call->method);
    map_write(&p, call, out);
}
