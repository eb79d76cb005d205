#include "resources/driver/handler/driver_order.h"

#include "base/error.h"
#include "net/message.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/schema/disk_order.h"

/* Bytes by which the stop request may be longer than the start request: for the destination node,
 * the stop instruction, and properties that have grown. */
enum { STOP_MORE_BYTES = 4096 };

/* Find the start or stop instruction that an API caller gave for this resource type in a property
 * list; nil if there is none. Returns false if it cannot be read. */
static bool find_type_instruction(const struct handler_context *c, const uint8_t *list, size_t len,
                                  struct arena *a, struct value *ret)
{
    struct proplist_property found;
    uint32_t rc =
        len > 0 ? type_find_instruction(c->type, list, len, &found) : ERROR_FILE_NOT_FOUND;
    const char *text;
    uint32_t number;

    *ret = (struct value){.type = VALUE_NIL};
    if (rc != 0)
        return rc == ERROR_FILE_NOT_FOUND;
    if (proplist_value_dword(&found.value, &number) == 0)
        *ret = (struct value){.type = VALUE_UINT, .uint = number};
    else if (proplist_value_sz(&found.value, a, &text) == 0)
        *ret = (struct value){.type = VALUE_STR, .str = text, .len = (uint32_t)strlen(text)};
    return ret->type != VALUE_NIL;
}

/* Encode a driver request; the caller releases it. `properties` may be NULL, `instruction` nil. */
static struct bytes encode_driver_request(const struct handler_context *c,
                                          const struct value *properties,
                                          const struct value *instruction)
{
    struct message m;
    struct sink *s = message_begin_map(&m);

    sink_kv_str(s, "type", c->type_name);
    sink_kv_str(s, "node", c->node);
    sink_kv_str(s, "group", c->group);
    sink_kv_str(s, "resource", c->resource);
    sink_kv_str(s, "dir", c->dir);
    sink_kv_str(s, "cgroup", c->cgroup);
    sink_kv_uint(s, "id", c->id);
    sink_kv_uint(s, "token", c->token);
    sink_kv_uint(s, "run", c->run);
    sink_kv_uint(s, "last_run", c->last_run);
    sink_kv_bool(s, "only_if_running", c->only_if_running);
    sink_kv_uint(s, "budget_ms", c->budget_ms);
    sink_kv_uint(s, "kill_after_ms", c->kill_after_ms);
    sink_kv_bool(s, "must_stop", c->must_stop);
    sink_kv_bool(s, "heeds_locks", c->heeds_locks);
    sink_kv_bool(s, "ignores_locks", c->ignores_locks);
    sink_kv_bool(s, "inherited", c->is_inherited);
    sink_kv_bool(s, "releases", c->releases);
    sink_kv_str(s, "destination", c->destination);
    sink_kv_str(s, "destination_host", c->destination_host);
    disk_fencing_request_write(&c->disk, s);
    clone_parameters_write(&c->copy, s);
    sink_str(s, "state_paths");
    sink_value(s, c->state_paths != NULL ? c->state_paths : &(struct value){.type = VALUE_ARRAY});
    sink_str(s, "properties");
    sink_value(s, properties != NULL ? properties : &(struct value){.type = VALUE_MAP});
    if (instruction->type != VALUE_NIL) {
        sink_str(s, "instruction");
        sink_value(s, instruction);
    }
    return message_take_bytes(&m);
}

uint64_t driver_write_start_request(int fd, const struct handler_context *c,
                                    const uint8_t *instructions, size_t len, uint64_t *ret_clock)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct value instruction;

    (void)find_type_instruction(c, instructions, len, &a, &instruction);
    [[gnu::cleanup(bytes_release)]] struct bytes order =
        encode_driver_request(c, c->newest, &instruction);
    uint64_t offset = holds_append_request(fd, &order);

    if (offset != 0) /* The stop request comes last, since it may outgrow its space. */
        offset = *ret_clock = holds_reserve_request_space(fd, sizeof(struct limit_clock_offset));
    if (offset != 0)
        offset = holds_reserve_request_space(fd, order.len + STOP_MORE_BYTES);
    return offset;
}

static bool write_stop_request(int fd, uint64_t offset, const struct handler_context *c,
                               const struct value *properties, const struct value *instruction)
{
    [[gnu::cleanup(bytes_release)]] struct bytes order =
        encode_driver_request(c, properties, instruction);
    return holds_write_request(fd, offset, &order);
}

uint32_t driver_write_stop_request(int fd, uint64_t offset, const struct handler_context *c,
                                   const uint8_t *instructions, size_t len,
                                   const struct value *preset, const char **ret_why)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct value instruction;
    uint32_t code = 0;

    if (!find_type_instruction(c, instructions, len, &a, &instruction)) {
        code = ERROR_INVALID_DATA;
        *ret_why =
            "the resource was stopped in the default way: its stop instruction cannot be read";
    } else if (instruction.type == VALUE_NIL && preset != NULL) {
        instruction = *preset;
    }
    if (!write_stop_request(fd, offset, c, c->newest, &instruction)) {
        code = ERROR_DISK_FULL;
        *ret_why = "the resource was stopped with the property values that it was started with, "
                   "not the current ones, because /run is full";
        if (!write_stop_request(fd, offset, c, c->properties, &instruction)) {
            *ret_why = "the resource was stopped without its stop instruction: /run is full";
            struct handler_context plain = *c; /* A bare stop request fits the reserved space. */

            plain.copy.lists = NULL;
            write_stop_request(fd, offset, &plain, c->properties,
                               &(struct value){.type = VALUE_NIL});
        }
    }
    return code;
}

bool driver_write_action_request(int fd, uint64_t offset, const struct copy_terms *terms)
{
    struct message order;

    clone_parameters_write(terms, message_begin_map(&order));
    bool written = holds_write_request(fd, offset, message_bytes(&order));

    message_release(&order);
    return written;
}
