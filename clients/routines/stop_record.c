#include "clients/routines/stop_record.h"

#include <endian.h>

#include "base/error.h"
#include "groupmgr/state/cluster_stop.h"

#define RECORD_RUN "Run"

enum { TYPE_QWORD = 11, STEPS_MAX = 1000 };

static bool is_missing_key(uint32_t code)
{
    return code == ERROR_FILE_NOT_FOUND;
}

bool stop_record_read(struct routine *r, struct value *ret)
{
    const struct value *answer;
    struct call call;

    call_init(&call, "registry.get", false);
    call_str(&call, "key", CLUSTER_STOP_KEY);
    call.tolerates = is_missing_key;
    *ret = TREE_MAP;
    if (!r->program->read(r, &call, &answer))
        return call.outcome.from_node && is_missing_key(call.outcome.code);
    VALUE_EACH (item, value_get(answer, "values")) {
        const uint8_t *data;
        uint64_t number;
        size_t len;

        if (!value_get_bin(item, "data", &data, &len) || len != sizeof number)
            continue;
        memcpy(&number, data, len);
        tree_put(r->arena, ret, value_text(item, "name"), tree_uint(le64toh(number)));
    }
    tree_sort(ret);
    return true;
}

static void write_registry_step(struct sink *s, const char *verb, const char *name,
                                struct value number)
{
    sink_map_begin(s);
    sink_kv_str(s, "do", verb);
    sink_kv_str(s, "key", CLUSTER_STOP_KEY);
    if (name != NULL)
        sink_kv_str(s, "value", name);
    if (number.type == VALUE_UINT) {
        uint64_t data = htole64(number.uint);

        sink_kv_uint(s, "type", TYPE_QWORD);
        sink_kv_bin(s, "data", &data, sizeof data);
    }
    sink_end(s);
}

/* Begin a registry write to the stop record. The caller adds `count` steps to the returned sink. */
static struct sink *begin_write(struct call *call, uint64_t run, uint32_t count)
{
    call_init(call, "registry.write", true);
    struct sink *s = call_value(call, "steps");
    sink_array(s, count + (run != 0));
    if (run != 0)
        write_registry_step(s, "equal", RECORD_RUN, tree_uint(run));
    return s;
}

static uint64_t commit_write(struct routine *r, struct call *call)
{
    uint64_t index = value_number(routine_call(r, call, r->arena, NULL), "index");

    if (call->outcome.code == ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED)
        r->halt = (struct setback){"superseded", "another stop or start of the cluster has begun",
                                   ERROR_OPERATION_ABORTED};
    return index;
}

uint64_t stop_record_take_ownership(struct routine *r)
{
    uint64_t run = request_new_client_id();

    stop_record_write(r, 0, TREE_OF(TREE_PAIR(RECORD_RUN, tree_uint(run))));
    return run;
}

uint64_t stop_record_write(struct routine *r, uint64_t run, const struct value *changes)
{
    uint32_t i = 0;
    uint64_t index;

    do {
        uint32_t end = changes->len - i < STEPS_MAX ? changes->len : i + STEPS_MAX;
        struct call call;
        struct sink *s = begin_write(&call, run, end - i);

        for (; i < end; i++)
            write_registry_step(s, changes->pairs[i].value.type == VALUE_NIL ? "delete" : "set",
                                changes->pairs[i].key.str, changes->pairs[i].value);
        index = commit_write(r, &call);
    } while (index != 0 && i < changes->len);
    return index;
}

void stop_record_delete(struct routine *r, uint64_t run)
{
    struct call call;

    write_registry_step(begin_write(&call, run, 1), "delete-key", NULL, TREE_NIL);
    commit_write(r, &call);
}
