/* A fuzz target for the messages between daemon and monitor. The input is tried as each of them. An
 * order that is accepted is checked and planned as the monitor would; nothing is started. */
#include <string.h>

#include "base/text.h"
#include "net/msgpack.h"
#include "resources/monitor/life.h"
#include "resources/monitor/link/monitor_protocol.h"
#include "resources/types/process/handler.h"
#include "resources/types/process/private.h"
#include "tests/fuzz/fuzz.h"

static void plan(const struct life *life)
{
    struct handler h = {.context = &life->context};

    type_ending_ms(life->context.type, life->context.properties);
    if (life->ops == &process_handler)
        process_build_guardian_config(&h);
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

static void try_control(const struct value *message, struct arena *a)
{
    struct bytes again = BYTES_INIT;
    struct control control;
    struct msgpack_sink m;
    uint64_t id;

    if (monitor_control_read(message, &id, &control) != 0)
        return;
    msgpack_sink_init(&m, &again);
    monitor_control_write(id, &control, &m.sink);
    MUST(msgpack_read(again.data, again.len, a, &message) == 0);
    MUST(monitor_control_read(message, &id, &control) == 0);
    bytes_release(&again);
}

/* The other side must be able to read each answer that is passed on. */
static void pass_on(const struct control_answer *answer, struct arena *a)
{
    struct bytes encoded = BYTES_INIT;
    const struct value *message;
    struct control_answer read;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &encoded);
    control_answer_write(answer, &m.sink);
    MUST(msgpack_read(encoded.data, encoded.len, a, &message) == 0);
    MUST(control_answer_read(message, &read) == 0);
    MUST(read.code == answer->code && read.len == answer->len);
    bytes_release(&encoded);
}

/* Take the input for the output of a control's program that has failed. */
static void try_output(const uint8_t *data, size_t size, struct arena *a)
{
    const struct bytes output = {(uint8_t *)(uintptr_t)data, size, size};
    char text[CONTROL_TEXT_BYTES_MAX];
    const struct control_answer answer = control_answer_from_exit_status(1 << 8, &output, text);

    MUST(answer.code != 0 && answer.len == 0);
    MUST(utf8_is_valid(text, strlen(text)) && strpbrk(text, "\n\033") == NULL);
    pass_on(&answer, a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct value *message;
    struct control_answer answer;
    struct arena a = {0};

    try_output(data, size, &a);
    if (msgpack_read(data, size, &a, &message) == 0) {
        try_order(message);
        try_stop(message, &a);
        try_report(message, &a);
        try_control(message, &a);
        if (control_answer_read(message, &answer) == 0)
            pass_on(&answer, &a);
    }
    arena_release(&a);
    return 0;
}
