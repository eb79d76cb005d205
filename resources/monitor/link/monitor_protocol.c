#include "resources/monitor/link/monitor_protocol.h"

#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "resources/schema/disk_order.h"

/* Longest text of a handler. Longer ones are cut: readers would refuse the whole message. */
enum { TEXT_BYTES_MAX = 65536 };

const struct rpc_limits monitor_rpc_limits = {
    .frame_bytes_max = (size_t)64 << 20,
    .out_bytes_max = (size_t)128 << 20,
    .in_flight_max = 4096,
};

void monitor_suspension_write(const struct monitor_suspension *terms, struct sink *s)
{
    sink_kv_map(s, "suspension", 5);
    sink_kv_uint(s, "group", terms->group);
    sink_kv_uint(s, "limit_ms", terms->limit_ms);
    sink_kv_bool(s, "requested", terms->requested);
    sink_kv_bool(s, "continues", terms->continues);
    sink_kv_bool(s, "outdated", terms->is_outdated);
}

struct monitor_suspension monitor_suspension_read(const struct value *order)
{
    const struct value *v = value_get_map(order, "suspension");
    struct monitor_suspension terms = {0};

    if (v != NULL && value_get_uint(v, "group", &terms.group) && terms.group != 0) {
        value_get_u32(v, "limit_ms", &terms.limit_ms);
        value_get_bool(v, "requested", &terms.requested);
        value_get_bool(v, "continues", &terms.continues);
        value_get_bool(v, "outdated", &terms.is_outdated);
    }
    return terms;
}

void monitor_order_write(const struct monitor_order *order, struct sink *s)
{
    bool has = order->properties != NULL;
    bool has_disk = order->disk.fencing != DISK_FENCING_NONE || order->disk.must_reserve ||
                    order->disk.key_tag != 0;
    bool has_copy = order->copy.instance != NULL || order->promotes != 0;

    sink_map_begin(s);
    sink_kv_uint(s, "id", order->id);
    sink_kv_uint(s, "operation", order->operation);
    sink_kv_uint(s, "token", order->token);
    sink_kv_str(s, "name", order->name);
    sink_kv_str(s, "group", order->group);
    sink_kv_str(s, "type", order->type);
    sink_kv_uint(s, "pending_timeout_ms", order->pending_timeout_ms);
    sink_kv_uint(s, "looks_alive_ms", order->looks_alive_ms);
    sink_kv_uint(s, "is_alive_ms", order->is_alive_ms);
    sink_kv_bin(s, "properties", has ? order->properties->data : NULL,
                has ? order->properties->len : 0);
    sink_kv_bin(s, "instructions", order->instructions, order->instructions_len);
    if (order->budget_ms != 0)
        sink_kv_uint(s, "budget_ms", order->budget_ms);
    if (order->self_fencing)
        sink_kv_bool(s, "self_fencing", true);
    if (order->suspension.group != 0)
        monitor_suspension_write(&order->suspension, s);
    if (order->identity != 0)
        sink_kv_uint(s, "identity", order->identity);
    if (has_copy) {
        clone_parameters_write(&order->copy, s);
        sink_kv_uint(s, "promotes", order->promotes);
    }
    if (has_disk)
        disk_fencing_request_write(&order->disk, s);
    if (order->watchdog_budget_ms != 0)
        sink_kv_uint(s, "watchdog_budget_ms", order->watchdog_budget_ms);
    if (order->only_if_running)
        sink_kv_bool(s, "only_if_running", true);
    if (order->last_run != 0)
        sink_kv_uint(s, "last_run", order->last_run);
    if (order->state_paths != NULL) {
        sink_str(s, "state_paths");
        sink_value(s, order->state_paths);
    }
    sink_end(s);
}

static bool is_list_of_texts(const struct value *v)
{
    for (uint32_t i = 0; v->type == VALUE_ARRAY && i < v->len; i++)
        if (v->items[i].type != VALUE_STR)
            return false;
    return v->type == VALUE_ARRAY;
}

uint32_t monitor_order_read(const struct value *v, struct bytes *ret_bytes,
                            struct monitor_order *ret)
{
    struct monitor_order o = {0};
    const uint8_t *properties;
    size_t len;

