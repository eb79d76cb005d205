#include "resources/guardian/cleanup/route.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"

_Static_assert(sizeof(struct route) == 192, "other versions read the list");

bool route_address_is_set(const uint8_t bytes[16])
{
    return memcmp(bytes, &in6addr_any, sizeof in6addr_any) != 0;
}

void begin_route_request(const struct route *r, uint16_t type, uint16_t flags,
                         struct netlink_request *ret)
{
    size_t len = r->fixed.rtm_family == AF_INET ? 4 : 16;

    netlink_init(ret, type, flags, &r->fixed, sizeof r->fixed);
    memcpy(ret->payload + sizeof r->fixed, r->more, r->more_len);
    ret->header.nlmsg_len += r->more_len;
    netlink_add(ret, RTA_TABLE, &r->table, sizeof r->table);
    netlink_add(ret, RTA_PRIORITY, &r->metric, sizeof r->metric);
    netlink_add(ret, RTA_DST, r->destination, len);
    if (r->interface != 0)
        netlink_add(ret, RTA_OIF, &r->interface, sizeof r->interface);
    if (route_address_is_set(r->gateway))
        netlink_add(ret, RTA_GATEWAY, r->gateway, len);
    if (route_address_is_set(r->source))
        netlink_add(ret, RTA_PREFSRC, r->source, len);
}

void route_delete(const struct route *r)
{
    struct netlink_request request;

    begin_route_request(r, RTM_DELROUTE, 0, &request);
    (void)netlink_transact(&request, NULL, NULL); /* The route may be gone already. */
}

/* The route file's name includes the network namespace, since nodes may share /run. It includes the
 * interface index only if `hold` has no interface name: a named one may get a new index. */
static char *route_file_path(const struct hold *hold)
{
    char *dir = ensure_holds_directory(), *path, text[INET6_ADDRSTRLEN] = "";
    struct stat network = {0};

    if (dir == NULL)
        return xstrdup("");
    stat("/proc/self/ns/net", &network);
    inet_ntop(hold->address.family, hold->address.bytes, text, sizeof text);
    path = xasprintf("%s/%ju-%s-%u.routes", dir, (uintmax_t)network.st_ino, text,
                     hold->path[0] == '\0' ? hold->address.interface : 0);
    free(dir);
    return path;
}

void hold_routes_load(const struct hold *hold, struct route_list *ret)
{
    [[gnu::cleanup(bytes_release)]] struct bytes file = BYTES_INIT;
    char *path = route_file_path(hold);

    ret->count = file_load(path, 0, sizeof ret->items, &file) ? file.len / sizeof *ret->items : 0;
    if (ret->count > 0)
        memcpy(ret->items, file.data, file.len);
    free(path);
}

bool hold_routes_save(const struct hold *hold, const struct route_list *list)
{
    char *path = route_file_path(hold);
    bool is_saved =
        file_replace(path, list->items, list->count * sizeof *list->items,
                     (struct file_options){.suffix = ".new", .durability = FILE_SYNC_NOTHING});

    free(path);
    return is_saved;
}

void hold_routes_delete(const struct hold *hold)
{
    struct route_list *list = xmalloc(sizeof *list);

    hold_routes_load(hold, list);
    for (size_t i = list->count; i-- > 0;)
        if (list->items[i].fixed.rtm_protocol == ROUTE_PROTOCOL)
            route_delete(&list->items[i]);
    free(list);
}

void hold_routes_remove_file(const struct hold *hold)
{
    char *path = route_file_path(hold);

    unlink(path);
    free(path);
}
