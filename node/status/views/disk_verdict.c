#include "node/status/views/disk_verdict.h"

#include <string.h>

#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/guard.h"
#include "groupmgr/state/resources/mirror.h"
#include "node/services/disk_settings.h"

/* How many disks of a group are searched for one that must wait for fencing, and so delays the
 * others. Limited because each API answer about a resource repeats the search. */
enum { SIBLINGS_MAX = 32 };

/* Return whether `r` is a new agent for storage, whose guard only its start will show. */
static bool may_need_guard(const struct resource *r)
{
    return r->id == 0 && service_fencing_for_start(r) == DISK_FENCING_AUTO &&
           resource_writes_shared_storage(r, false);
}

/* An agent that activates storage is unguarded if the user says so, or if it runs without a report,
 * as it does until `cluster update-level`. */
static bool is_unguarded_storage_agent(const struct resource *r)
{
    return (service_fencing_setting(r) == DISK_FENCING_NONE ||
            (r->state == RESOURCE_ONLINE && r->disk.guard == DISK_GUARD_UNKNOWN)) &&
           (resource_writes_shared_storage(r, false) || resource_writes_shared_storage(r, true)) &&
           !resource_depends_on_disk(r) && !resource_relies_on_drbd_fencing(r);
}

bool resource_needs_disk_protection(const struct resource *r)
{
    if (resource_has_disk(r))
        return (resource_writes_shared_storage(r, false) ||
                resource_writes_shared_storage(r, true)) &&
               !resource_relies_on_drbd_fencing(r);
    if (r->id != 0 && r->group->fencing_resource == r->id)
        return true;
    /* A start that has not reported yet raises no warning. */
    if (r->state == RESOURCE_ONLINE_PENDING && r->disk.guard == DISK_GUARD_UNKNOWN)
        return false;
    enum disk_guard guard = service_guard(r);

    return guard == DISK_GUARD_WAIT || guard == DISK_GUARD_WATCHDOG ||
           is_unguarded_storage_agent(r) || may_need_guard(r);
}

/* Copy a driver's disk report into `d`. `text` is a reserved disk's WWID, else an explanation. */
static void apply_driver_protection_report(struct disk_verdict *d, enum disk_guard guard,
                                           uint32_t flags, const char *text)
{
    d->in_guest = (flags & DISK_FLAG_VIRTUAL) != 0;
    d->forgets = (flags & DISK_FLAG_FORGETS) != 0;
    d->cannot_abort = (flags & DISK_FLAG_NO_ABORT) != 0;
    d->untested = (flags & DISK_FLAG_UNTESTED) != 0;
    if (text == NULL || text[0] == '\0')
        return;
    if (guard == DISK_GUARD_RESERVATION)
        d->wwid = text;
    else
        d->reason = text;
}

/* Fill in the disk protection of a resource that runs on the node, or was lost with it. Until a
 * start has reported its protection, use the prediction, or each start would raise a warning. */
static bool find_current_disk_protection(struct disk_verdict *d)
{
    const struct resource *r = d->resource;
    bool is_lost = r->group->fencing_resource == r->id;
    bool is_reported = r->disk.guard != DISK_GUARD_UNKNOWN;

    if (r->id == 0 || r->group->owner != d->node->id || (!is_lost && !resource_uses_disk(r)))
        return false;
    if (r->state == RESOURCE_ONLINE_PENDING && !is_reported && r->disk.fencing != DISK_FENCING_NONE)
        return false;
    d->setting = r->disk.fencing;
    d->guard = is_lost ? DISK_GUARD_WAIT : current_disk_protection(r);
    if (!is_lost && d->setting == DISK_FENCING_NONE) {
        bool writes = resource_writes_shared_storage(r, true);

        d->is_mirrored = writes && r->disk.presumed == DISK_GUARD_UNNEEDED;
        d->guard = writes && !d->is_mirrored ? DISK_GUARD_NONE : DISK_GUARD_UNNEEDED;
    }
    apply_driver_protection_report(d, r->disk.guard, r->disk.flags, r->disk.reason);
    if (d->guard == DISK_GUARD_WAIT && d->setting != DISK_FENCING_WAIT &&
        r->disk.guard != DISK_GUARD_WAIT)
        d->reason = is_reported ? "the watchdog guards the disk only while the resource runs"
                                : "its node has not reported a better guard";
    return true;
}

