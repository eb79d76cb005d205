#include "clients/web/alerts/expiry.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "clients/common/tree.h"
#include "clients/web/alerts/sent.h"
#include "clients/web/daemon/change_feed.h"
#include "clients/web/http/certificate.h"

#define KEY "Holdfast\\Web\\Certificates"

enum {
    CALL_MS = 2000, /* The timeout of a daemon call; short, because it delays alerts. */
    RETRY_MS = 5000,
    /* The expiry is stored again after this time: the registry value may have been deleted, or the
     * node may have joined another cluster. */
    REPEAT_MS = 600 * 1000,
};

static uint32_t call_daemon(const struct web *web, const char *method, struct value params,
                            struct arena *a, const struct value **ret)
{
    const char *message;

    return daemon_link_call(web->link, NULL, method, &params, CALL_MS, a, ret, &message);
}

/* Read this node's certificate expiry time from the registry; "" if none is stored. */
static uint32_t read_stored_expiry(const struct web *web, struct arena *a, const char **ret)
{
    const struct value *key = NULL;
    uint32_t code =
        call_daemon(web, "registry.get", tree_map_of(a, "key", tree_text(KEY)), a, &key);
    struct value values = code == 0 ? tree_array_at(key, "values") : TREE_ARRAY;
    const uint8_t *data;
    size_t len;

    *ret = "";
    for (uint32_t i = 0; i < values.len; i++)
        if (name_equal(value_text(&values.items[i], "name"), web->config->node) &&
            value_get_bin(&values.items[i], "data", &data, &len))
            *ret = arena_strndup(a, (const char *)data, len);
    return code == ERROR_FILE_NOT_FOUND ? 0 : code;
}

/* Write this node's certificate expiry time to the registry; "" deletes the value. */
static uint32_t write_stored_expiry(const struct web *web, struct arena *a, const char *text)
{
    const char *data = text[0] != '\0' ? text : NULL;
    struct value steps = TREE_ARRAY;

    registry_step_add(a, &steps, data != NULL ? "set" : "delete", KEY, web->config->node, data,
                      strlen(text));
    return call_daemon(web, "registry.write", tree_map_of(a, "steps", steps), a, NULL);
}

void expiry_report(const struct web *web, struct expiry_report *last)
{
    time_t expiry = certificate_get_expiry_if_near(web->certificate);
    struct change now = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *stored;

    if (expiry == last->expiry && clock_boot_ms() < last->again_ms)
        return;
    if (!change_feed_wait(web->changes, 0, &now) || !now.quorum)
        return;
    const char *text = expiry != 0 ? arena_printf(&a, "%lld", (long long)expiry) : "";
    uint32_t code = read_stored_expiry(web, &a, &stored);
    if (code == 0 && strcmp(stored, text) != 0)
        code = write_stored_expiry(web, &a, text);
    bool is_transient = code == ERROR_TIMEOUT || error_is_transient(code);
    *last = (struct expiry_report){expiry, clock_boot_ms() + (is_transient ? RETRY_MS : REPEAT_MS)};
}
