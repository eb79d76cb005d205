#include "resources/types/ocf/cluster_view.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/text.h"
#include "net/message.h"
#include "resources/driver/daemon_call.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"

enum { READ_MS = 2000, WRITE_MS = 5000, AGAIN_MS = 50, APPLY_MS = 5, VIEW_BYTES_MAX = 64 << 20 };

uint64_t cluster_view_lease_end_ms(void)
{
    const char *path = getenv(HOLDS_VARIABLE);
    uint64_t end_ms;
    int fd;

    if (path == NULL)
        return 0;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT; /* No file: the resource has stopped, so report expiry. */
    end_ms = holds_lease_expiry_ms(fd);
    close(fd);
    return end_ms;
}

static bool lease_has_expired(void)
{
    return cluster_view_lease_end_ms() != 0;
}

static bool resource_is_clone_instance(void)
{
    return getenv(COPY_VARIABLE) != NULL;
}

/* Send an API request to this node's daemon, and release `params`. */
static struct daemon_answer call_daemon_api(const char *method, struct message *params,
                                            uint32_t limit_ms, struct arena *a)
{
    const struct daemon_request request = {.socket = tool_getenv(DAEMON_SOCKET_VARIABLE),
                                           .method = method,
                                           .params = message_bytes(params),
                                           .limit_ms = limit_ms,
                                           .gives_up = lease_has_expired};
    struct daemon_answer answer = daemon_call(&request, a);

    message_release(params);
    return answer;
}

/* --------------------------------------------------------------------- reading */

static struct cluster_view parse_view(enum view_kind kind, const struct value *answer)
{
    return (struct cluster_view){.kind = kind,
                                 .index = value_number(answer, "index"),
                                 .epoch = value_number(answer, "epoch"),
                                 .nodes = value_array_or_empty(answer, "nodes"),
                                 .attributes =
                                     value_array_or_empty(value_get(answer, "list"), "attributes"),
                                 .resources = value_array_or_empty(answer, "resources"),
                                 .requirements = value_array_or_empty(answer, "requirements")};
}

static const char *view_cache_path(enum view_extent extent, struct arena *a)
{
    const char *dir = make_node_run_dir("ocf-view", a);

    if (dir == NULL)
        return NULL;
    return arena_printf(a, "%s/%s", dir, extent == VIEW_ATTRIBUTES ? "attributes" : "resources");
}

static void cache_view(enum view_extent extent, const struct value *answer, struct arena *a)
{
    const char *path = view_cache_path(extent, a);
    struct message m;

    if (path == NULL)
        return;
    sink_value(message_begin(&m), answer);
    (void)file_replace(path, m.bytes.data, m.bytes.len,
                       (struct file_options){.durability = FILE_SYNC_NOTHING});
    message_release(&m);
}

static const struct value *load_cached_view(enum view_extent extent, struct arena *a)
{
    const char *path = view_cache_path(extent, a);
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    const struct value *answer;
    bool is_known = path != NULL && file_load(path, 0, VIEW_BYTES_MAX, &encoded) &&
                    msgpack_read(encoded.data, encoded.len, a, &answer) == 0;

    return is_known ? answer : NULL;
}

static struct daemon_answer request_view(enum view_extent extent, struct arena *a)
{
    struct daemon_answer answer;
    struct message params;

    sink_kv_bool(message_begin_map(&params), "resources", extent == VIEW_WITH_RESOURCES);
    answer = call_daemon_api("attribute.view", &params, READ_MS, a);
    if (answer.code == 0)
        cache_view(extent, answer.result, a);
    return answer;
}

void cluster_view_fill_cache(struct arena *a)
{
    if (getenv(DAEMON_SOCKET_VARIABLE) != NULL && !lease_has_expired())
        request_view(VIEW_ATTRIBUTES, a);
}

static struct cluster_view get_view_from_cache(enum view_extent extent, struct arena *a)
{
    const struct value *answer = load_cached_view(extent, a);

    if (answer == NULL)
        answer = load_cached_view(VIEW_ATTRIBUTES, a);
    if (answer == NULL && !resource_is_clone_instance())
        return parse_view(VIEW_NONE, NULL);
    return parse_view(lease_has_expired() ? VIEW_AFTER_LEASE : VIEW_CACHED, answer);
}

struct cluster_view cluster_view_get(enum view_extent extent, struct arena *a)
{
    uint64_t end_ms = resource_is_clone_instance() ? UINT64_MAX : clock_boot_ms() + READ_MS;

    if (getenv(DAEMON_SOCKET_VARIABLE) == NULL) /* No daemon has started the agent. */
        return parse_view(VIEW_NONE, NULL);
    while (!lease_has_expired() && clock_boot_ms() < end_ms) {
        struct daemon_answer answer = request_view(extent, a);

        if (answer.code == 0)
            return parse_view(VIEW_CURRENT, answer.result);
        poll(NULL, 0, AGAIN_MS);
    }
    return get_view_from_cache(extent, a);
}