    if (!value_get_uint(v, "id", &o.id) || !value_get_uint(v, "operation", &o.operation) ||
        !value_get_uint(v, "token", &o.token) ||
        !value_get_str(v, "name", NAME_BYTES_MAX, &o.name) ||
        !value_get_str(v, "group", NAME_BYTES_MAX, &o.group) ||
        !value_get_str(v, "type", NAME_BYTES_MAX, &o.type) ||
        !value_get_u32(v, "pending_timeout_ms", &o.pending_timeout_ms) ||
        !value_get_u32(v, "looks_alive_ms", &o.looks_alive_ms) ||
        !value_get_u32(v, "is_alive_ms", &o.is_alive_ms) ||
        !value_get_bin(v, "properties", &properties, &len) ||
        !value_get_bin(v, "instructions", &o.instructions, &o.instructions_len) ||
        !disk_fencing_request_read(v, &o.disk))
        return ERROR_INVALID_PARAMETER;
    o.state_paths = value_get(v, "state_paths");
    if (o.operation == 0 || (o.state_paths != NULL && !is_list_of_texts(o.state_paths)))
        return ERROR_INVALID_PARAMETER;
    value_get_u32(v, "budget_ms", &o.budget_ms);
    value_get_u32(v, "watchdog_budget_ms", &o.watchdog_budget_ms);
    value_get_bool(v, "self_fencing", &o.self_fencing);
    value_get_uint(v, "last_run", &o.last_run);
    value_get_bool(v, "only_if_running", &o.only_if_running);
    value_get_uint(v, "identity", &o.identity);
    o.suspension = monitor_suspension_read(v);
    o.copy = clone_parameters_read(v);
    value_get_uint(v, "promotes", &o.promotes);
    /* Nothing writes to these bytes, although the cast drops `const`. */
    *ret_bytes = (struct bytes){(uint8_t *)(uintptr_t)properties, len, len};
    o.properties = ret_bytes;
    *ret = o;
    return 0;
}

void monitor_stop_write(const struct monitor_stop *stop, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_uint(s, "id", stop->id);
    sink_kv_uint(s, "next", stop->next);
    sink_kv_uint(s, "pending_timeout_ms", stop->pending_timeout_ms);
    if (stop->properties != NULL)
        sink_kv_bin(s, "properties", stop->properties->data, stop->properties->len);
    sink_kv_bin(s, "instructions", stop->instructions, stop->instructions_len);
    if (stop->destination != NULL)
        sink_kv_str(s, "destination", stop->destination);
    if (stop->destination_host != NULL)
        sink_kv_str(s, "destination_host", stop->destination_host);
    if (stop->may_stay)
        sink_kv_bool(s, "may_stay", true);
    if (stop->lists != NULL)
        sink_kv_str(s, "lists", stop->lists);
    if (stop->insists)
        sink_kv_bool(s, "insists", true);
    if (stop->heeds_locks)
        sink_kv_bool(s, "heeds_locks", true);
    if (stop->ignores_locks)
        sink_kv_bool(s, "ignores_locks", true);
    if (stop->is_inherited)
        sink_kv_bool(s, "inherited", true);
    if (stop->releases)
        sink_kv_bool(s, "releases", true);
    if (stop->unjoined_index != 0)
        sink_kv_uint(s, "unjoined_index", stop->unjoined_index);
    sink_end(s);
}

uint32_t monitor_stop_read(const struct value *v, struct bytes *ret_bytes, struct monitor_stop *ret)
{
    struct monitor_stop o = {0};
    const uint8_t *properties;
    size_t len;

    if (!value_get_uint(v, "id", &o.id) || !value_get_uint(v, "next", &o.next) ||
        !value_get_u32(v, "pending_timeout_ms", &o.pending_timeout_ms) ||
        !value_get_bin(v, "instructions", &o.instructions, &o.instructions_len))
        return ERROR_INVALID_PARAMETER;
    if (value_get_bin(v, "properties", &properties, &len)) {
        *ret_bytes = (struct bytes){(uint8_t *)(uintptr_t)properties, len, len};
        o.properties = ret_bytes;
    }
    value_get_str(v, "destination", NAME_BYTES_MAX, &o.destination);
    value_get_str(v, "destination_host", TEXT_BYTES_MAX, &o.destination_host);
    value_get_bool(v, "may_stay", &o.may_stay);
    value_get_bool(v, "insists", &o.insists);
    value_get_uint(v, "unjoined_index", &o.unjoined_index);
    value_get_bool(v, "heeds_locks", &o.heeds_locks);
    value_get_bool(v, "ignores_locks", &o.ignores_locks);
    value_get_bool(v, "inherited", &o.is_inherited);
    value_get_bool(v, "releases", &o.releases);
    value_get_str(v, "lists", SIZE_MAX, &o.lists);
    *ret = o;
    return 0;
}

