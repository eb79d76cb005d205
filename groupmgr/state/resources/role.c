#include "groupmgr/state/resources/role.h"

#include <stdlib.h>
#include <strings.h>

#include "groupmgr/state/digest.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/members.h"

static struct role *role_get_or_create(const struct resource *r)
{
    if (resource_record(r)->role == NULL)
        resource_record(r)->role = xcalloc(1, sizeof(struct role));
    return resource_record(r)->role;
}

struct role *role_get_for_update(const struct resource *r)
{
    digest_touch(resource_cluster(r), &resource_record(r)->tracked);
    return role_get_or_create(r);
}

void role_change_flags(const struct resource *r, uint32_t off, uint32_t on)
{
    uint32_t flags = (role_get_or_create(r)->flags & ~off) | on;

    if (flags != role_get_or_create(r)->flags)
        role_get_for_update(r)->flags = flags;
}

/* --------------------------------------- linking a Promotion to its target */

const struct resource *clone_instance_at(const struct resource *original, unsigned i)
{
    const struct group *set = original->group;

    return i < set->member_count ? clone_instance_in_member(original, set->members[i]) : NULL;
}

bool resource_is_ocf_agent(const struct resource *r)
{
    return strncasecmp(r->type, "ocf:", 4) == 0;
}

bool resource_fences_old_primary(const struct resource *r)
{
    return r != NULL && (name_equal(r->type, POSTGRESQL_TYPE) || name_equal(r->type, MIRROR_TYPE));
}

const struct resource *clone_definition_of(const struct resource *r)
{
    if (resource_cluster(r)->sets == NULL)
        return NULL;
    const struct resource *original = resource_promoted_by(r);

    if (original != NULL)
        return original;
    original = resource_definition(r);
    return group_is_set(original->group) &&
                   (resource_promotion(r) != NULL || resource_is_ocf_agent(original))
               ? original
               : NULL;
}

const char *promotion_original_name(const struct property_list *properties)
{
    const char *of = NULL;

    for (unsigned i = 0; i < properties->count; i++) {
        const struct property *p = &properties->items[i];

        if (name_equal(p->name, PROMOTION_OF))
            of = p->type == PROPERTY_SZ && p->text != NULL ? p->text : "";
    }
    return of;
}

const char *why_not_promotable(const struct resource *original)
{
    if (original->original != NULL)
        return "is a single copy. Name the resource of its set, without the node";
    if (!group_is_set(original->group))
        return "does not run as copies. Create it in a group that has Copies";
    if (!resource_is_ocf_agent(original) && !resource_fences_old_primary(original) &&
        !name_equal(original->type, "Dummy"))
        return "has a type without a promoted role. Use an OCF agent that has one";
    return NULL;
}

void promotion_unlink(struct resource_record *r)
{
    if (r->role == NULL || r->role->link == NULL)
        return;
    r->role->link->role->link = NULL;
    r->role->link = NULL;
}

bool link_promotion_to_target(struct cluster *c, struct resource_record *r)
{
    const struct resource *res = &r->resource;

    if (!resource_is_promotion(res) || res->original != NULL)
        return true;
    const char *of =
        promotion_original_name(&(struct property_list){res->properties, res->property_count});
    struct resource_record *original = find_resource_by_name(c, of);

    promotion_unlink(r);
    if (original == NULL)
        return true;
    if (why_not_promotable(&original->resource) != NULL ||
        resource_promotion(&original->resource) != NULL)
        return false;
    role_get_or_create(res)->link = original;
    role_get_or_create(&original->resource)->link = r;
    return true;
}

bool link_all_promotions(struct cluster *c)
{
    for (struct group_record *g = c->sets; g != NULL; g = next_set_or_group(c, g))
        for (unsigned i = 0; i < g->group.resource_count; i++)
            if (!link_promotion_to_target(c, resource_record(g->group.resources[i])))
                return false;
    return true;
}

/* -------------------------------------------------------- the last primary */

bool tracks_last_primary(const struct resource *original)
{
    const struct resource *p = resource_promotion(original);

    /* DRBD needs no record of the last primary: it marks peers with outdated data itself. */
    return p != NULL && !name_equal(original->type, "ocf:linbit:drbd") &&
           group_is_set(original->group) && p->group->copies <= 1 &&
           (resource_is_ocf_agent(original) || name_equal(original->type, "Dummy"));
}

const struct resource *last_primary(const struct resource *original)
{
    const struct resource *copy = NULL;

    for (unsigned i = 0;
         tracks_last_primary(original) && (copy = clone_instance_at(original, i)) != NULL; i++)
        if (role_has(copy, ROLE_LAST))
            break;
    return copy;
}

/* Clear the ROLE_ flags `off` in all clone instances, and set the flags `on` in `copy`. */
static void move_role_flags_to_instance(const struct resource *copy, uint32_t off, uint32_t on)
{
    const struct resource *other;

    for (unsigned i = 0; tracks_last_primary(copy->original) &&
                         (other = clone_instance_at(copy->original, i)) != NULL;
         i++)
        role_change_flags(other, off, other == copy ? on : 0);
}

