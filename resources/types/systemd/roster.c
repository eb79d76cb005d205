#include "resources/types/systemd/roster.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "net/msgpack.h"
#include "resources/types/systemd/given.h"

enum { ANSWER_S = 3, PAGE_ITEMS = 200, PIECE_BYTES = 65536, ANSWER_BYTES_MAX = 64 << 20 };

/* net/client/client.h would link the TLS library into the driver of each unit. */
static int connect_to_daemon(void)
{
    /* COMPAT(level 3): an older monitor does not pass it on. */
    const char *path = getenv("HOLDFAST_NODE_SOCKET");
    const struct timeval limit = {.tv_sec = ANSWER_S};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -1;
    snprintf(address.sun_path, sizeof address.sun_path, "%s",
             path != NULL ? path : "/run/holdfast/api.sock");
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
        return fd;
    close(fd);
    return -1;
}

static bool request_page(int fd, const char *after)
{
    struct bytes request = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &request);
    sink_array(&m.sink, 4);
    sink_uint(&m.sink, 0); /* A request. */
    sink_uint(&m.sink, 1); /* The request id. */
    sink_str(&m.sink, "resource.list");
    sink_map(&m.sink, after != NULL ? 3 : 2);
    sink_kv_bool(&m.sink, "stale", true);
    sink_kv_uint(&m.sink, "limit", PAGE_ITEMS);
    if (after != NULL)
        sink_kv_str(&m.sink, "after", after);
    bool sent = send(fd, request.data, request.len, MSG_NOSIGNAL) == (ssize_t)request.len;
    bytes_release(&request);
    return sent;
}

static const struct value *receive_result(int fd, struct arena *a)
{
    enum msgpack_scan_result scanned = MSGPACK_SCAN_MORE;
    struct bytes received = BYTES_INIT;
    struct msgpack_scan scan = {0};
    const struct value *answer;

    while (scanned == MSGPACK_SCAN_MORE) {
        ssize_t len = recv(fd, bytes_reserve(&received, PIECE_BYTES), PIECE_BYTES, 0);

        if (len <= 0)
            break;
        received.len += (size_t)len;
        scanned = msgpack_scan(&scan, received.data, received.len, ANSWER_BYTES_MAX);
    }
    bool is_whole =
        scanned == MSGPACK_SCAN_DONE && msgpack_read(received.data, scan.position, a, &answer) == 0;
    bytes_release(&received);
    return is_whole && answer->type == VALUE_ARRAY && answer->len == 4 ? &answer->items[3] : NULL;
}

static bool read_pages(int fd, struct arena *a, struct roster *r)
{
    for (const char *after = NULL; request_page(fd, after);) {
        const struct value *page = receive_result(fd, a), *items = value_get_array(page, "items");

        if (items == NULL)
            return false;
        struct value *all = arena_alloc(a, (r->count + items->len + 1) * sizeof *all);
        for (size_t i = 0; i < r->count + items->len; i++)
            all[i] = i < r->count ? r->resources[i] : items->items[i - r->count];
        r->resources = all;
        r->count += items->len;
        if (!value_get_str(page, "next", SIZE_MAX, &after))
            return true;
    }
    return false;
}

bool roster_read(const struct driver *d, struct arena *a, struct roster *ret)
{
    int fd = connect_to_daemon();

    *ret = (struct roster){0};
    if (fd < 0)
        return false;
    bool is_whole = read_pages(fd, a, ret);
    close(fd);
    for (size_t i = 0; is_whole && i < ret->count; i++)
        if (value_number(&ret->resources[i], "id") == d->id)
            ret->self = &ret->resources[i];
    return ret->self != NULL;
}

const char *roster_text(const struct value *resource, const char *field)
{
    const char *text;

    return value_get_str(resource, field, SIZE_MAX, &text) ? text : "";
}

bool roster_state_is(const struct value *resource, const char *state)
{
    return strcmp(roster_text(resource, "state"), state) == 0;
}

bool roster_shares(const struct roster *r, const struct value *resource, const char *field)
{
    return strcmp(roster_text(resource, field), roster_text(r->self, field)) == 0;
}

const struct value *roster_find(const struct roster *r, const char *name)
{
    for (size_t i = 0; i < r->count; i++)
        if (strcmp(roster_text(&r->resources[i], "name"), name) == 0)
            return &r->resources[i];
    return NULL;
}

static bool names_unit(const struct type *type, const struct value *properties,
                       const struct service *unit, struct arena *a)
{
    const char *given = given_unit_name(type_get_text(type, properties, "ServiceName", a), a);

    for (const char **name = unit->names; *name != NULL; name++)
        if (strcmp(*name, given) == 0)
            return true;
    return false;
}

const struct value *roster_find_unit(const struct roster *r, const struct driver *d,
                                     const struct service *unit, struct arena *a)
{
    const struct value *found = NULL;

    for (size_t i = 0; i < r->count; i++) {
        const struct value *resource = &r->resources[i];

        if (type_find(roster_text(resource, "type")) != d->type ||
            !(names_unit(d->type, value_get(resource, "properties"), unit, a) ||
              names_unit(d->type, value_get(resource, "pending_properties"), unit, a)))
            continue;
        if (roster_shares(r, resource, "group"))
            return resource;
        if (found == NULL || roster_shares(r, resource, "owner"))
            found = resource;
    }
    return found;
}