static void predict_next_disk_protection(const struct disk_hosts *hosts, struct disk_verdict *d)
{
    static const enum disk_guard guards[DISK_FENCING_COUNT] = {
        [DISK_FENCING_NONE] = DISK_GUARD_NONE,
        [DISK_FENCING_WATCHDOG] = DISK_GUARD_WATCHDOG,
        [DISK_FENCING_WAIT] = DISK_GUARD_WAIT,
    };
    const struct disk_order order = disk_settings_for_next_start(d->resource);
    const struct check_result *said =
        check_results_find(hosts->predictions, d->node->id, d->resource->id);

    d->predicted = true;
    d->setting = order.fencing;
    d->guard = order.must_reserve ? DISK_GUARD_RESERVATION : guards[order.fencing];
    bool writes = resource_writes_shared_storage(d->resource, false);

    d->is_mirrored =
        writes && order.fencing == DISK_FENCING_NONE && resource_is_on_mirror(d->resource);
    if (!writes || d->is_mirrored)
        d->guard = DISK_GUARD_UNNEEDED;
    if (said == NULL || said->prediction.setting != order.fencing ||
        d->guard == DISK_GUARD_UNNEEDED)
        return;
    enum disk_guard guard = said->prediction.guard;
    apply_driver_protection_report(d, guard, said->prediction.flags, said->text);
    if (guard == DISK_GUARD_UNKNOWN ? d->reason != NULL
                                    : order.must_reserve && guard != DISK_GUARD_RESERVATION) {
        d->loss = LOSS_CANNOT_START;
        d->guard = DISK_GUARD_UNKNOWN;
    } else if (guard != DISK_GUARD_UNKNOWN) {
        d->guard = guard;
    }
}

/* Only a start shows what a service needs, so the other nodes are taken to be like its owner. */
static void find_service_guard(struct disk_verdict *d)
{
    const struct resource *r = d->resource, *source = guard_source(r);
    bool is_lost = r->id != 0 && r->group->fencing_resource == r->id;

    d->setting = service_fencing_setting(source);
    d->predicted = r->group->owner != d->node->id ||
                   (!is_lost && (r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED));
    d->guard = is_lost ? DISK_GUARD_WAIT : service_guard(r);
    if (d->guard == DISK_GUARD_UNNEEDED && is_unguarded_storage_agent(r))
        d->guard = DISK_GUARD_NONE;
    else if (d->guard == DISK_GUARD_UNNEEDED && may_need_guard(r))
        d->guard = DISK_GUARD_UNKNOWN;
    apply_driver_protection_report(d, d->guard, source->disk.flags, source->disk.reason);
}

static struct disk_verdict find_disk_protection_on_node(const struct disk_hosts *hosts,
                                                        const struct resource *r, unsigned position)
{
    struct disk_verdict d = {.resource = r, .node = hosts->nodes[position]};

    if (!resource_has_disk(r))
        find_service_guard(&d);
    else if (!find_current_disk_protection(&d))
        predict_next_disk_protection(hosts, &d);
    d.failed_test = (r->disk.flags & DISK_TEST_FAILED) != 0 &&
                    (d.predicted ? d.guard : r->disk.guard) == DISK_GUARD_RESERVATION;
    if (d.failed_test) {
        d.guard = DISK_GUARD_WAIT;
        d.reason = "its last disk test failed";
    }
    return d;
}