const char *cluster_view_attribute(const struct cluster_view *v, struct attribute_key key)
{
    /* Search backwards: a value set at runtime follows the configured value that it overrides. */
    for (uint32_t i = v->attributes->len; i-- > 0;) {
        const struct value *item = &v->attributes->items[i];

        if (strcmp(value_text(item, "name"), key.name) == 0 &&
            name_equal(value_text(item, "node"), either(key.node, "")) &&
            value_is_str(value_get(item, "lifetime"), "reboot") != key.lasting)
            return value_text(item, "value");
    }
    return NULL;
}

/* --------------------------------------------------------------------- writing */

/* All retries of a write share one client id and sequence number, so a delayed attempt cannot undo
 * the agent's next write. */
static struct daemon_answer send_attribute_change(const struct attribute_change *change,
                                                  uint64_t client, uint64_t incarnation,
                                                  struct arena *a)
{
    struct daemon_answer time;
    struct message params;

    message_begin_map(&params);
    time = call_daemon_api("cluster.time", &params, READ_MS, a);
    if (time.code != 0 || lease_has_expired())
        return (struct daemon_answer){.code = ERROR_TIMEOUT, .message = time.message};
    struct sink *out = message_begin_map(&params);
    sink_kv_str(out, "name", change->key.name);
    sink_kv_str(out, "node", change->key.node);
    sink_kv_str(out, "lifetime", change->key.lasting ? "forever" : "reboot");
    if (change->value != NULL)
        sink_kv_str(out, "value", change->value);
    else
        sink_kv_str(out, "if_value", change->if_value);
    sink_kv_str(out, "writer", tool_node_name());
    sink_kv_uint(out, "incarnation", incarnation);
    sink_kv_uint(out, "client", client);
    sink_kv_uint(out, "seq", 1);
    sink_kv_uint(out, "until_ms", value_number(time.result, "until_ms"));
    sink_kv_uint(out, "timeout_ms", WRITE_MS);
    return call_daemon_api(change->value != NULL ? "attribute.set" : "attribute.delete", &params,
                           WRITE_MS, a);
}

static bool error_is_retryable(uint32_t code)
{
    switch (code) {
    case ERROR_CLUSTER_NO_QUORUM:
    case ERROR_CLUSTER_NODE_NOT_READY:
    case ERROR_CLUSTER_NODE_SHUTTING_DOWN:
    case ERROR_CONNECTION_ABORTED:
    case ERROR_INVALID_STATE: /* The node was declared down; its lease will expire. */
    case ERROR_NOT_READY:
    case ERROR_TIMEOUT:
    case RPC_S_CALL_FAILED:
    case RPC_S_CALL_FAILED_DNE:
    case RPC_S_SERVER_TOO_BUSY:
        return true;
    default:
        return false;
    }
}

static uint64_t new_client_id(void)
{
    uint64_t id;

    return getrandom(&id, sizeof id, 0) == sizeof id ? id | 1 : clock_boot_ns();
}

/* The Raft leader confirms a write before this node has applied it. */
static void wait_until_write_applied(uint64_t index, uint64_t end_ms)
{
    for (int pause_ms = APPLY_MS;; pause_ms = pause_ms < AGAIN_MS ? 2 * pause_ms : pause_ms) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        struct cluster_view v = cluster_view_get(VIEW_ATTRIBUTES, &a);

        if (v.kind != VIEW_CURRENT || v.index >= index || clock_boot_ms() >= end_ms)
            return;
        poll(NULL, 0, pause_ms);
    }
}

uint32_t commit_attribute_change(const struct attribute_change *change, struct arena *a,
                                 const char **ret_why)
{
    uint64_t action_ms = strtoull(either(tool_get_meta("timeout", a), "20000"), NULL, 10);
    uint64_t end_ms = resource_is_clone_instance() ? UINT64_MAX : clock_boot_ms() + action_ms / 2;
    uint64_t client = new_client_id(), incarnation = 0;

    do {
        struct daemon_answer answer = {.code = ERROR_NOT_READY};

        if (incarnation == 0)
            incarnation = value_number(request_view(VIEW_ATTRIBUTES, a).result, "incarnation");
        if (incarnation != 0)
            answer = send_attribute_change(change, client, incarnation, a);
        if (answer.code == 0)
            wait_until_write_applied(value_number(answer.result, "index"), end_ms);
        *ret_why = answer.message;
        if (!error_is_retryable(answer.code))
            return answer.code;
        poll(NULL, 0, AGAIN_MS);
    } while (!lease_has_expired() && clock_boot_ms() < end_ms);
    *ret_why = lease_has_expired() ? "this node has lost its lease"
                                   : "the cluster has not confirmed the write in time";
    return ERROR_TIMEOUT;
}
