#include "clients/clusapi/call_encode.h"

static void text_add(struct call_params *p, const char *key, const char *text)
{
    if (text != NULL)
        sink_str(params_add(p, key), text);
}

void call_add_params(const struct call *call, struct call_params *p)
{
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
    for (uint32_t i = 0; call->fields != NULL && i < call->fields->len; i++) {
        const struct value_pair *field = &call->fields->pairs[i];

        if (field->value.type != VALUE_NIL)
            sink_value(params_add(p, field->key.str), &field->value);
    }
    if (call->more != NULL) {
        bytes_append(&p->bytes, call->more->bytes.data, call->more->bytes.len);
        p->count += call->more->count;
    }
}

uint32_t call_read_at(struct client *c, const struct call *call, unsigned timeout_ms,
                      struct arena *a, const struct value **ret, const char **ret_message)
{
    struct call_params p = {0};
    const struct request_attempt request = {call->method, &p, .answer_ms = timeout_ms};

    sink_uint(params_add(&p, "timeout_ms"), timeout_ms);
    call_add_params(call, &p);
    uint32_t code = request_attempt(c, &request, a, ret, ret_message);
    params_release(&p);
    return code;
}

void call_encode_step(const struct call *call, struct bytes *out)
{
    struct call_params p = {0};

    call_add_params(call, &p);
    params_write(TREE_OF(TREE_PAIR("method", tree_text(call->method))), &p, out);
    params_release(&p);
}
