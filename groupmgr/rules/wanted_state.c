#include "groupmgr/rules/wanted_state.h"

#include "groupmgr/state/changed.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/transition.h"

enum { WAS_OFFSET = 2 }; /* `was_persistent` holds -1, 0 and 1 as 1, 2 and 3. */

void wanted_set(struct cluster *c, struct resource_record *r, int persistent)
{
    if (persistent == 1)
        group_release_hold(c, group_record(r->resource.group));
    if (r->resource.persistent == persistent)
        return;
    if (r->resource.was_persistent == 0)
        r->resource.was_persistent = (unsigned)(r->resource.persistent + WAS_OFFSET);
    r->resource.persistent = persistent;
    changed_wanted(c, group_record(r->resource.group));
    room_need_less(c, group_record(r->resource.group));
    account_follow_wanted(group_record(r->resource.group));
    digest_touch(c, &r->tracked);
}

void wanted_set_all(struct cluster *c, struct group_record *g, bool online)
{
    if (g->group.persistent_online != online)
        changed_wanted(c, g);
    g->group.persistent_online = online;
    group_release_hold(c, g);
    room_need_less(c, g); /* Resources that are not wanted need no capacity. */
    for (unsigned i = 0; i < g->group.resource_count; i++)
        wanted_set(c, resource_record(g->group.resources[i]), -1);
    digest_touch(c, &g->tracked);
}

void wanted_restore(struct cluster *c, struct group_record *g, const struct operation *op)
{
    /* Only a client's online and offline calls change the desired state; the cluster's own rules
     * never do. */
    if (op->cause != CAUSE_REQUESTED_ONLINE && op->cause != CAUSE_REQUESTED_OFFLINE)
        return;
    changed_wanted(c, g);
    if (op->resource == 0)
        g->group.persistent_online = op->was_persistent_online;
    room_need_less(c, g);
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        if (r->resource.was_persistent == 0)
            continue;
        r->resource.persistent = (int)r->resource.was_persistent - WAS_OFFSET;
        r->resource.was_persistent = 0;
        digest_touch(c, &r->tracked);
    }
    digest_touch(c, &g->tracked);
}

void wanted_settle(struct cluster *c, struct group_record *g)
{
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        if (r->resource.was_persistent == 0)
            continue;
        r->resource.was_persistent = 0;
        digest_touch(c, &r->tracked);
    }
}