/* A resource that stays offline while its group runs does not delay the failover. */
static void record_disk_if_it_delays_failover(struct disk_hosts *hosts, const struct resource *r)
{
    for (unsigned i = 0; i < hosts->count; i++) {
        const struct disk_verdict d = find_disk_protection_on_node(hosts, r, i);

        if (hosts->waits_for[i] == NULL && d.guard == DISK_GUARD_WAIT &&
            (!d.predicted || r->state != RESOURCE_OFFLINE || r->group->state == GROUP_OFFLINE))
            hosts->waits_for[i] = r;
    }
}

void disk_find_possible_owners(const struct cluster *c, const struct check_results *predictions,
                               const struct group *g, struct disk_hosts *ret)
{
    *ret = (struct disk_hosts){.cluster = c, .predictions = predictions};
    if (cluster_node(c, g->owner) != NULL)
        ret->nodes[ret->count++] = cluster_node(c, g->owner);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (n->id != g->owner && !n->witness && group_is_allowed_on(g, n))
            ret->nodes[ret->count++] = n;
    for (unsigned i = 0, disks = 0; i < g->resource_count && disks < SIBLINGS_MAX; i++) {
        if (g->resources[i]->id != 0 && (resource_has_disk(g->resources[i]) ||
                                         resource_needs_disk_protection(g->resources[i]))) {
            record_disk_if_it_delays_failover(ret, g->resources[i]);
            disks++;
        }
    }
}

/* Determine what happens to the group if the node is lost. A paused VM pauses its watchdog. */
static enum after_loss determine_effect_of_node_loss(const struct disk_hosts *hosts,
                                                     const struct disk_verdict *d)
{
    if (hosts->count < 2)
        return LOSS_STAYS;
    if (d->required || d->guard == DISK_GUARD_WAIT || d->waits_for != NULL)
        return d->node->fence_levels.len > 0 ? LOSS_FENCES : LOSS_WAITS;
    if (d->guard == DISK_GUARD_NONE || (d->guard == DISK_GUARD_WATCHDOG && d->in_guest))
        return LOSS_UNGUARDED;
    return d->guard == DISK_GUARD_UNKNOWN ? LOSS_UNKNOWN : LOSS_FAILS_OVER;
}

static bool node_has_comparable_wwid(const struct disk_verdict *d)
{
    return d->wwid != NULL && (!d->predicted || (d->node->state != NODE_DOWN &&
                                                 resource_possible_on(d->resource, d->node->id)));
}

/* Compare the disk's WWID on this node with that on the first node that has reported one. */
static void compare_wwids(const struct disk_hosts *hosts, unsigned position, struct disk_verdict *d)
{
    for (unsigned i = 0; i < position; i++) {
        const struct disk_verdict first = find_disk_protection_on_node(hosts, d->resource, i);

        if (!node_has_comparable_wwid(&first))
            continue;
        if (strcmp(first.wwid, d->wwid) != 0) {
            d->differs_from = first.node;
            d->other_wwid = first.wwid;
        }
        return;
    }
}

struct disk_verdict assess_disk_protection_on_node(const struct disk_hosts *hosts,
                                                   const struct resource *r, unsigned position)
{
    struct disk_verdict d = find_disk_protection_on_node(hosts, r, position);

    d.required =
        d.node->fencing_required != 0 || cluster_settings(hosts->cluster)->fencing_required != 0;
    d.waits_for = hosts->waits_for[position];
    if (node_has_comparable_wwid(&d))
        compare_wwids(hosts, position, &d);
    if (d.loss != LOSS_CANNOT_START)
        d.loss = determine_effect_of_node_loss(hosts, &d);
    if (d.guard != DISK_GUARD_WATCHDOG)
        d.untested = d.guard == DISK_GUARD_RESERVATION && d.in_guest && r->disk.tested_ms == 0 &&
                     !resource_depends_on_disk(r);
    d.untested &= d.loss == LOSS_FAILS_OVER;
    return d;
}
