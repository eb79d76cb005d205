/* ChangeClusterResourceGroup: moves a resource to another group, with all resources that
 * dependencies connect it to, since dependencies exist only within a group. */
#include <stdlib.h>
#include <string.h>

#include "groupmgr/commands/groups/promotions.h"
#include "groupmgr/commands/handlers.h"
#include "groupmgr/rules/calls/locking.h"
#include "groupmgr/rules/placement/target.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/terminate_budget.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/type_index.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/transition.h"

/* ------------------------------------------------------ connected resources */

struct party {
    struct resource_record **members;
    unsigned count;
};

static void party_admit(struct cluster *c, struct party *p, struct resource_record *r)
{
    if (r->visit == c->visit)
        return;
    assert(p->count < r->resource.group->resource_count); /* All are of one group. */
    r->visit = c->visit;
    p->members[p->count++] = r;
}

static int member_compare(const void *a, const void *b)
{
    uint64_t left = (*(struct resource_record *const *)a)->resource.id;
    uint64_t right = (*(struct resource_record *const *)b)->resource.id;

    return left < right ? -1 : left > right;
}

/* Gather all resources that `r` is connected with, sorted by id. Do not use recursion: a path that
 * goes through both providers and dependents can include every resource of the group. */
static struct party party_gather(struct cluster *c, struct resource_record *r)
{
    unsigned most = r->resource.group->resource_count;
    struct party p = {.members = xcalloc(most, sizeof(struct resource_record *))};

    c->visit++;
    party_admit(c, &p, r);
    for (unsigned at = 0; at < p.count; at++) {
        struct resource_record *m = p.members[at];

        for (unsigned i = 0; i < m->resource.provider_count; i++)
            party_admit(c, &p, resource_record(m->resource.providers[i]));
        for (unsigned i = 0; i < m->dependent_count; i++)
            party_admit(c, &p, m->dependents[i]);
    }
    qsort(p.members, p.count, sizeof(struct resource_record *), member_compare);
    return p;
}

/* ------------------------------------------------------------------ checks */

static uint32_t groups_check(const struct group_record *from, const struct group_record *to,
                             bool ignores_locks, struct reply *reply)
{
    const struct resource *locked = group_locked_resource(from, false);
    uint32_t code = group_idle_check(from, reply);

    if (code == 0)
        code = group_idle_check(to, reply);
    if (code != 0 || ignores_locks)
        return code;
    if (locked == NULL)
        locked = group_locked_resource(to, false);
    return refuse_if_locked(locked, reply);
}

static uint32_t party_check(const struct party *p, const struct group_record *to,
                            struct reply *reply)
{
    for (unsigned i = 0; i < p->count; i++)
        if (resource_runs(p->members[i]) && p->members[i]->resource.group->owner != to->group.owner)
            return refuse(reply, ERROR_RESOURCE_ONLINE, "%s runs, and %s is on %s",
                          p->members[i]->resource.name, to->group.name, to->owner->node.name);
    for (unsigned i = 0; i < p->count; i++)
        if (p->members[i]->may_run_manually &&
            p->members[i]->resource.group->owner != to->group.owner)
            return refuse(reply, ERROR_RESOURCE_ONLINE,
                          "%s may have been started manually in maintenance: move its group to "
                          "that node first",
                          p->members[i]->resource.name);
    for (unsigned i = 0; i < p->count; i++)
        if (!resource_possible_on(&p->members[i]->resource, to->group.owner) &&
            !resource_is_alternative(&p->members[i]->resource))
            return refuse(reply, ERROR_HOST_NODE_NOT_RESOURCE_OWNER, "%s may not own %s",
                          to->owner->node.name, p->members[i]->resource.name);
    for (unsigned i = 0; i < p->count; i++)
        if (!node_has_type_of(&to->owner->node, &p->members[i]->resource) &&
            !resource_is_unused_on(&p->members[i]->resource, &to->owner->node))
            return refuse_missing_type(to->owner, &p->members[i]->resource, reply);
    for (unsigned i = 0; i < p->count; i++) {
        const struct data_pin pin =
            resource_data_missing_on(&p->members[i]->resource, &to->owner->node);

        if (pin.resource != nullptr)
            return refuse_pinned(reply, pin);
    }
    return 0;
}

/* The move must not take a provider away from anything that runs. */
static uint32_t dependents_check(const struct resource_record *r, const struct group_record *to,
                                 struct reply *reply)
{
    const struct group_record *provider = resource_runs(r) ? group_record(r->resource.group) : to;
    const struct group *dependent = group_running_dependent(provider);

