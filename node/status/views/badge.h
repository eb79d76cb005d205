/* The status badge of a group, resource or node: a severity sign and a short text that any console
 * can show (docs/api/calls.md). Pure. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_BADGE_H
#define HOLDFAST_NODE_STATUS_VIEWS_BADGE_H

#include "node/replica/history/badge_sign.h"
#include "node/status/views/views.h"

enum { BADGE_LATE_MS = 2 * 60 * 1000, BADGE_OVERDUE_MS = 4 * 3600 * 1000 };

struct badge {
    enum sign sign;
    const char *word; /* The status text; static, or allocated in the given arena. */
};

/* Get a group's status. Without `quorum` the state may be stale, so nothing is shown as running. */
struct badge get_group_status_badge(const struct view *v, const struct group *g, bool quorum,
                                    struct arena *a);
/* Return whether the group is Pending, and not blocked by fencing or by a stuck or late stop. */
bool group_is_pending_without_blocker(const struct group *g);
/* Return whether the group has been Pending for BADGE_LATE_MS without a known blocker. */
bool group_is_pending_over_limit(const struct group *g, uint64_t now_ms);
/* Get the severity for a group that is Pending too long: critical unless a stop was requested. */
enum sign get_overdue_group_severity(const struct group *g);
enum sign get_resource_status_badge(const struct resource *r, bool quorum);
/* Return whether the group is Failed only because of resources that are in maintenance. */
bool group_is_down_in_maintenance(const struct group *g);
/* Return whether the group has been down in maintenance for BADGE_OVERDUE_MS: perhaps forgotten. */
bool group_is_down_in_maintenance_too_long(const struct group *g, uint64_t now_ms);
/* Return whether `cluster stop` has taken the resources or members of `g` offline one by one, which
 * leaves the desired state of `g` itself Online. */
bool group_was_stopped_with_cluster(const struct cluster *c, const struct group *g);
const struct resource *find_unhealthy_resource(const struct group *g);
const struct resource *find_resource_with_lost_state(const struct group *g);
/* Get a resource of `g` that reports a warning, such as a timer whose job has failed; or NULL. */
const struct resource *find_resource_with_warning(const struct group *g);
/* Get a floating IP of group `g` that is Online on an interface unreachable by clients; or NULL. */
const struct resource *find_unreachable_floating_ip(const struct cluster *c, const struct group *g);
/* Get a running guest of `g` that has a dead link; NULL: there is none. */
const struct resource *find_unreachable_guest(const struct cluster *c, const struct group *g);
bool group_is_unreachable(const struct cluster *c, const struct group *g); /* For either reason. */
/* Return whether `n` is off for maintenance: it was paused, and then stopped gracefully. */
bool node_is_off_for_maintenance(const struct node *n);
bool node_owns_any_group(const struct cluster *c, const struct node *n);
/* Return whether all groups on node `n` are Offline. A completed drain does not prove that: the
 * move of an earlier drain may fail later, and bring its group back. */
bool node_runs_no_groups(const struct cluster *c, const struct node *n);
/* Get the time at which node `n` got its current status. A pause or drain outlasts a reboot. */
uint64_t get_node_status_start_time(const struct node *n);
/* Get the display status of the node `n`. The cluster must have quorum. */
struct badge get_node_status_badge(const struct cluster *c, const struct node *n);
/* Get the display status of a group set (clone), such as "2 of 3 Online, promoted on n1". */
struct badge get_group_set_status_badge(const struct view *v, const struct group *set, bool quorum,
                                        struct arena *a);

#endif
