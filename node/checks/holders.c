#include "node/checks/holders.h"

#include <string.h>
#include <sys/stat.h>

#include "base/error.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/claim.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/guest_paths.h"
#include "node/checks/unmanaged/unmanaged.h"

#define DISK_TYPE "Physical Disk"

struct claimant {
    const char *type;
    const struct resource *resource; /* NULL: a command creates it. */
    const struct group *group;
    const struct command *change; /* Changes the possible owners of a resource; NULL: none. */
    struct claim claim;           /* Empty if several nodes may use the object at once. */
    const char *interface;
    dev_t device;                  /* The block device that has this name here; 0: none. */
    const struct guest_path *path; /* The path of a guest that `claim` is; NULL: a property. */
    struct claimant *next;
};

struct holders {
    const struct cluster *cluster;
    struct claimant *first;
};

static dev_t find_device(const struct claim *claim, struct arena *a)
{
    const char *path = claim_device_path(claim, a);
    struct stat node;

    return path != nullptr && stat(path, &node) == 0 && S_ISBLK(node.st_mode) ? node.st_rdev : 0;
}

/* `given` overrides the properties of `r`, which may be NULL. */
static struct claimant describe(const char *type, const struct resource *r,
                                const struct property_list *given, struct arena *a)
{
    unsigned kept = r != nullptr ? r->property_count : 0;
    struct property *items = arena_alloc(a, (given->count + kept + 1) * sizeof *items);
    struct claimant one = {.type = type, .resource = r, .group = r != nullptr ? r->group : nullptr};

    for (unsigned i = 0; i < given->count + kept; i++)
        items[i] = i < given->count ? given->items[i] : r->properties[i - given->count];
    const struct property_list all = {items, given->count + kept};

    one.claim = claim_of_exclusive_use(type, &all);
    one.interface = property_list_text(&all, "Interface");
    one.device = find_device(&one.claim, a);
    return one;
}

static struct claimant describe_stored(const struct resource *r, struct arena *a)
{
    return describe(r->type, r, &(struct property_list){0}, a);
}

/* Let a claimant for each of `paths` follow the guest `last`. Returns the end of that list. */
static struct claimant *append_paths(struct claimant *last, const struct guest_path *paths,
                                     struct arena *a)
{
    for (const struct guest_path *p = paths; p != nullptr; p = p->next) {
        struct claimant *one = arena_alloc(a, sizeof *one);
        const size_t len = strlen(p->name);

        *one = *last;
        one->path = p;
        one->claim = claim_from_text(DISK_TYPE, p->name);
        if (one->claim.len == 0) /* No resource can name a volume or a network disk. */
            one->claim = (struct claim){CLAIM_DISK, p->name, len, .key = p->name, .key_len = len};
        one->device = find_device(&one->claim, a);
        last = last->next = one;
    }
    return last;
}

static bool is_possible_owner(const struct resource *r, const struct node *n,
                              const struct command *change)
{
    if (change == nullptr || !name_equal(change->name, r->name))
        return resource_possible_on(r, n->id);
    if (change->kind == COMMAND_RESOURCE_ADD_OWNER)
        return resource_possible_on(r, n->id) || name_equal(change->possible_owner.node, n->name);
    for (unsigned i = 0; i < change->settings.owners.count; i++)
        if (name_equal(change->settings.owners.items[i], n->name))
            return true;
    return change->settings.owners.count == 0;
}

static bool may_run_on(const struct group *group, const struct node *n,
                       const struct command *change)
{
    const struct group *g = group_definition(group);

    for (unsigned i = 0; i < g->resource_count; i++)
        if (!is_possible_owner(g->resources[i], n, change))
            return false;
    return !n->witness;
}

bool group_has_possible_owner(const struct group *g, const struct node *n)
{
    return may_run_on(g, n, nullptr);
}

bool groups_share_possible_owner(const struct cluster *c, const struct group *g,
                                 const struct group *other, const struct command *change)
{
    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;)
        if (may_run_on(g, n, change) && may_run_on(other, n, nullptr))
            return true;
    return false;
}

/* A `disk` in a guest's group, or in one that it depends on, reserves the device for the guest. */
static bool reserves_for(const struct claimant *disk, const struct group *g)
{
    bool is_near = disk->group == g;

    for (unsigned i = 0; i < g->provider_count; i++)
        is_near |= g->providers[i].group == disk->group;
    return is_near && strcmp(disk->type, DISK_TYPE) == 0;
}

/* Towards a guest, the disk of a resource counts as a <shareable/> one. */
static bool may_share(const struct claimant *a, const struct claimant *b)
{
    if (a->path == nullptr && b->path == nullptr)
        return group_definition(a->group) == group_definition(b->group);
    return reserves_for(a, b->group) || reserves_for(b, a->group) ||
           !path_uses_conflict(a->path != nullptr ? a->path->use : PATH_SHARED,
                               b->path != nullptr ? b->path->use : PATH_SHARED);
}

