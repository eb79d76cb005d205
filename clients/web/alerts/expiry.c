#include "clients/web/alerts/expiry.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "clients/common/tree.h"
#include "clients/web/change_feed.h"
#include "clients/web/http/certificate.h"
#include "net/msgpack.h"

#define KEY "Holdfast\\Web\\Certificates"

enum {
    REG_BINARY_TYPE = 3,
    CALL_MS = 2000, /* Alerts wait meanwhile. */
    RETRY_MS = 5000,
    REPEAT_MS = 600 * 1000, /* The value may be deleted, or the node may join another cluster. */
};

static uint32_t call(const struct web *web, const char *method, struct value params,
                     struct arena *a, const struct value **ret)
{
    struct bytes packed = BYTES_INIT;
    struct msgpack_sink m;
    const char *message;

    msgpack_sink_init(&m, &packed);
    sink_value(&m.sink, &params);
    uint32_t code = link_call(web->link, NULL, method, &packed, CALL_MS, a, ret, &message);
    bytes_release(&packed);
    return code;
}

/* Get this node's value; "" if it has none. */
static uint32_t read_value(const struct web *web, struct arena *a, const char **ret)
{
    const struct value *key = NULL;
    uint32_t code = call(web, "registry.get", tree_map_of(a, "key", tree_text(KEY)), a, &key);
    struct value values = code == 0 ? tree_array_at(key, "values") : TREE_ARRAY;
    const uint8_t *data;
    size_t len;

    *ret = "";
    for (uint32_t i = 0; i < values.len; i++)
        if (name_equal(tree_text_at(&values.items[i], "name"), web->config->node) &&
            value_get_bin(&values.items[i], "data", &data, &len))
            *ret = arena_strndup(a, (const char *)data, len);
    return code == ERROR_FILE_NOT_FOUND ? 0 : code;
}

/* Set this node's value; "" deletes it. */
static uint32_t write_value(const struct web *web, struct arena *a, const char *text)
{
    struct value data = {.type = VALUE_BIN, .len = (uint32_t)strlen(text), .str = text};
    struct value step = TREE_MAP, steps = TREE_ARRAY;
    const struct value *answer;

    tree_put(a, &step, "do", tree_text(data.len > 0 ? "set" : "delete"));
    tree_put(a, &step, "key", tree_text(KEY));
    tree_put(a, &step, "value", tree_text(web->config->node));
    if (data.len > 0) {
        tree_put(a, &step, "type", tree_number(REG_BINARY_TYPE));
        tree_put(a, &step, "data", data);
    }
    tree_append(a, &steps, step);
    return call(web, "registry.write", tree_map_of(a, "steps", steps), a, &answer);
}

void expiry_report(const struct web *web, struct expiry_report *last)
{
    time_t expiry = certificate_near_expiry(web->certificate);
    struct change now = {0};
    struct arena a = {0};
    const char *stored;

    if (expiry == last->expiry && clock_boot_ms() < last->again_ms)
        return;
    if (!changes_wait(web->changes, 0, &now) || !now.quorum)
        return;
    const char *text = expiry != 0 ? arena_printf(&a, "%lld", (long long)expiry) : "";
    uint32_t code = read_value(web, &a, &stored);
    if (code == 0 && strcmp(stored, text) != 0)
        code = write_value(web, &a, text);
    bool may_pass = code == ERROR_TIMEOUT || error_is_transient(code);
    *last = (struct expiry_report){expiry, clock_boot_ms() + (may_pass ? RETRY_MS : REPEAT_MS)};
    arena_release(&a);
}
