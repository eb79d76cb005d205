#include "groupmgr/state/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/access/access_list.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/event.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/nodes/node_types.h"
#include "groupmgr/state/placement/affinity.h"
#include "groupmgr/state/placement/capacity.h"
#include "groupmgr/state/placement/move_check_state.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/group_graph.h"
#include "groupmgr/state/resources/guest_store.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/resources/job_runs.h"
#include "groupmgr/state/resources/lock_list.h"
#include "groupmgr/state/resources/members.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/resources/type_index.h"
#include "groupmgr/state/session.h"
#include "groupmgr/state/settings/attribute_store.h"
#include "groupmgr/state/settings/common_property.h"
#include "groupmgr/state/settings/property.h"
#include "groupmgr/state/settings/registry_store.h"
#include "groupmgr/state/transition.h"

#include "groupmgr/state/full_table.h" /* Must be the last include. */

/* Tables use the lower-case names as keys, so that look-ups ignore case. */
char *name_fold(const char *name)
{
    char *folded = xstrdup(name);

    for (char *p = folded; *p != '\0'; p++)
        *p = (char)ascii_lower((unsigned char)*p);
    return folded;
}

/* ------------------------------------------------------------------ nodes */

/* Get the lowest slot that no node has. Slots are not part of the state, and are used again. */
static unsigned slot_free(const struct cluster *c)
{
    uint64_t taken = 0;
    unsigned slot = 0;

    for (unsigned i = 0; i < c->node_count; i++)
        taken |= UINT64_C(1) << c->nodes[i]->slot;
    while ((taken >> slot & 1) != 0)
        slot++;
    return slot;
}

struct node_record *node_insert(struct cluster *c, uint32_t id, const char *name)
{
    struct node_record *n = xcalloc(1, sizeof *n);
    unsigned at = c->node_count;

    INVARIANT(id != 0 && find_node_by_name(c, name) == NULL);
    assert(c->node_count < NODES_MAX && find_node(c, id) == NULL);
    n->cluster = c;
    n->node.id = id;
    n->node.name = xstrdup(name);
    n->node.address = xstrdup("");
    n->node.client_address = xstrdup("");
    n->node.disk = xstrdup("");
    n->node.fence_levels.text = xstrdup("");
    n->node.state = NODE_DOWN;
    commons_preset(OBJECT_NODE, &n->node);
    n->slot = slot_free(c);
    timer_init(&n->quarantine, TIMER_QUARANTINE, id, n, &n->node.quarantined_until_ms);
    n->tracked.kind = TRACKED_NODE;
    for (; at > 0 && c->nodes[at - 1]->node.id > id; at--)
        c->nodes[at] = c->nodes[at - 1];
    c->nodes[at] = n;
    c->node_count++;
    update_sites_and_racks(c);
    digest_touch(c, &n->tracked);
    return n;
}

void node_rename(struct cluster *c, struct node_record *n, const char *name)
{
    event_name_free(&c->events, n->node.name);
    n->node.name = xstrdup(name);
    networks_on_node_renamed(c, n);
    for (struct group_record *set = c->sets; set != NULL; set = set->next) {
        struct group *member = set_member_on_node(&set->group, n->node.id);

        if (member != NULL)
            member_update_names(c, group_record(member));
    }
}

static void node_free(struct cluster *c, struct node_record *n)
{
    event_name_free(&c->events, n->node.name);
    free(n->node.address);
    free(n->node.client_address);
    free(n->node.disk);
    free(n->node.fence_levels.text);
    type_set_unref(n->node.types);
    free(n->node.interfaces);
    attribute_store_release(&n->attributes);
    commons_release(OBJECT_NODE, &n->node);
    free(n->groups);
    group_list_release(&n->preferring);
    group_list_release(&n->drained);
    move_lists_free(&n->agenda);
    free_node_capacities(n);
    group_list_release(&n->victims);
    free(n);
}

void node_remove(struct cluster *c, struct node_record *n)
{
    unsigned at = 0;

    /* remove_node_from_cluster() has just given the groups away, and taken the node out of all
     * lists. */
    assert(n->group_count == 0 && n->preferring.count == 0 && n->drained.count == 0);
    account_forget_node(c, n);
    networks_forget_node(c, n);
    registry_delete_object_key(c, OBJECT_NODE, n->node.id);
    timer_set(c, &n->quarantine, 0);
    digest_forget(c, &n->tracked);
    while (c->nodes[at] != n)
        at++;
    c->node_count--;
    memmove(&c->nodes[at], &c->nodes[at + 1], (c->node_count - at) * sizeof c->nodes[0]);
    update_sites_and_racks(c);
    move_lists_remove_node(c, n);
    node_free(c, n);
}