static bool conflict(const struct cluster *c, const struct claimant *own,
                     const struct claimant *other)
{
    bool has_same_name = own->claim.len > 0 && claim_compare(&own->claim, &other->claim) == 0;

    if ((!has_same_name && (own->device == 0 || own->device != other->device)) ||
        (own->resource != nullptr &&
         resource_definition(own->resource) == resource_definition(other->resource)) ||
        may_share(own, other))
        return false;
    if (has_same_name && claim_is_global(&own->claim))
        return true;
    if (own->claim.kind == CLAIM_ADDRESS && own->interface[0] != '\0' &&
        other->interface[0] != '\0' && strcmp(own->interface, other->interface) != 0)
        return false;
    return groups_share_possible_owner(c, own->group, other->group, own->change);
}

/* Get the first of the list `own` that conflicts with `other`; NULL: none. */
static const struct claimant *find_conflict(const struct cluster *c, const struct claimant *own,
                                            const struct claimant *other)
{
    while (own != nullptr && !conflict(c, own, other))
        own = own->next;
    return own;
}

/* Describe a conflict and its remedy. At least one of the claimants is a guest's path. */
static const char *describe_path(const struct claimant *one, const struct claimant *other,
                                 struct arena *a)
{
    if (one->path == nullptr)
        return describe_path(other, one, a);
    if (other->path == nullptr)
        return arena_printf(a,
                            "guest %s uses %s, which a resource of group %s holds: give each its "
                            "own, or reserve it with a `disk` in the guest's group",
                            one->resource->name, one->path->name, other->group->name);
    if (other->path->is_only_open)
        return arena_printf(a,
                            "guest %s has %s open, although its definition does not name it: "
                            "detach it from that guest, or shut that guest down",
                            other->resource->name, other->path->name);
    return arena_printf(a,
                        "guests %s and %s both use %s, and one writes to it: give each its own, or "
                        "mark a shared disk as <shareable/> in both",
                        one->resource->name, other->resource->name, one->path->name);
}

static bool has_object(const struct resource *r)
{
    return resource_is_active(r) || r->continues || resource_may_still_run(r);
}

/* With `only_holders`, list what the resources have now, and otherwise what they are to have. */
static struct claimant *list_claimants(const struct cluster *c, bool only_holders, struct arena *a)
{
    struct claimant *first = nullptr, **end = &first;
    const char *type;

    for (unsigned t = 0; (type = claim_type_at(t)) != nullptr; t++) {
        const struct resource_span all = cluster_resources_of_type(c, type);

        for (unsigned i = 0; i < all.count; i++) {
            const struct resource *r = all.items[i];
            const struct property_list in_force = {r->in_force,
                                                   only_holders ? r->in_force_count : 0};

            if (only_holders && !has_object(r))
                continue;
            *end = arena_alloc(a, sizeof **end);
            **end = describe(type, r, &in_force, a);
            end = &append_paths(*end, guest_paths_of(r), a)->next;
        }
    }
    return first;
}

/* ---------------------------------------------------------------------- calls */

/* A resource takes those that it is linked to along into another group. */
static bool moves_along(const struct resource *r, const struct resource *other)
{
    for (unsigned i = 0; i < r->provider_count; i++)
        if (r->providers[i] == other || moves_along(r->providers[i], other))
            return true;
    return false;
}

/* A running guest may have attached the disk of its edit already, and would get it again at each
 * boot. A refusal could not undo that, and would hide the disk from the checks of other starts. */
static const struct guest_path *paths_to_check(const struct command *cmd, const struct resource *r,
                                               struct arena *a)
{
    if (cmd->kind != COMMAND_GUEST_DEFINE && cmd->kind != COMMAND_GUEST_HAND_IN)
        return guest_paths_of(r);
    if (cmd->kind == COMMAND_GUEST_HAND_IN &&
        (r->state == RESOURCE_ONLINE || r->state == RESOURCE_OFFLINE_PENDING))
        return nullptr;
    return guest_paths_read(cmd->guest.xml, a);
}

/* Check the resource `r` as `cmd` leaves it. `r` is NULL if `cmd` creates the resource. */
static uint32_t check_claimant(const struct cluster *c, const struct command *cmd,
                               const struct resource *r, struct claimant after, struct reply *ret)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct claimant before = r != nullptr ? describe_stored(r, &a) : (struct claimant){0};

    if (after.claim.len == 0 || after.group == nullptr)
        return 0;
    append_paths(&before, guest_paths_of(r), &a);
    append_paths(&after, paths_to_check(cmd, r, &a), &a);
    for (const struct claimant *k = list_claimants(c, false, &a); k != nullptr; k = k->next) {
        const struct claimant *own = find_conflict(c, &after, k);

        if (own == nullptr || find_conflict(c, &before, k) != nullptr ||
            (cmd->kind == COMMAND_RESOURCE_MOVE &&
             (moves_along(r, k->resource) || moves_along(k->resource, r))))
            continue;
        if (own->path != nullptr || k->path != nullptr)
            return ret->code =
                       refuse(ret, ERROR_INVALID_PARAMETER, "%s", describe_path(own, k, &a));
        ret->code = refuse(ret, ERROR_INVALID_PARAMETER,
                           "resource %s of group %s has %.*s already, and only one group can hold "
                           "it: put what needs it into that group, or delete that resource first",
                           resource_definition(k->resource)->name, group_definition(k->group)->name,
                           (int)k->claim.len, k->claim.name);
        return ret->code;
    }
    return 0;
}

