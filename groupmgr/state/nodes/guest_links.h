/* Whether guests reach their networks from a node. A guest's *links* are the bridges, and the
 * devices of direct interfaces, that it uses on its host (resources/guest_use.h).
 *
 * Each node stores the state of each such link in an attribute of the lifetime `reboot`
 * (node/network/host_report.h). rules/placement/dead_port.h acts on them. */
#ifndef HOLDFAST_GROUPMGR_STATE_GUEST_LINKS_H
#define HOLDFAST_GROUPMGR_STATE_GUEST_LINKS_H

#include "groupmgr/state/nodes/networks.h"

/* An attribute's name is this prefix and the name of the device. */
#define LINK_ATTRIBUTE_PREFIX "holdfast-link-"
#define LINK_VALUE_UP "up"
#define LINK_VALUE_ISOLATED "isolated" /* The device is not meant to lead off the node. */
#define LINK_VALUE_MISSING "missing"
#define LINK_VALUE_DOWN "down: " /* The reason follows: "its uplink eth1 has no carrier". */

struct guest_link {
    char name[ADAPTER_BYTES_MAX + 1];
};

/* Get the next link of the guest of `r`; false after the last. `*at` begins as 0. Leaves out names
 * that no device or attribute can have. */
bool guest_next_link(const struct resource *r, size_t *at, struct guest_link *ret);
/* Get why a link of the guest of `r` is dead on `n`, and that link; NULL: none is known to be. */
const char *guest_dead_link(const struct resource *r, const struct node *n, struct guest_link *ret);
/* Get a resource of `g` whose guest has a dead link on `n`; NULL: there is none. */
const struct resource *group_guest_with_dead_link(const struct group *g, const struct node *n);
/* Return whether each link of the guests of `g` is known to work on `n`. An isolated link does not
 * replace one that has an uplink on the owner. */
bool group_guest_links_work_on(const struct group *g, const struct node *n);
/* Return whether `n` has yet to report the state of a link of the guests of `g`. */
bool group_guest_links_are_unreported(const struct group *g, const struct node *n);
/* Return whether `n` reports some link as down or missing. */
bool node_reports_dead_guest_link(const struct cluster *c, const struct node *n);

#endif