static int group_compare(const void *a, const void *b)
{
    const struct group *left = &(*(struct group_record *const *)a)->group;
    const struct group *right = &(*(struct group_record *const *)b)->group;

    if (left->priority != right->priority)
        return left->priority > right->priority ? -1 : 1;
    return left->id < right->id ? -1 : left->id > right->id;
}

void groups_sort_by_priority(struct group_record **groups, unsigned count)
{
    if (count > 0)
        qsort(groups, count, sizeof *groups, group_compare);
}

static void prefetch(const void *memory, size_t size)
{
    enum { LINE_BYTES = 64 };

    for (size_t at = 0; at < size; at += LINE_BYTES)
        __builtin_prefetch((const char *)memory + at);
    __asm__ volatile(""); /* Otherwise gcc assumes that the function has no effect. */
}

void group_prefetch(const struct group_record *next, const struct group_record *then)
{
    prefetch(then, sizeof *then);
    __builtin_prefetch(then->group.resources);
    for (unsigned i = 0; i < next->group.resource_count; i++)
        prefetch(resource_record(next->group.resources[i]), sizeof(struct resource_record));
}

struct group_record **node_groups_by_priority(const struct node_record *n, unsigned *ret_count)
{
    struct group_record **groups = xcalloc(n->group_count + 1, sizeof *groups);

    for (unsigned i = 0; i < n->group_count; i++)
        groups[i] = n->groups[i];
    groups_sort_by_priority(groups, n->group_count);
    *ret_count = n->group_count;
    return groups;
}

/* ------------------------------------------------------------ sets of groups */

