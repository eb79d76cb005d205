#include "resources/types/driver_order.h"

#include "net/msgpack.h"
#include "resources/run/holds.h"

/* Get the instruction for the resource's type; false if there is none that can be read. */
static bool find_instruction(const struct handler_context *c, const uint8_t *list, size_t len,
                             struct arena *a, struct value *ret)
{
    struct proplist_property found;
    const char *text;
    uint32_t number;

    if (type_find_instruction(c->type, list, len, &found) != 0)
        return false;
    if (proplist_value_dword(&found.value, &number) == 0)
        *ret = (struct value){.type = VALUE_UINT, .uint = number};
    else if (proplist_value_sz(&found.value, a, &text) == 0)
        *ret = (struct value){.type = VALUE_STR, .str = text, .len = (uint32_t)strlen(text)};
    else
        return false;
    return true;
}

uint64_t driver_order_append(int fd, const struct handler_context *c, const uint8_t *instructions,
                             size_t len, const struct value *preset)
{
    struct bytes order = BYTES_INIT;
    struct arena a = {0};
    struct value instruction;
    struct msgpack_sink m;
    struct sink *s = &m.sink;
    bool instructed = find_instruction(c, instructions, len, &a, &instruction);
    uint64_t offset;

    msgpack_sink_init(&m, &order);
    sink_map(s, instructed || preset != NULL ? 15 : 14);
    sink_kv_str(s, "type", c->type_name);
    sink_kv_str(s, "node", c->node);
    sink_kv_str(s, "group", c->group);
    sink_kv_str(s, "resource", c->resource);
    sink_kv_str(s, "dir", c->dir);
    sink_kv_str(s, "cgroup", c->cgroup);
    sink_kv_uint(s, "id", c->id);
    sink_kv_uint(s, "token", c->token);
    sink_kv_uint(s, "budget_ms", c->budget_ms);
    sink_kv_uint(s, "kill_after_ms", c->kill_after_ms);
    sink_kv_bool(s, "must_stop", c->must_stop);
    sink_kv_str(s, "destination", c->destination);
    sink_kv_str(s, "destination_host", c->destination_host);
    sink_str(s, "properties");
    sink_value(s, c->newest != NULL ? c->newest : &(struct value){.type = VALUE_MAP});
    if (instructed || preset != NULL) {
        sink_str(s, "instruction");
        sink_value(s, instructed ? &instruction : preset);
    }
    offset = holds_append_order(fd, &order);
    bytes_release(&order);
    arena_release(&a);
    return offset;
}
