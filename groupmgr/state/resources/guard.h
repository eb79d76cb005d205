/* The guard of a resource: what lets its group start elsewhere when its owner is lost. Pure.
 *
 * A disk chooses its guard at each start (disk_fencing.h). Any other resource is a *service*. The
 * lease is enough for a service, unless its node reports that it writes to shared storage, or that
 * only a command can end it (resources/driver/service_use.h). That report outlasts the run, so the
 * next start has the guard `wait` until its own node has reported.
 *
 * A first start has no such report. If it may need a guard, its node reports DISK_GUARD_UNKNOWN,
 * and begins the start only once that is applied. The start then has the guard `wait`.
 *
 * The user's settings overrule the report: DiskFencing, then SelfFencing. FencingRequired makes all
 * groups of a node wait, whatever their guards: group_awaits_fencing(). */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_GUARD_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_GUARD_H

#include "groupmgr/state/cluster.h"

/* Get the guard that counts if the owner of `r` is lost now; UNKNOWN if `r` uses nothing there. */
enum disk_guard resource_guard(const struct resource *r);
/* Get the first resource that would make `g` wait for fencing if its owner were lost now; null:
 * none. After the loss, see group.fencing_resource. */
const struct resource *group_resource_needing_fencing(const struct group *g);

/* Get the service whose report and settings decide for `r`: the copy on its node if `r` is a
 * promotion, or else `r`. */
const struct resource *guard_source(const struct resource *r);
/* Get the guard of the service `r` by its last report, whether or not it runs. UNNEEDED: the lease.
 * Where several copies are meant to run, only their promotion has another guard. */
enum disk_guard service_guard(const struct resource *r);
/* Get DiskFencing of the service `r`, as the user has set it. */
enum disk_fencing service_fencing_setting(const struct resource *r);
/* Get DiskFencing for the order that starts the service `r`: WAIT where a watchdog would not help.
 */
enum disk_fencing service_fencing_for_start(const struct resource *r);

/* Return whether `r` depends on a resource that `matches`, directly or not. */
bool resource_has_provider_that(const struct resource *r, bool (*matches)(const struct resource *));
bool resource_has_provider_with(const struct resource *r,
                                bool (*matches)(const struct resource *, const void *data),
                                const void *data);
/* Get the resource that the provider `r` promotes; null: none. A draft of a new promotion is linked
 * to nothing. The draft of its resource is listed as a provider instead, and stands for itself. */
const struct resource *provider_promoted_resource(const struct resource *r);
bool resource_promotes_drbd(const struct resource *r);

#endif