/* Get the place of `g` in the set, or the place where it belongs. */
static unsigned group_set_place(const struct group_list *set, const struct group_record *g)
{
    unsigned low = 0, high = set->count;

    /* Check the end first: whole sets are built and emptied there. */
    if (high > 0 && set->groups[high - 1]->group.id <= g->group.id)
        return high - (set->groups[high - 1] == g);
    while (low < high) {
        unsigned middle = low + (high - low) / 2;

        if (set->groups[middle]->group.id < g->group.id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool group_set_has(const struct group_list *set, const struct group_record *g)
{
    unsigned at = group_set_place(set, g);

    return at < set->count && set->groups[at] == g;
}

void group_set_add(struct group_list *set, struct group_record *g)
{
    unsigned at = group_set_place(set, g);

    INVARIANT(!group_set_has(set, g));
    if (at == set->count || set->groups[at] != g)
        group_list_insert(set, at, g);
}

void group_set_remove(struct group_list *set, struct group_record *g)
{
    unsigned at = group_set_place(set, g);

    if (at < set->count && set->groups[at] == g)
        group_list_remove(set, at);
}

void group_set_include(struct group_list *set, struct group_record *g, bool included)
{
    if (!included)
        group_set_remove(set, g);
    else if (!group_set_has(set, g))
        group_set_add(set, g);
}

void group_set_state(struct cluster *c, struct group_record *g, enum group_state state)
{
    if (g->group.state == GROUP_FAILED && g->group.copies == 0)
        group_set_remove(&c->failed, g);
    g->group.state = state;
    if (state == GROUP_FAILED && g->group.copies == 0)
        group_set_add(&c->failed, g);
}

void group_unindex(struct cluster *c, struct group_record *g)
{
    struct node_record *from = find_node(c, g->group.drained_from);

    INVARIANT(from != NULL || g->group.drained_from == 0);
    for (unsigned i = 0; i < g->group.preferred_count; i++)
        group_set_remove(&find_node(c, g->group.preferred[i])->preferring, g);
    if (from != NULL)
        group_set_remove(&from->drained, g);
    group_set_remove(&c->wishes, g);
}

void group_index(struct cluster *c, struct group_record *g)
{
    struct node_record *from = find_node(c, g->group.drained_from);

    if (group_is_set(&g->group)) /* A set never fails back. */
        return;
    for (unsigned i = 0; g->group.auto_failback == 1 && i < g->group.preferred_count; i++)
        group_set_add(&find_node(c, g->group.preferred[i])->preferring, g);
    if (from != NULL)
        group_set_add(&from->drained, g);
    if (g->group.failback_at_ms != 0)
        group_set_add(&c->wishes, g);
}

void group_set_drained_from(struct cluster *c, struct group_record *g, uint32_t n)
{
    struct node_record *last = find_node(c, g->group.drained_from), *next = find_node(c, n);

    INVARIANT(next != NULL || n == 0);
    if (last != NULL)
        group_set_remove(&last->drained, g);
    g->group.drained_from = n;
    if (next != NULL)
        group_set_add(&next->drained, g);
}

/* ----------------------------------------------------------------- groups */

static void group_unbook(struct group_record *g)
{
    struct node_record *owner = g->owner;

    if (owner == NULL)
        return;
    assert(owner->groups[g->owner_slot] == g);
    owner->groups[g->owner_slot] = owner->groups[--owner->group_count];
    owner->groups[g->owner_slot]->owner_slot = g->owner_slot;
    g->owner = NULL;
}

void group_book(struct group_record *g, struct node_record *owner)
{
    group_unbook(g);
    if (owner->group_count == owner->group_size) {
        owner->group_size = owner->group_size == 0 ? 8 : 2 * owner->group_size;
        owner->groups = xrealloc(owner->groups, owner->group_size * sizeof *owner->groups);
    }
    g->owner = owner;
    g->owner_slot = owner->group_count;
    g->group.owner = owner->node.id;
    owner->groups[owner->group_count++] = g;
    account_update(g->cluster, g);
}

/* Reserve memory for the maximum number of events of one command. If one node owns all groups, its
 * loss changes each resource once and each group twice. */
static void expect_events(struct cluster *c)
{
    events_reserve(&c->events, c->resource_count + 2 * c->group_count);
}

struct group_record *group_insert(struct cluster *c, uint64_t id, const char *name,
                                  struct node_record *owner)
{
    struct group_record *g = xcalloc(1, sizeof *g);

    INVARIANT(c->group_count < GROUPS_MAX);
    INVARIANT(find_group(c, id) == NULL && find_group_called(c, name) == NULL);
    g->cluster = c;
    g->group.id = id;
    g->group.name = xstrdup(name);
    g->group.state = GROUP_OFFLINE;
    commons_preset(OBJECT_GROUP, &g->group);
    timer_init(&g->rescue, TIMER_RESCUE, id, g, &g->group.rescue_at_ms);
    timer_init(&g->start, TIMER_START, id, g, &g->group.start_at_ms);
    timer_init(&g->failback, TIMER_FAILBACK, id, g, &g->group.failback_at_ms);
    timer_init(&g->unmet, TIMER_UNMET, id, g, &g->group.unmet_at_ms);
    timer_init(&g->dead_port, TIMER_DEAD_PORT, id, g, &g->group.dead_port_at_ms);
    timer_init(&g->tracking, TIMER_TRACKING, id, g, &g->group.tracking_at_ms);
    timer_init(&g->refusals, TIMER_REFUSALS, id, g, &g->group.refusals_until_ms);
    g->folded_name = name_fold(name);
    g->tracked.kind = TRACKED_GROUP;
    if (id < COPY_ID_MIN && c->first_member != NULL) /* Ids rise along the list. */
        DL_PREPEND_ELEM(c->groups, c->first_member, g);
    else
        DL_APPEND(c->groups, g);
    if (id >= COPY_ID_MIN && c->first_member == NULL)
        c->first_member = g;
    HASH_ADD(by_id, c->groups_by_id, group.id, sizeof g->group.id, g);
    HASH_ADD_KEYPTR(by_name, c->groups_by_name, g->folded_name, strlen(g->folded_name), g);
    c->group_count++;
    expect_events(c);
    if (owner != NULL)
        group_book(g, owner);
    digest_touch(c, &g->tracked);
    return g;
}

void group_rename(struct cluster *c, struct group_record *g, const char *name)
{
    HASH_DELETE(by_name, c->groups_by_name, g);
    event_name_free(&c->events, g->group.name);
    free(g->folded_name);
    g->group.name = xstrdup(name);
    g->folded_name = name_fold(name);
    INVARIANT(find_group_called(c, name) == NULL);
    HASH_ADD_KEYPTR(by_name, c->groups_by_name, g->folded_name, strlen(g->folded_name), g);
    digest_touch(c, &g->tracked);
}

static void group_free(struct cluster *c, struct group_record *g)
{
    event_name_free(&c->events, g->group.name);
    free(g->group.operation.instructions);
    free(g->group.next.instructions);
    free(g->inherited.instructions);
    move_check_free(g);
    free(g->group.preferred);
    free(g->group.members);
    free(g->group.tried);
    free(g->group.providers);
    group_list_release(&g->dependents);
    free(g->group.resources);
    free(g->group.placement.candidates);
    free(g->group.nowhere.candidates);
    free(g->planned.candidates);
    free(g->apart.items);
    free(g->together.items);
    free(g->needs);
    commons_release(OBJECT_GROUP, &g->group);
    free(g->folded_name);
    free(g);
}

/* Take `g` off the list of groups that are to be settled. */
static void group_untouch(struct cluster *c, struct group_record *g)
{
    struct group_record **link = &c->touched, *before = NULL;

    if (!g->touched)
        return;
    for (; *link != g; link = &before->next_touched)
        before = *link;
    *link = g->next_touched;
    if (c->touched_last == g)
        c->touched_last = before;
    g->touched = false;
}

void group_remove(struct cluster *c, struct group_record *g)
{
    assert(g->group.resource_count == 0); /* Each caller has just checked or emptied the group. */
    group_untouch(c, g);
    group_remove_all_dependencies(c, g);
    operation_clear(g);
    group_unindex(c, g);
    timer_set(c, &g->rescue, 0);
    timer_set(c, &g->start, 0);
    timer_set(c, &g->failback, 0);
    timer_set(c, &g->unmet, 0);
    timer_set(c, &g->dead_port, 0);
    timer_set(c, &g->tracking, 0);
    timer_set(c, &g->refusals, 0);
    account_forget_group(c, g);
    registry_delete_object_key(c, OBJECT_GROUP, g->group.id);
    if (g->group.set == NULL)
        access_forget_group(c, g->group.id);
    group_unbook(g);
    digest_forget(c, &g->tracked);
    reread_forget_group(c, g);
    move_lists_remove_group(c, g);
    HASH_DELETE(by_id, c->groups_by_id, g);
    HASH_DELETE(by_name, c->groups_by_name, g);
    if (c->first_member == g)
        c->first_member = g->next;
    struct group_record **list = group_is_set(&g->group) ? &c->sets : &c->groups;
    DL_DELETE(*list, g);
    c->group_count--;
    group_free(c, g);
}

/* -------------------------------------------------------------- resources */

struct resource_record *resource_insert(struct cluster *c, uint64_t id, const char *name,
                                        const char *type, struct group_record *g)
{
    struct resource_record *r = xcalloc(1, sizeof *r);
    struct group *group = &g->group;

    INVARIANT(c->resource_count < RESOURCES_MAX);
    INVARIANT(group->resource_count == 0 || group->resources[group->resource_count - 1]->id < id);
    INVARIANT(find_resource(c, id) == NULL && find_resource_called(c, name) == NULL);
    r->resource.id = id;
    r->resource.name = xstrdup(name);
    r->resource.type = xstrdup(type);
    r->resource.group = group;
    r->resource.state = RESOURCE_OFFLINE;
    r->resource.persistent = -1;
    commons_preset(OBJECT_RESOURCE, &r->resource);
    timer_init(&r->restart, TIMER_RESTART, id, r, &r->resource.restart_at_ms);
    timer_init(&r->retry, TIMER_RETRY, id, r, &r->resource.retry_at_ms);
    timer_init(&r->unlock, TIMER_UNLOCK, id, r, &r->unlock_at_ms);
    timer_init(&r->proof, TIMER_PROOF, id, r, &r->proved_at_ms);
    r->folded_name = name_fold(name);
    r->tracked.kind = TRACKED_RESOURCE;
    group->resources =
        xrealloc(group->resources, (group->resource_count + 1) * sizeof *group->resources);
    group->resources[group->resource_count++] = &r->resource;
    HASH_ADD(by_id, c->resources_by_id, resource.id, sizeof r->resource.id, r);
    HASH_ADD_KEYPTR(by_name, c->resources_by_name, r->folded_name, strlen(r->folded_name), r);
    type_index_add(c, &r->resource);
    c->resource_count++;
    expect_events(c);
    digest_touch(c, &r->tracked);
    return r;
}

void resource_rename(struct cluster *c, struct resource_record *r, const char *name)
{
    HASH_DELETE(by_name, c->resources_by_name, r);
    event_name_free(&c->events, r->resource.name);
    free(r->folded_name);
    r->resource.name = xstrdup(name);
    r->folded_name = name_fold(name);
    INVARIANT(find_resource_called(c, name) == NULL);
    HASH_ADD_KEYPTR(by_name, c->resources_by_name, r->folded_name, strlen(r->folded_name), r);
    digest_touch(c, &r->tracked);
}

/* Nearly all resources that run have this text. They share it: freeing a copy for each of a lost
 * node's 65,536 resources would hold up the loop for 6 ms. */
static const char online_text[] = "online";

void resource_set_text(struct resource *r, const char *text)
{
    const char *former = r->status_text;

    r->status_text = text != NULL && strcmp(text, online_text) == 0 ? online_text : xstrdup(text);
    if (former != online_text)
        free((char *)(uintptr_t)former);
}

static void resource_free(struct cluster *c, struct resource_record *r)
{
    for (unsigned i = 0; i < r->resource.property_count; i++)
        property_release(&r->resource.properties[i]);
    free(r->resource.properties);
    for (unsigned i = 0; i < r->resource.in_force_count; i++)
        property_release(&r->resource.in_force[i]);
    free(r->resource.in_force);
    event_name_free(&c->events, r->resource.name);
    free(r->resource.type);
    resource_set_text(&r->resource, NULL);
    free(r->resource.obstacle);
    free(r->resource.notice);
    free(r->resource.unsuspendable);
    locks_free(&r->resource);
    free(r->role);
    held_guest_free(r->held);
    guest_use_set(c, r, 0, NULL);
    free(r->former_claim);
    disk_state_release(&r->resource.disk);
    state_paths_forget(r);
    free(r->resource.providers);
    free(r->resource.expression);
    free(r->resource.possible);
    free(r->resource.refused);
    free(r->unfit);
    data_places_free(r);
    commons_release(OBJECT_RESOURCE, &r->resource);
    free(r->dependents);
    free(r->folded_name);
    free(r);
}

void dependency_add(struct resource_record *dependent, struct resource_record *provider)
{
    struct resource *d = &dependent->resource;

    assert(dependent != provider && d->group == provider->resource.group);
    assert(d->provider_count < PROVIDERS_MAX);
    d->providers = xrealloc(d->providers, (d->provider_count + 1) * sizeof *d->providers);
    d->providers[d->provider_count++] = &provider->resource;
    provider->dependents = xrealloc(provider->dependents,
                                    (provider->dependent_count + 1) * sizeof *provider->dependents);
    provider->dependents[provider->dependent_count++] = dependent;
}

void dependency_remove(struct resource_record *dependent, struct resource_record *provider)
{
    struct resource *d = &dependent->resource;
    unsigned at = 0;

    while (d->providers[at] != &provider->resource)
        at++;
    assert(at < d->provider_count); /* A former provider may remain past the array's end. */
    d->provider_count--;
    memmove(&d->providers[at], &d->providers[at + 1],
            (d->provider_count - at) * sizeof *d->providers);
    for (at = 0; provider->dependents[at] != dependent;)
        at++;
    assert(at < provider->dependent_count);
    provider->dependents[at] = provider->dependents[--provider->dependent_count];
}

void resource_remove(struct cluster *c, struct resource_record *r)
{
    struct group *g = r->resource.group;
    unsigned at = 0;

    INVARIANT(!resource_runs(r));
    assert(r->dependent_count == 0);
    while (r->resource.provider_count > 0)
        dependency_remove(r, resource_record(r->resource.providers[0]));
    timer_set(c, &r->restart, 0);
    timer_set(c, &r->retry, 0);
    timer_set(c, &r->unlock, 0);
    timer_set(c, &r->proof, 0);
    refusals_clear(c, r);
    registry_delete_object_key(c, OBJECT_RESOURCE, r->resource.id);
    job_forget(c, r);
    digest_forget(c, &r->tracked);
    move_lists_invalidate_group(c, group_record(g));
    HASH_DELETE(by_id, c->resources_by_id, r);
    HASH_DELETE(by_name, c->resources_by_name, r);
    type_index_remove(c, &r->resource);
    c->resource_count--;
    while (g->resources[at] != &r->resource)
        at++;
    assert(at < g->resource_count);
    g->resource_count--;
    memmove(&g->resources[at], &g->resources[at + 1],
            (g->resource_count - at) * sizeof *g->resources);
    resource_free(c, r);
}

void records_release(struct cluster *c)
{
    struct group_record *g, *next_group;
    struct session *s, *next_session;

    HASH_CLEAR(by_id, c->resources_by_id);
    HASH_CLEAR(by_name, c->resources_by_name);
    type_index_release(c);
    HASH_CLEAR(by_id, c->groups_by_id);
    HASH_CLEAR(by_name, c->groups_by_name);
    HASH_CLEAR(by_client, c->sessions_by_client);
    DL_CONCAT(c->groups, c->sets);
    free(c->no_node.groups);
    DL_FOREACH_SAFE(c->groups, g, next_group)
    {
        for (unsigned i = 0; i < g->group.resource_count; i++)
            resource_free(c, resource_record(g->group.resources[i]));
        group_free(c, g);
    }
    DL_FOREACH_SAFE(c->sessions, s, next_session)
    {
        free(s);
    }
    free(c->departed);
    for (unsigned i = 0; i < c->node_count; i++)
        node_free(c, c->nodes[i]);
    group_list_release(&c->wishes);
    group_list_release(&c->linked);
    group_list_release(&c->requiring);
    group_list_release(&c->yielding);
    group_list_release(&c->checking);
    attribute_store_release(&c->attributes);
    group_list_release(&c->failed);
    changed_inputs_release(&c->changed);
    queue_release(c);
    account_release(c);
    roles_free(c->roles);
    free(c->timers.heap);
}

/* --------------------------------------------------------------- look-ups */

struct node_record *find_node(const struct cluster *c, uint32_t id)
{
    /* The nodes are sorted by id, and most clusters have no gap in their ids. */
    if (id - 1 < c->node_count && c->nodes[id - 1]->node.id == id)
        return c->nodes[id - 1];
    for (unsigned i = 0; id != 0 && i < c->node_count; i++)
        if (c->nodes[i]->node.id == id)
            return c->nodes[i];
    return NULL;
}

struct node_record *find_node_by_name(const struct cluster *c, const char *name)
{
    if (name == NULL)
        return NULL;
    for (unsigned i = 0; i < c->node_count; i++)
        if (name_equal(c->nodes[i]->node.name, name))
            return c->nodes[i];
    return NULL;
}

struct group_record *find_group(const struct cluster *c, uint64_t id)
{
    struct group_record *g;

    HASH_FIND(by_id, c->groups_by_id, &id, sizeof id, g);
    return g;
}

struct group_record *find_group_called(const struct cluster *c, const char *name)
{
    struct group_record *g;
    char *folded = name_fold(name);

    HASH_FIND(by_name, c->groups_by_name, folded, strlen(folded), g);
    free(folded);
    return g;
}

struct resource_record *find_resource(const struct cluster *c, uint64_t id)
{
    struct resource_record *r;

    HASH_FIND(by_id, c->resources_by_id, &id, sizeof id, r);
    return r;
}

struct resource_record *find_resource_called(const struct cluster *c, const char *name)
{
    struct resource_record *r;
    char *folded = name_fold(name);

    HASH_FIND(by_name, c->resources_by_name, folded, strlen(folded), r);
    free(folded);
    return r;
}

/* Get the id that `name` stands for if it is a GUID of this kind; else 0. With a GUID, a handle of
 * the C API means its own object, whatever is renamed or created meanwhile. */
static uint64_t id_in(const char *name, enum guid_kind kind)
{
    uint64_t id;

    return guid_parse(name, kind, &id) ? id : 0;
}

bool name_may_be_given(const char *name, enum guid_kind kind)
{
    return name_is_valid(name) && id_in(name, kind) == 0;
}

struct group_record *find_group_by_name(const struct cluster *c, const char *name)
{
    if (name == NULL)
        return NULL;
    uint64_t id = id_in(name, GUID_GROUP);
    struct group_record *g = id != 0 ? find_group(c, id) : NULL;
    return g != NULL ? g : find_group_called(c, name);
}

struct resource_record *find_resource_by_name(const struct cluster *c, const char *name)
{
    if (name == NULL)
        return NULL;
    struct resource_record *r = find_resource(c, id_in(name, GUID_RESOURCE));
    return r != NULL ? r : find_resource_called(c, name);
}
