/* The routes of a floating IP (address.h). A file beside the cleanup records lists them, so the
 * list outlives the address's driver. A route is always listed before it is added. Nothing here
 * waits, except for the kernel's lock on its network configuration. For any process. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_ROUTE_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_ROUTE_H

#include "resources/guardian/cleanup/holds.h"
#include "resources/os/netlink.h"

/* The protocol number of Holdfast's routes. Each deletion names it, and so spares other routes. */
enum { ROUTE_PROTOCOL = 72 };
enum { ROUTES_MAX = 1024 };

/* Zero the whole struct before filling it in. An address of zeros is absent. */
struct route {
    struct rtmsg fixed;
    uint32_t table, metric, interface;
    uint8_t destination[16], gateway[16], source[16];
    uint32_t is_missing; /* Another program's route that removing the IP may have deleted. */
    uint32_t more_len;
    uint8_t more[112]; /* Further attributes as the kernel has listed them, such as an MTU. */
};

struct route_list {
    size_t count;
    struct route items[ROUTES_MAX];
};

bool route_address_is_set(const uint8_t bytes[16]);
/* Begin a netlink request of `type`, such as RTM_NEWROUTE. One more numeric attribute fits. */
void begin_route_request(const struct route *r, uint16_t type, uint16_t flags,
                         struct netlink_request *ret);
void route_delete(const struct route *r);

/* Read the saved routes of the IP address in `hold`; the list is empty if none were saved. */
void hold_routes_load(const struct hold *hold, struct route_list *ret);
bool hold_routes_save(const struct hold *hold, const struct route_list *list); /* Sets errno. */
/* Delete Holdfast's routes for the IP from the kernel, the last first. Keeps the saved list. */
void hold_routes_delete(const struct hold *hold);
void hold_routes_remove_file(const struct hold *hold);

#endif