static size_t text_room(const char *text)
{
    size_t len = strnlen(text, TEXT_BYTES_MAX + 1);

    if (len <= TEXT_BYTES_MAX)
        return len;
    len = TEXT_BYTES_MAX;
    while (len > 0 && ((uint8_t)text[len] & 0xc0) == 0x80) /* The rest of a character. */
        len--;
    return len;
}

void monitor_resource_write(const struct monitor_resource *r, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_uint(s, "id", r->id);
    sink_kv_uint(s, "operation", r->operation);
    sink_kv_uint(s, "state", (uint64_t)r->state);
    sink_kv_bool(s, "locked", r->locked);
    sink_kv_uint(s, "code", r->code);
    sink_str(s, "text");
    s->ops->str(s, r->text, text_room(r->text));
    sink_kv_uint(s, "pid", (uint64_t)r->pid);
    if (r->refusal != MONITOR_REFUSES_NOTHING)
        sink_kv_uint(s, "refusal", (uint64_t)r->refusal);
    if (r->embedded_failure)
        sink_kv_bool(s, "embedded", true);
    if (r->probing)
        sink_kv_bool(s, "probing", true);
    if (r->guardian != 0)
        sink_kv_uint(s, "guardian", (uint64_t)r->guardian);
    if (r->ailing)
        sink_kv_bool(s, "ailing", true);
    if (r->unwatched)
        sink_kv_bool(s, "unwatched", true);
    if (r->client_locked)
        sink_kv_bool(s, "client_locked", true);
    if (r->suspended)
        sink_kv_bool(s, "suspended", true);
    if (r->continues)
        sink_kv_bool(s, "continues", true);
    if (r->suspended_ms != 0)
        sink_kv_uint(s, "suspended_ms", r->suspended_ms);
    if (r->unsuspendable != NULL)
        sink_kv_str(s, "unsuspendable", r->unsuspendable);
    if (r->guest_memory_mib != 0)
        sink_kv_uint(s, "guest_memory", r->guest_memory_mib);
    if (r->guest_files != 0)
        sink_kv_uint(s, "guest_files", r->guest_files);
    if (r->guest_links != NULL)
        sink_kv_str(s, "guest_links", r->guest_links);
    if (r->listens)
        sink_kv_bool(s, "listens", true);
    if (r->promoted)
        sink_kv_bool(s, "promoted", true);
    if (r->notified != 0)
        sink_kv_uint(s, "notified", r->notified);
    if (r->ended)
        sink_kv_bool(s, "ended", true);
    if (r->state_lost)
        sink_kv_bool(s, "state_lost", true);
    if (r->obstacle != NULL)
        sink_kv_str(s, "obstacle", r->obstacle);
    if (r->lock_reason != NULL)
        sink_kv_str(s, "lock_reason", r->lock_reason);
    if (r->notice != NULL) {
        sink_kv_str(s, "notice", r->notice);
        sink_kv_bool(s, "notice_warns", r->notice_warns);
    }
    if (r->disk.guard != DISK_GUARD_UNKNOWN) {
        sink_kv_uint(s, "guard", r->disk.guard);
        sink_kv_uint(s, "guard_flags", r->disk.flags);
        sink_kv_str(s, "guard_why", r->disk.why);
    }
    sink_end(s);
}

/* A guard that this program does not know counts as not reported. */
static struct disk_report read_guard(const struct value *v)
{
    struct disk_report disk = {.why = ""};
    uint32_t guard;

    if (value_get_u32(v, "guard", &guard) && guard < DISK_GUARD_COUNT) {
        disk.guard = (enum disk_guard)guard;
        value_get_u32(v, "guard_flags", &disk.flags);
        value_get_str(v, "guard_why", DISK_WHY_BYTES_MAX, &disk.why);
    }
    return disk;
}