    if (dependent != NULL && r->resource.state != RESOURCE_OFFLINE)
        return refuse(reply, ERROR_INVALID_STATE,
                      "%s runs and depends on %s. Remove that dependency first", dependent->name,
                      provider->group.name);
    return resource_runs(r) ? group_providers_online_check(to, to->owner, reply) : 0;
}

/* ---------------------------------------------------------------- the move */

static void list_leave(struct group *g, const struct resource *r)
{
    unsigned at = 0;

    while (g->resources[at] != r)
        at++;
    assert(at < g->resource_count);
    g->resource_count--;
    memmove(&g->resources[at], &g->resources[at + 1],
            (g->resource_count - at) * sizeof *g->resources);
}

/* Insert by order of creation, as in every group's list. */
static void list_enter(struct group *g, struct resource *r)
{
    unsigned at = g->resource_count;

    g->resources = xrealloc(g->resources, (g->resource_count + 1) * sizeof *g->resources);
    for (; at > 0 && g->resources[at - 1]->id > r->id; at--)
        g->resources[at] = g->resources[at - 1];
    g->resources[at] = r;
    g->resource_count++;
}

/* Reset counters, timers and failures of a resource that comes to another node: they are about the
 * old node. */
static void member_land(struct cluster *c, struct resource_record *r)
{
    INVARIANT(!resource_runs(r));
    timer_set(c, &r->restart, 0);
    timer_set(c, &r->retry, 0);
    r->resource.restarts = 0;
    r->resource.restarts_since_ms = 0;
    if (r->resource.state == RESOURCE_FAILED)
        resource_enter(c, r, RESOURCE_OFFLINE, CAUSE_CONFIGURED);
}

static void member_move(struct cluster *c, struct resource_record *r, struct group_record *to)
{
    bool wanted = resource_should_run_somewhere(r);
    bool lands = r->resource.group->owner != to->group.owner;

    group_settings_changed(c, group_record(r->resource.group));
    data_places_follow_owner(c, r, &to->owner->node);
    list_leave(r->resource.group, &r->resource);
    type_index_remove(c, &r->resource);
    r->resource.group = &to->group;
    type_index_add(c, &r->resource);
    list_enter(&to->group, &r->resource);
    disk_assign_group_tag(c, r);
    /* Keep the resource wanted as before: a running one must not lose its recovery because the
     * new group was never brought online, and a stopped one must not be started because the new
     * group was brought online. */
    r->resource.persistent = wanted == to->group.persistent_online ? -1 : wanted;
    /* If a waiting call for the old group is cancelled, it must not change this resource. */
    r->resource.was_persistent = 0;
    if (lands)
        member_land(c, r);
    resource_settings_changed(c, r);
    resource_note(c, r, CAUSE_CONFIGURED);
}

uint32_t apply_resource_move(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r = find_resource_by_name(c, cmd->name);
    struct group_record *to = find_group_by_name(c, cmd->regroup.group), *from;
    struct party party;
    uint32_t code;

    if (r == NULL)
        return refuse_unknown(reply, ERROR_RESOURCE_NOT_FOUND, cmd->name);
    if (to == NULL)
        return refuse_unknown(reply, ERROR_GROUP_NOT_FOUND, cmd->regroup.group);
    from = group_record(r->resource.group);
    if (from == to)
        return refuse(reply, ERROR_ALREADY_EXISTS, "%s is in %s", r->resource.name, to->group.name);
    code = groups_check(from, to, cmd->ignore_locked, reply);
    if (code != 0)
        return code;
    party = party_gather(c, r);
    code = party_check(&party, to, reply);
    for (unsigned i = 0; code == 0 && i < party.count; i++)
        code = dependents_check(party.members[i], to, reply);
    for (unsigned i = 0; code == 0 && i < party.count; i++)
        code = promotion_move_check(party.members[i], to, reply);
    for (unsigned i = 0; code == 0 && i < party.count; i++) {
        member_move(c, party.members[i], to);
        promotion_on_group_change(c, party.members[i], from);
    }
    free(party.members);
    if (code != 0)
        return code;
    /* Storage that has seen the old group's token would take the resource for a former owner. */
    if (to->group.token < from->group.token)
        assign_fencing_token(c, to);
    /* Groups that were placed by one command have equal tokens. Two nodes must not share a key. */
    if (from->group.disk_tag != 0 && to->group.token == from->group.token &&
        to->owner != from->owner)
        assign_fencing_token(c, to);
    /* A group with a running resource is no longer held back by a cold start. */
    if (group_runs(to))
        group_release_hold(c, to);
    account_follow_guests(c, from);
    account_follow_guests(c, to);
    group_touch(c, from, CAUSE_CONFIGURED);
    group_touch(c, to, CAUSE_CONFIGURED);
    return 0;
}