void record_promote_started(const struct resource *copy)
{
    move_role_flags_to_instance(copy, ROLE_NEWEST, ROLE_NEWEST);
    role_change_flags(copy, ROLE_FOLLOWED, 0);
}

void record_new_primary(const struct resource *copy)
{
    move_role_flags_to_instance(copy, ROLE_LAST | ROLE_NEWEST | ROLE_HANDED_OVER,
                                ROLE_LAST | ROLE_NEWEST);
    role_change_flags(copy, ROLE_FOLLOWED, 0);
}

/* -------------------------------------------------------- changes of state */

void clear_stale_secondary_flag(const struct resource *r)
{
    enum { AWAY_MS_MAX = 60000 };
    const struct resource *last = role_has(r, ROLE_FOLLOWED) ? last_primary(r->original) : NULL;

    if (last == NULL)
        return;
    uint64_t written_ms =
        role_has(last, ROLE_PROMOTED) ? resource_cluster(r)->now_ms : last->since_ms;

    if (written_ms > r->since_ms + AWAY_MS_MAX)
        role_change_flags(r, ROLE_FOLLOWED, 0);
}

static void record_instance_demoted(const struct resource *copy, bool gracefully)
{
    if (gracefully && role_has(copy, ROLE_PROMOTED) && role_has(copy, ROLE_LAST))
        role_change_flags(copy, 0, ROLE_HANDED_OVER);
    if (role_has(copy, ROLE_PROMOTED))
        role_change_flags(copy, ROLE_PROMOTED | ROLE_UNSCORED | ROLE_POST_DUE(STEP_PROMOTE),
                          ROLE_POST_DUE(STEP_DEMOTE) | ROLE_DONE(STEP_DEMOTE));
}

static void update_clone_instance_role(const struct resource *copy, enum resource_state from)
{
    /* Keep these flags during a stop: an interrupted start may have left the copy promoted. */
    if (copy->state != RESOURCE_OFFLINE_PENDING)
        role_change_flags(copy, ROLE_MAY_STAY | ROLE_RECOVERS, 0);
    if (copy->state == RESOURCE_ONLINE_PENDING)
        role_change_flags(copy, ROLE_FOUND | ROLE_MANUAL, 0);
    if (copy->state == RESOURCE_ONLINE && !role_has(copy, ROLE_STARTED))
        role_change_flags(copy, 0, ROLE_STARTED | ROLE_POST_DUE(STEP_START));
    if (resource_runs(resource_record(copy)) || from == RESOURCE_FAILED)
        return;
    record_instance_demoted(copy, copy->why.cause == CAUSE_STOPPED_BY_DEMOTE);
    if (role_has(copy, ROLE_CURRENT) && !role_has(last_primary(copy->original), ROLE_HANDED_OVER))
        role_change_flags(copy, ROLE_CURRENT, 0);
    if (role_has(copy, ROLE_STARTED))
        role_change_flags(copy, 0, ROLE_POST_DUE(STEP_STOP) | ROLE_DONE(STEP_STOP));
    role_change_flags(copy,
                      ROLE_STARTED | ROLE_POST_DUE(STEP_START) | ROLE_LISTENS | ROLE_NOTIFY_DUE |
                          ROLE_DEMOTING,
                      cause_ends_lives(copy->why.cause) ? ROLE_LOST : 0);
}

static void promotion_update_roles(const struct resource *p)
{
    const struct resource *copy = promotion_target_instance(p);

    if (p->state == RESOURCE_ONLINE_PENDING)
        role_change_flags(p, ROLE_RESCORED, 0);
    if (p->state == RESOURCE_ONLINE)
        role_get_for_update(p)->elections = 0;
    /* After an unfinished promote, this copy may have commits that the last primary lacks. */
    if (!resource_runs(resource_record(p)) && role_has(copy, ROLE_NEWEST) &&
        !role_has(copy, ROLE_LAST))
        move_role_flags_to_instance(copy, ROLE_HANDED_OVER, 0);
    if (!role_has(copy, ROLE_STARTED))
        return;
    if (p->state == RESOURCE_ONLINE_PENDING && resource_fences_old_primary(copy) &&
        !p->fenced_by_self)
        resource_record(p)->resource.budget_ms = 0;
    /* Give the Promotion at least the clone instance's time to stop (TerminateBudget): the
     * instance's watchdog resets the node only after that time. */
    if (p->state == RESOURCE_ONLINE_PENDING && copy->fenced_by_self &&
        copy->budget_ms > p->budget_ms)
        resource_record(p)->resource.budget_ms = copy->budget_ms;
    if (copy->owes_probe) /* Notify the node: it delays its probe result until the role is known. */
        record_role_change(copy);
    if (p->state == RESOURCE_ONLINE)
        record_new_primary(copy);
    if (p->state == RESOURCE_ONLINE)
        role_change_flags(copy, ROLE_FOUND | ROLE_MANUAL | ROLE_DEMOTING,
                          ROLE_PROMOTED | ROLE_POST_DUE(STEP_PROMOTE));
    else if (resource_is_pending(resource_record(p)))
        role_change_flags(copy, ROLE_DEMOTING,
                          p->state == RESOURCE_OFFLINE_PENDING ? ROLE_DEMOTING : 0);
    else if (!role_has(copy, ROLE_FOUND)) /* An instance found promoted may still be primary. */
        record_instance_demoted(copy,
                                p->state == RESOURCE_OFFLINE && p->why.cause == CAUSE_REPORTED);
}

