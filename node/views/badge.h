/* The status badge of a group, resource or node: a severity sign and a short text that any console
 * can show (docs/api/overview.md). Pure. */
#ifndef HOLDFAST_NODE_VIEWS_BADGE_H
#define HOLDFAST_NODE_VIEWS_BADGE_H

#include "node/stories/badge_sign.h"
#include "node/views/views.h"

enum { BADGE_LATE_MS = 2 * 60 * 1000, BADGE_OVERDUE_MS = 4 * 3600 * 1000 };

struct badge {
    enum sign sign;
    const char *word; /* Static, or in the arena that was given. */
};

/* Without a `quorum` the state is only what was last known, and nothing is shown as running. */
struct badge badge_of_group(const struct view *v, const struct group *g, bool quorum,
                            struct arena *a);
/* Return whether `g` is Pending, with nothing else to report. */
bool badge_is_just_pending(const struct group *g);
/* Return whether `g` has been Pending for BADGE_LATE_MS, with nothing else to report. */
bool badge_is_pending_too_long(const struct group *g, uint64_t now_ms);
/* Get the sign of a group that is Pending too long: critical unless a stop was requested. */
enum sign badge_sign_when_late(const struct group *g);
enum sign badge_of_resource(const struct resource *r, bool quorum);
/* Return whether `g` is Failed only by resources in maintenance: somebody works on them. */
bool badge_is_down_in_maintenance(const struct group *g);
/* Return whether `g` has been down in maintenance for BADGE_OVERDUE_MS, and may be forgotten. */
bool badge_maintenance_is_overdue(const struct group *g, uint64_t now_ms);
/* Return whether `cluster stop` has taken the resources or members of `g` offline one by one, which
 * leaves the desired state of `g` itself Online. */
bool badge_is_stopped_with_cluster(const struct cluster *c, const struct group *g);
/* Get the first resource of `g` that is not as desired; NULL: all are. */
const struct resource *badge_unhealthy_resource(const struct group *g);
/* Get the first resource of `g` that was started without its saved state; NULL: none. */
const struct resource *badge_resource_with_lost_state(const struct group *g);
/* Get an address of `g` that is Online on an interface that clients cannot reach; NULL: none. */
const struct resource *badge_unreachable_address(const struct cluster *c, const struct group *g);
/* Return whether `n` is off for maintenance: it was paused, and then stopped gracefully. */
bool badge_is_off_for_maintenance(const struct node *n);
bool badge_owns_groups(const struct cluster *c, const struct node *n);
/* Return whether all groups of `n` are Offline. A completed drain does not show: the move of an
 * earlier drain may fail later, and bring its group back. */
bool badge_runs_nothing(const struct cluster *c, const struct node *n);
/* Get since when `n` has had its badge. A pause or drain outlasts a reboot, and so does its age. */
uint64_t badge_node_since_ms(const struct node *n);
/* Get the badge of `n`. The cluster must have quorum. */
struct badge badge_of_node(const struct cluster *c, const struct node *n);
/* Sum up the members of a set: "2 of 3 Online, promoted on n1". */
struct badge badge_of_set(const struct view *v, const struct group *set, bool quorum,
                          struct arena *a);

#endif
