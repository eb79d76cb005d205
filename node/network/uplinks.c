#include "node/network/uplinks.h"

#include <stdio.h>
#include <string.h>

#include "groupmgr/state/nodes/guest_links.h"

enum { DEPTH_MAX = 8 }; /* The kernel stacks no more devices than this. */

/* A bridge is judged by its ports of the highest rank. */
enum port_rank {
    PORT_OF_GUEST,
    PORT_VIRTUAL, /* It may be the uplink of a node that is itself a container. */
    PORT_REAL,
};

static bool is_kind(const struct adapter *a, const char *kind)
{
    return strcmp(a->kind, kind) == 0;
}

static enum port_rank rank_of_port(const struct adapter *port)
{
    /* Docker and LXC name the port of a container "veth" and at least six random characters. */
    bool is_of_container = is_kind(port, "veth") && text_starts_with(port->name, "veth") &&
                           strlen(port->name) >= strlen("veth") + 6;

    if (is_kind(port, "tun") || is_of_container)
        return PORT_OF_GUEST;
    return is_kind(port, "veth") || is_kind(port, "dummy") ? PORT_VIRTUAL : PORT_REAL;
}

static enum port_rank highest_port_rank(const struct adapter_survey *s,
                                        const struct adapter *master)
{
    enum port_rank highest = PORT_OF_GUEST;

    for (const struct adapter *a = s->adapters; a < s->adapters + s->adapter_count; a++)
        if (a->master == master->index && rank_of_port(a) > highest)
            highest = rank_of_port(a);
    return highest;
}

static const struct adapter *find_dead_device(const struct adapter_survey *s,
                                              const struct adapter *device, unsigned depth);

/* Get a device that explains why no uplink of a bridge or a bond works; NULL: one works, or it has
 * none. */
static const struct adapter *find_dead_uplink(const struct adapter_survey *s,
                                              const struct adapter *master, unsigned depth)
{
    enum port_rank rank = highest_port_rank(s, master);
    const struct adapter *first = NULL;

    for (const struct adapter *a = s->adapters; a < s->adapters + s->adapter_count; a++) {
        if (a->master != master->index || rank == PORT_OF_GUEST || rank_of_port(a) != rank)
            continue;
        const struct adapter *dead = find_dead_device(s, a, depth + 1);

        if (dead == NULL)
            return NULL;
        first = first != NULL ? first : dead;
    }
    return first;
}

/* Get the lowest device whose fault cuts `device` off; NULL: it works. A carrier is not enough: a
 * bond without link monitoring keeps it, and so does a VLAN on a bridge that has guests. */
static const struct adapter *find_dead_device(const struct adapter_survey *s,
                                              const struct adapter *device, unsigned depth)
{
    const struct adapter *dead = NULL;

    if (!device->is_up)
        return device;
    if (depth < DEPTH_MAX)
        dead = find_dead_uplink(s, device, depth);
    /* The `lower` of a veth is its peer. */
    for (size_t i = 0; depth < DEPTH_MAX && dead == NULL && i < s->adapter_count; i++)
        if (s->adapters[i].index == device->lower && !is_kind(device, "veth"))
            dead = find_dead_device(s, &s->adapters[i], depth + 1);
    return dead != NULL || device->has_link || is_kind(device, "bridge") ? dead : device;
}

static const struct adapter *find_adapter(const struct adapter_survey *s, const char *name)
{
    for (size_t i = 0; i < s->adapter_count; i++)
        if (strcmp(s->adapters[i].name, name) == 0)
            return &s->adapters[i];
    return NULL;
}

struct uplink_state uplink_state_of(const struct adapter_survey *survey, const char *name,
                                    const char *before)
{
    const struct adapter *device = find_adapter(survey, name);
    struct uplink_state state = {LINK_VALUE_UP};

    if (device == NULL)
        return (struct uplink_state){LINK_VALUE_MISSING};
    /* The kernel does not show the ports of Open vSwitch, whose bridges work even if set down. */
    if (is_kind(device, "openvswitch"))
        return (struct uplink_state){LINK_VALUE_ISOLATED};
    if (is_kind(device, "bridge") && highest_port_rank(survey, device) == PORT_OF_GUEST) {
        bool had_uplink = before != NULL && (strcmp(before, LINK_VALUE_UP) == 0 ||
                                             text_starts_with(before, LINK_VALUE_DOWN));

        return had_uplink ? (struct uplink_state){LINK_VALUE_DOWN "it has no uplink any more"}
                          : (struct uplink_state){LINK_VALUE_ISOLATED};
    }
    const struct adapter *dead = find_dead_device(survey, device, 0);

    if (dead != NULL)
        snprintf(state.value, sizeof state.value, LINK_VALUE_DOWN "%s%s %s",
                 dead == device ? "it" : "its uplink ", dead == device ? "" : dead->name,
                 dead->is_up ? "has no carrier" : "is set down");
    return state;
}
