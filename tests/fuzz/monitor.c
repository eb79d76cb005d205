/* A fuzz target for the messages between daemon and monitor. The input is tried as each of them. An
 * order that is accepted is checked and planned as the monitor would; nothing is started. */
#include "net/msgpack.h"
#include "resources/monitor/life.h"
#include "resources/monitor_protocol.h"
#include "resources/types/process/handler.h"
#include "resources/types/process/private.h"
#include "tests/fuzz/fuzz.h"

static void plan(const struct life *life)
{
    struct handler h = {.context = &life->context};

    type_ending_ms(life->context.type, life->context.properties);
    if (life->ops == &process_handler)
        process_make_plan(&h);
    arena_release(&h.arena);
}

static void try_order(const struct value *message)
{
    static const struct unit_env env = {.dir = "/nowhere", .node = "A"};
    struct bytes properties = BYTES_INIT;
    struct monitor_order order;
    struct life *life;

    if (monitor_order_read(message, &properties, &order) != 0)
        return;
    life = life_new(&env, &order);
    if (life->code == 0) {
        life_renew(life, properties.data, properties.len);
        plan(life);
    }
    life_free(life);
}

static void try_stop(const struct value *message, struct arena *a)
{
    struct bytes properties = BYTES_INIT, again = BYTES_INIT;
    struct monitor_stop stop;
    struct msgpack_sink m;

    if (monitor_stop_read(message, &properties, &stop) != 0)
        return;
    msgpack_sink_init(&m, &again);
    monitor_stop_write(&stop, &m.sink);
    MUST(msgpack_read(again.data, again.len, a, &message) == 0);
    MUST(monitor_stop_read(message, &properties, &stop) == 0);
    bytes_release(&again);
}

static void try_report(const struct value *message, struct arena *a)
{
    struct bytes again = BYTES_INIT;
    struct monitor_resource report;
    struct msgpack_sink m;

    if (monitor_resource_read(message, &report) != 0)
        return;
    msgpack_sink_init(&m, &again);
    monitor_resource_write(&report, &m.sink);
    MUST(msgpack_read(again.data, again.len, a, &message) == 0);
    MUST(monitor_resource_read(message, &report) == 0);
    bytes_release(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct value *message;
    struct arena a = {0};

    if (msgpack_read(data, size, &a, &message) == 0) {
        try_order(message);
        try_stop(message, &a);
        try_report(message, &a);
    }
    arena_release(&a);
    return 0;
}
