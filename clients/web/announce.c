#include "clients/web/announce.h"

#include "base/clock.h"
#include "clients/common/tree.h"
#include "clients/common/web_servers.h"
#include "clients/web/alerts/sent.h"
#include "clients/web/daemon/change_feed.h"
#include "clients/web/http/certificate.h"
#include "net/msgpack.h"

enum { POLL_MS = 1000, CALL_MS = 2000 };

static bool encode_server_info(const struct web *web, const struct value *question,
                               struct bytes *out)
{
    struct msgpack_sink m;
    struct key_id key;
    const char *name;
    char listen[300];

    if (!certificate_identity(web->certificate, &key, &name))
        return false;
    msgpack_sink_init(&m, out);
    sink_map(&m.sink, 5);
    sink_str(&m.sink, "question");
    sink_value(&m.sink, question);
    sink_kv_str(&m.sink, "listen", address_format(&web->config->listen, listen, sizeof listen));
    sink_kv_str(&m.sink, "key", key_id_text(&key).text);
    sink_kv_str(&m.sink, "name", name);
    sink_kv_bool(&m.sink, "issued", web->config->certificate != NULL);
    return true;
}

static bool server_info_is_stored(const struct value *values, const char *node,
                                  const struct bytes *answer)
{
    const uint8_t *data;
    size_t len;

    return value_get_bin(tree_find_named(values, node), "data", &data, &len) &&
           len == answer->len && memcmp(data, answer->data, len) == 0;
}

/* Write this server's address and key to the registry. The next poll retries after a failure. */
static void publish_server_info_if_requested(const struct web *web, struct arena *a)
{
    const struct value *read =
        TREE_OF(TREE_PAIR("key", tree_text(WEB_SERVERS_KEY)), TREE_PAIR("stale", tree_bool(true)));
    [[gnu::cleanup(bytes_release)]] struct bytes answer = BYTES_INIT;
    struct value steps = TREE_ARRAY;
    const struct value *key;
    const char *message;

    if (daemon_link_call(web->link, NULL, "registry.get", read, CALL_MS, a, &key, &message) != 0)
        return;
    const struct value values = tree_array_at(key, "values");
    const struct value *question =
        value_get(tree_find_named(&values, WEB_SERVERS_QUESTION), "data");
    if (question != NULL && encode_server_info(web, question, &answer) &&
        !server_info_is_stored(&values, web->config->node, &answer)) {
        registry_step_add(a, &steps, "set", WEB_SERVERS_KEY, web->config->node, answer.data,
                          answer.len);
        (void)daemon_link_call(web->link, NULL, "registry.write",
                               TREE_OF(TREE_PAIR("steps", steps)), CALL_MS, a, NULL, &message);
    }
}

void *announce_thread_main(void *data)
{
    const struct web *web = data;
    struct change now = {0};
    uint64_t next_ms = 0;

    while (change_feed_wait(web->changes, POLL_MS, &now)) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};

        if (!now.quorum || clock_boot_ms() < next_ms)
            continue;
        next_ms = clock_boot_ms() + POLL_MS / 2;
        publish_server_info_if_requested(web, &a);
    }
    return NULL;
}