void role_on_state_change(const struct resource *r, enum resource_state from)
{
    if (clone_definition_of(r) == NULL)
        return;
    /* A stop that interrupts a start must not wait until that start's notifications finish. */
    bool held = resource_is_pending(resource_record(r)) && from != RESOURCE_ONLINE_PENDING;

    role_change_flags(r, ROLE_HELD | ROLE_ACTS, held ? ROLE_HELD : 0);
    if (resource_is_promotion(r))
        promotion_update_roles(r);
    else
        update_clone_instance_role(r, from);
}

/* ---------------------------------------- work scheduled during a command */

static struct roles *roles_get_or_create(struct cluster *c)
{
    if (c->roles == NULL)
        c->roles = xcalloc(1, sizeof *c->roles);
    return c->roles;
}

static void append_resource_id(struct role_ids *ids, uint64_t id)
{
    if (ids->count == ids->size) {
        ids->size = 2 * ids->size + 16;
        ids->items = xrealloc(ids->items, ids->size * sizeof *ids->items);
    }
    ids->items[ids->count++] = id;
}

void schedule_role_update(const struct resource *original)
{
    struct role *role = role_get_or_create(original);

    for (unsigned kind = ROLE_WORK_ELECTION; kind <= ROLE_WORK_STEPS; kind++) {
        if (!role->woken[kind])
            append_resource_id(&roles_get_or_create(resource_cluster(original))->woken[kind],
                               original->id);
        role->woken[kind] = true;
    }
}

void schedule_group_role_updates(const struct group_record *g)
{
    for (unsigned i = 0; g->cluster->sets != NULL && i < g->group.resource_count; i++) {
        const struct resource *original = clone_definition_of(g->group.resources[i]);

        if (original != NULL)
            schedule_role_update(original);
    }
}

bool run_scheduled_role_updates(struct cluster *c, enum role_work kind,
                                void (*work)(struct cluster *, const struct resource *original))
{
    if (c->roles == NULL || c->roles->woken[kind].count == 0)
        return false;
    struct role_ids ids = c->roles->woken[kind];

    c->roles->woken[kind] = (struct role_ids){0};
    for (unsigned i = 0; i < ids.count; i++) {
        struct resource_record *original = find_resource(c, ids.items[i]);

        if (original == NULL)
            continue;
        original->role->woken[kind] = false;
        if (clone_definition_of(&original->resource) != NULL)
            work(c, &original->resource);
    }
    free(ids.items);
    return true;
}

void record_role_change(const struct resource *r)
{
    struct cluster *c = resource_cluster(r);
    struct roles *roles = roles_get_or_create(c);

    if (roles->changes_index != c->index)
        roles->changes.count = 0;
    roles->changes_index = c->index;
    append_resource_id(&roles->changes, r->id);
}

void roles_free(struct roles *roles)
{
    if (roles == NULL)
        return;
    free(roles->woken[ROLE_WORK_ELECTION].items);
    free(roles->woken[ROLE_WORK_STEPS].items);
    free(roles->changes.items);
    free(roles);
}

/* --------------------------------------------------------------- snapshots */

void role_write(const struct resource_record *r, struct field_writer *w)
{
    if (r->role == NULL)
        return;
    field_uint(w, "role", r->role->flags);
    field_uint(w, "step", r->role->step.number);
    field_uint(w, "step_phase", r->role->step.phase);
    field_uint(w, "step_action", r->role->step.action);
    field_uint(w, "elections", r->role->elections);
}

void role_read(struct resource_record *r, struct field_reader *reader)
{
    struct role role = {0};

    if (resource_cluster(&r->resource)->sets == NULL)
        return;
    role.flags = (uint32_t)read_uint(reader, "role", ROLE_FLAGS_ALL);
    role.step.number = read_u32(reader, "step");
    role.step.phase = (enum step_phase)read_uint(reader, "step_phase", STEP_POST);
    role.step.action = (enum step_list)read_uint(reader, "step_action", STEP_PROMOTE);
    role.elections = read_u32(reader, "elections");
    if ((role.flags | role.step.number | role.step.phase | role.step.action | role.elections) != 0)
        *role_get_or_create(&r->resource) = role;
}