uint32_t monitor_resource_read(const struct value *v, struct monitor_resource *ret)
{
    struct monitor_resource r = {0};
    uint64_t pid;
    uint32_t state, refusal = MONITOR_REFUSES_NOTHING;

    if (!value_get_uint(v, "id", &r.id) || !value_get_uint(v, "operation", &r.operation) ||
        !value_get_u32(v, "state", &state) || !value_get_bool(v, "locked", &r.locked) ||
        !value_get_u32(v, "code", &r.code) || !value_get_str(v, "text", TEXT_BYTES_MAX, &r.text) ||
        !value_get_uint(v, "pid", &pid))
        return ERROR_INVALID_DATA;
    if (state < MONITOR_ONLINE_PENDING || state > MONITOR_TERMINATING || pid > INT32_MAX)
        return ERROR_INVALID_DATA;
    value_get_u32(v, "refusal", &refusal);
    if (refusal > MONITOR_REFUSES_NODES)
        return ERROR_INVALID_DATA;
    value_get_bool(v, "embedded", &r.embedded_failure);
    value_get_bool(v, "unwatched", &r.unwatched);
    value_get_bool(v, "client_locked", &r.client_locked);
    value_get_bool(v, "probing", &r.probing);
    value_get_bool(v, "ailing", &r.ailing);
    value_get_bool(v, "suspended", &r.suspended);
    value_get_bool(v, "continues", &r.continues);
    value_get_u32(v, "suspended_ms", &r.suspended_ms);
    value_get_str(v, "unsuspendable", MONITOR_OBSTACLE_BYTES_MAX, &r.unsuspendable);
    value_get_u32(v, "guest_memory", &r.guest_memory_mib);
    value_get_u32(v, "guest_files", &r.guest_files);
    value_get_str(v, "guest_links", MONITOR_NOTICE_BYTES_MAX, &r.guest_links);
    value_get_bool(v, "ended", &r.ended);
    value_get_bool(v, "promoted", &r.promoted);
    value_get_bool(v, "listens", &r.listens);
    value_get_uint(v, "notified", &r.notified);
    value_get_bool(v, "state_lost", &r.state_lost);
    value_get_str(v, "obstacle", MONITOR_OBSTACLE_BYTES_MAX, &r.obstacle);
    value_get_str(v, "lock_reason", MONITOR_LOCK_REASON_BYTES_MAX, &r.lock_reason);
    if (value_get_str(v, "notice", MONITOR_NOTICE_BYTES_MAX, &r.notice))
        value_get_bool(v, "notice_warns", &r.notice_warns);
    r.disk = read_guard(v);
    r.refusal = (enum monitor_refusal)refusal;
    r.state = (enum monitor_resource_state)state;
    r.pid = (long)pid;
    if (value_get_uint(v, "guardian", &pid) && pid <= INT32_MAX)
        r.guardian = (long)pid;
    *ret = r;
    return 0;
}

void monitor_control_write(uint64_t id, const struct control *control, struct sink *s)
{
    sink_map(s, 4);
    sink_kv_uint(s, "id", id);
    sink_kv_uint(s, "code", control->code);
    sink_kv_bin(s, "input", control->input, control->len);
    sink_kv_uint(s, "until_ms", control->until_ms);
}

uint32_t monitor_control_read(const struct value *v, uint64_t *ret_id, struct control *ret)
{
    struct control c;
    uint64_t id;

    if (!value_get_uint(v, "id", &id) || !value_get_u32(v, "code", &c.code) ||
        !value_get_bin(v, "input", &c.input, &c.len) || c.len > CONTROL_BYTES_MAX ||
        !value_get_uint(v, "until_ms", &c.until_ms))
        return ERROR_INVALID_PARAMETER;
    *ret_id = id;
    *ret = c;
    return 0;
}

void control_answer_write(const struct control_answer *answer, struct sink *s)
{
    sink_map(s, 3);
    sink_kv_uint(s, "code", answer->code);
    sink_kv_str(s, "text", answer->text != NULL ? answer->text : "");
    sink_kv_bin(s, "output", answer->output, answer->len);
}

uint32_t control_answer_read(const struct value *v, struct control_answer *ret)
{
    struct control_answer a = {0};

    if (!value_get_u32(v, "code", &a.code) ||
        !value_get_str(v, "text", CONTROL_TEXT_BYTES_MAX, &a.text) ||
        !value_get_bin(v, "output", &a.output, &a.len) || a.len > CONTROL_BYTES_MAX)
        return ERROR_INVALID_DATA;
    *ret = a;
    return 0;
}