/* The possible owners of one resource limit its whole group. */
static uint32_t check_change(const struct cluster *c, const struct command *cmd,
                             const struct resource *r, struct reply *ret, struct arena *a)
{
    bool is_set = cmd->kind == COMMAND_RESOURCE_SET;
    bool changes_owners = !is_set || cmd->settings.has_owners;
    uint32_t code = 0;

    for (unsigned i = 0; code == 0 && i < r->group->resource_count; i++) {
        const struct resource *one = r->group->resources[i];

        if (one != r && !changes_owners)
            continue;
        struct claimant after = one == r && is_set
                                    ? describe(r->type, r, &cmd->settings.properties, a)
                                    : describe_stored(one, a);

        after.change = changes_owners ? cmd : nullptr;
        code = check_claimant(c, cmd, one, after, ret);
    }
    return code;
}

/* A guest's definition sets the property Domain, and names its paths. */
static uint32_t check_guest_definition(const struct cluster *c, const struct command *cmd,
                                       struct reply *ret, struct arena *a)
{
    const struct resource *r = cluster_resource(c, cmd->guest.resource);

    if (r == nullptr || cmd->guest.facts.domain == nullptr)
        return 0;
    struct claimant after = describe_stored(r, a);

    after.claim = claim_from_text(r->type, cmd->guest.facts.domain);
    return check_claimant(c, cmd, r, after, ret);
}

uint32_t holders_check_command(const struct cluster *c, const struct command *cmd,
                               struct reply *ret)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct resource *r =
        cmd->name != nullptr ? cluster_resource_by_name(c, cmd->name) : nullptr;
    struct claimant after;

    if (cmd->kind == COMMAND_GUEST_DEFINE || cmd->kind == COMMAND_GUEST_HAND_IN)
        return check_guest_definition(c, cmd, ret, &a);
    if (r != nullptr &&
        (cmd->kind == COMMAND_RESOURCE_SET || cmd->kind == COMMAND_RESOURCE_ADD_OWNER))
        return check_change(c, cmd, r, ret, &a);
    if (r != nullptr && cmd->kind == COMMAND_RESOURCE_MOVE) {
        after = describe_stored(r, &a);
        after.group = cluster_group_by_name(c, cmd->regroup.group);
    } else if (r == nullptr && cmd->kind == COMMAND_RESOURCE_CREATE) {
        after = describe(cmd->settings.type, nullptr, &cmd->settings.properties, &a);
        after.group = cluster_group_by_name(c, cmd->settings.group);
    } else {
        return 0;
    }
    return check_claimant(c, cmd, r, after, ret);
}

/* --------------------------------------------------------------------- starts */

const struct holders *holders_list(const struct cluster *c, struct arena *a)
{
    struct holders *all = arena_alloc(a, sizeof *all);

    *all = (struct holders){c, list_claimants(c, true, a)};
    return all;
}

static bool starts_later(const struct resource *other, const struct resource *r)
{
    return other->state == RESOURCE_ONLINE_PENDING &&
           (other->operation != r->operation ? other->operation > r->operation : other->id > r->id);
}

/* The state machine compares only names, and only with nodes that were lost before the call. */
static bool was_met_by_call(const struct cluster *c, const struct claimant *own,
                            const struct claimant *other, uint64_t call)
{
    return !resource_is_active(other->resource) &&
           cluster_node(c, other->group->owner)->why.index < call &&
           claim_compare(&own->claim, &other->claim) == 0;
}

const char *holders_find(const struct holders *all, const struct resource *r, uint64_t call,
                         struct arena *a)
{
    struct claimant own = describe_stored(r, a);

    append_paths(&own, guest_paths_of(r), a);
    for (const struct claimant *k = all->first; k != nullptr; k = k->next) {
        const struct claimant *found = find_conflict(all->cluster, &own, k);

        if (found == nullptr || starts_later(k->resource, r) ||
            was_met_by_call(all->cluster, &own, k, call))
            continue;
        if (found->path != nullptr || k->path != nullptr)
            return describe_path(found, k, a);
        return arena_printf(a,
                            "resource %s of group %s has the same %s, and the two must not run at "
                            "once: delete one of them",
                            resource_definition(k->resource)->name,
                            group_definition(k->group)->name, claim_property(r->type));
    }
    return nullptr;
}
