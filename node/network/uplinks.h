/* Decides whether a network device that guests use leads off this node. Pure.
 *
 * A bridge has a carrier as long as one guest is attached, so its own state says nothing. It works
 * if one of its *uplinks* does. Those are its ports, except for those of guests and containers. An
 * uplink may be a bond, a VLAN or another stack of devices. */
#ifndef HOLDFAST_NODE_NETWORK_UPLINKS_H
#define HOLDFAST_NODE_NETWORK_UPLINKS_H

#include "node/network/adapter_choice.h"

struct uplink_state {
    char value[96]; /* A LINK_VALUE_... of groupmgr/state/nodes/guest_links.h. */
};

/* Get the state of the device `name`. `before` is its last reported value, or NULL: a bridge that
 * has lost its last uplink is down, but one that never had any is isolated. */
struct uplink_state uplink_state_of(const struct adapter_survey *survey, const char *name,
                                    const char *before);

#endif
