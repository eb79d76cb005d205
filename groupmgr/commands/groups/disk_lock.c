/* Keeps a resource from starting during a fencing test of its disk or the release of the disk's
 * reservation, and stores the result. The lock expires, so it cannot stop a node that froze during
 * that work. The disk itself rejects such a node: each lock has a fencing token above all earlier
 * ones, and the resource's next start gets a higher token. */
#include <stdlib.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/rules/recovery/retry.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/resource_claim.h"
#include "groupmgr/state/transition.h"

static bool resources_share_disk(const struct resource *r, const struct resource *other)
{
    const struct claim own = claim_for_next_start(resource_record(r));
    const struct claim held = claim_of_current_run(resource_record(other));

    return other == r || (own.len > 0 && claim_compare(&own, &held) == 0) ||
           disk_matches_device(r, other->disk.reserved);
}

static uint32_t refuse_if_disk_in_use(const struct resource *r, struct reply *ret)
{
    const struct node *lost = lost_node_that_may_write_disk(r);

    if (resource_uses_disk(r) || (r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED))
        return refuse(ret, ERROR_RESOURCE_ONLINE, "%s uses the disk: take it offline first",
                      r->name);
    if (lost != NULL)
        return refuse(ret, ERROR_CLUSTER_NODE_ISOLATED,
                      "%s may still use the disk on %s: wait until that node is back, or say with "
                      "`fence confirm` that it is off",
                      r->name, lost->name);
    return 0;
}

uint32_t disk_idle_check(const struct resource *r, struct reply *ret)
{
    const struct cluster *c = group_record(r->group)->cluster;
    uint32_t code = 0;

    for (const struct group_record *g = c->groups; g != NULL; g = g->next)
        for (unsigned i = 0; code == 0 && i < g->group.resource_count; i++)
            if (resources_share_disk(r, g->group.resources[i]))
                code = refuse_if_disk_in_use(g->group.resources[i], ret);
    return code;
}

static uint32_t disk_lock_check(const struct resource *r, const struct command *cmd,
                                struct reply *reply)
{
    if ((cmd->disk_lock.flags & ~(uint32_t)DISK_LOCK_FLAGS_ALL) != 0)
        return refuse(reply, ERROR_INVALID_PARAMETER, "flags 0x%x", cmd->disk_lock.flags);
    if (resource_reservation_tag(r) == 0)
        return refuse(reply, ERROR_INVALID_PARAMETER, "%s has no DiskFencing", r->name);
    if (cmd->disk_lock.token == 0 && resource_disk_is_locked(r))
        return refuse(reply, ERROR_INVALID_STATE,
                      "the disk of %s is being tested or released: try again in a minute", r->name);
    if (cmd->disk_lock.token != 0 &&
        (cmd->disk_lock.token != r->disk.lock || r->disk.locked_ms == 0))
        return refuse(reply, ERROR_INVALID_STATE,
                      "%s was started or changed, or its disk was locked again: try again",
                      r->name);
    return cmd->disk_lock.flags == DISK_LOCK_END ? 0 : disk_idle_check(r, reply);
}

static void store_disk_lock_result(struct cluster *c, struct resource_record *r, uint32_t flags)
{
    struct disk_state *d = &r->resource.disk;

    if ((flags & DISK_LOCK_RESERVED) != 0)
        disk_set_reserved(c, r);
    if ((flags & (DISK_LOCK_PASSED | DISK_LOCK_FAILED)) != 0) {
        d->tested_ms = (flags & DISK_LOCK_FAILED) == 0 ? c->now_ms : 0;
        d->flags &= ~(uint32_t)DISK_TEST_FAILED;
        if ((flags & DISK_LOCK_FAILED) != 0)
            d->flags |= DISK_TEST_FAILED;
        resource_note_text(c, r, CAUSE_DISK_FENCING,
                           d->tested_ms != 0 ? "the disk test passed" : "the disk test failed");
    }
    if ((flags & DISK_LOCK_RELEASED) != 0 && d->reserved != NULL) {
        INVARIANT(d->lost_count == 0 && !resource_uses_disk(&r->resource));
        free(d->reserved);
        d->reserved = NULL;
        resource_note_text(c, r, CAUSE_DISK_FENCING, "the reservation was released");
    }
}

uint32_t apply_disk_lock(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r = find_resource_by_name(c, cmd->name);
    bool ends = (cmd->disk_lock.flags & DISK_LOCK_END) != 0;

    if (r == NULL)
        return refuse_unknown(reply, ERROR_RESOURCE_NOT_FOUND, cmd->name);
    uint32_t code = disk_lock_check(&r->resource, cmd, reply);
    if (code != 0)
        return code;
    r->resource.disk.tag = resource_reservation_tag(&r->resource);
    r->resource.disk.lock = index_in_epoch(c->index, c->epoch);
    r->resource.disk.locked_ms = ends ? 0 : c->now_ms;
    digest_touch(c, &r->tracked);
    store_disk_lock_result(c, r, cmd->disk_lock.flags);
    if (ends)
        retry_sooner_when_startable(c, r, group_record(r->resource.group)->owner);
    return 0;
}
