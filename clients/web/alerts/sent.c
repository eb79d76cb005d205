#include "clients/web/alerts/sent.h"

#include <endian.h>

#include "base/error.h"
#include "clients/common/tree.h"
#include "net/message.h"

#define ALERTS_KEY "Holdfast\\Alerts"
#define SENT_KEY ALERTS_KEY "\\Told"
#define FAILED_KEY ALERTS_KEY "\\Failed"
#define LOCK_VALUE "Turn"

enum {
    REG_BINARY_TYPE = 3,
    HOLD_MS_MAX = 48 * 3600 * 1000, /* Longer than any configuration holds the send lock. */
};

/* The send lock as stored in the registry: the fields of struct send_lock, little-endian. */
struct stored_lock {
    uint64_t words[2];
};

static struct stored_lock lock_encode(struct send_lock t)
{
    return (struct stored_lock){{htole64(t.number), htole64(t.hold_ms)}};
}

/* Get the values of a registry key; none if it is absent. */
static uint32_t read_registry_values(struct daemon_link *link, const char *key, struct arena *a,
                                     struct value *ret)
{
    const struct value *answer = NULL;
    const char *message;

    uint32_t code =
        daemon_link_call(link, NULL, "registry.get", TREE_OF(TREE_PAIR("key", tree_text(key))),
                         LINK_READ_MS, a, &answer, &message);
    *ret = code == 0 ? tree_array_at(answer, "values") : TREE_ARRAY;
    return code == ERROR_FILE_NOT_FOUND ? 0 : code;
}

static uint32_t read_send_lock(struct daemon_link *link, struct arena *a, struct send_lock *ret)
{
    struct value values;
    uint32_t code = read_registry_values(link, ALERTS_KEY, a, &values);

    *ret = (struct send_lock){0};
    for (uint32_t i = 0; i < values.len; i++) {
        struct stored_lock stored;
        const uint8_t *data;
        size_t len;

        if (!value_is_str(value_get(&values.items[i], "name"), LOCK_VALUE))
            continue;
        if (!value_get_bin(&values.items[i], "data", &data, &len) || len != sizeof stored)
            return ERROR_INVALID_DATA;
        memcpy(&stored, data, len);
        *ret = (struct send_lock){le64toh(stored.words[0]), le64toh(stored.words[1])};
    }
    return ret->hold_ms > HOLD_MS_MAX ? ERROR_INVALID_DATA : code;
}

/* Validate a stored alert: a user with full access can write anything into the registry. */
static bool is_valid_alert_message(const struct value *v)
{
    for (uint32_t i = 0; v->type == VALUE_MAP && i < v->len; i++)
        if (v->pairs[i].key.type != VALUE_STR)
            return false;
    return v->type == VALUE_MAP;
}

uint32_t sent_alerts_read(struct daemon_link *link, struct arena *a, struct send_lock *ret_lock,
                          struct value *ret_sent)
{
    struct value values = TREE_ARRAY;
    uint32_t code = read_send_lock(link, a, ret_lock);

    if (code == 0)
        code = read_registry_values(link, SENT_KEY, a, &values);
    *ret_sent = TREE_MAP;
    for (uint32_t i = 0; i < values.len; i++) {
        const struct value *message;
        const uint8_t *data;
        size_t len;

        if (value_get_bin(&values.items[i], "data", &data, &len) &&
            msgpack_read(data, len, a, &message) == 0 && is_valid_alert_message(message))
            tree_put(a, ret_sent, value_text(&values.items[i], "name"), *message);
    }
    return code;
}

void registry_step_add(struct arena *a, struct value *steps, const char *verb, const char *key,
                       const char *name, const void *data, size_t len)
{
    struct value step = tree_map_of(a, "do", tree_text(verb));

    tree_put(a, &step, "key", tree_text(key));
    tree_put(a, &step, "value", tree_text(name));
    if (data != NULL) {
        tree_put(a, &step, "type", tree_uint(REG_BINARY_TYPE));
        tree_put(a, &step, "data", (struct value){VALUE_BIN, (uint32_t)len, .bin = data});
    }
    tree_append(a, steps, step);
}

static void add_delivery_outcome_step(struct arena *a, struct value *steps, const char *key,
                                      const struct value *message)
{
    if (message == NULL || !value_is_true(message, "failed")) {
        registry_step_add(a, steps, "delete", FAILED_KEY, key, NULL, 0);
        return;
    }
    const char *node = value_text(message, "node");
    registry_step_add(a, steps, "set", FAILED_KEY, key, node, strlen(node));
}

uint32_t sent_alerts_write(struct daemon_link *link, struct send_lock *lock, uint64_t hold_ms,
                           const char *key, const struct value *message)
{
    struct send_lock next = {lock->number + 1, hold_ms};
    struct stored_lock from = lock_encode(*lock), to = lock_encode(next);
    struct value steps = TREE_ARRAY;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct message m;
    struct sink *s = message_begin(&m);
    const struct value *answer;
    const char *why;

    if (message != NULL)
        sink_value(s, message);
    if (lock->number == 0)
        registry_step_add(&a, &steps, "absent", ALERTS_KEY, LOCK_VALUE, NULL, 0);
    else
        registry_step_add(&a, &steps, "equal", ALERTS_KEY, LOCK_VALUE, &from, sizeof from);
    registry_step_add(&a, &steps, "set", ALERTS_KEY, LOCK_VALUE, &to, sizeof to);
    registry_step_add(&a, &steps, message != NULL ? "set" : "delete", SENT_KEY, key,
                      message_bytes(&m)->data, message_bytes(&m)->len);
    if (hold_ms == 0) /* This write releases the send lock, so the delivery has finished. */
        add_delivery_outcome_step(&a, &steps, key, message);
    const struct value *params =
        TREE_OF(TREE_PAIR("timeout_ms", tree_uint(LINK_READ_MS / 2)), TREE_PAIR("steps", steps));
    uint32_t code =
        daemon_link_call(link, NULL, "registry.write", params, LINK_READ_MS, &a, &answer, &why);
    if (code == 0)
        *lock = next;
    message_release(&m);
    return code;
}
