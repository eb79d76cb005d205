#include "groupmgr/state/resources/promotion.h"

#include <stdio.h>
#include <string.h>

#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/resources/role.h"

bool resource_is_promotion(const struct resource *r)
{
    return name_equal(r->type, PROMOTION_TYPE);
}

static const struct resource *linked_promotion_or_target(const struct resource *r)
{
    const struct role *role = resource_record(resource_definition(r))->role;

    return role != NULL && role->link != NULL ? &role->link->resource : NULL;
}

const struct resource *resource_promoted_by(const struct resource *r)
{
    return linked_promotion_or_target(r) != NULL && resource_is_promotion(resource_definition(r))
               ? linked_promotion_or_target(r)
               : NULL;
}

const struct resource *resource_promotion(const struct resource *r)
{
    return resource_promoted_by(r) == NULL ? linked_promotion_or_target(r) : NULL;
}

const struct resource *promotion_target_instance(const struct resource *r)
{
    const struct resource *original = resource_promoted_by(r);

    return original != NULL ? clone_instance_on_node(original, r->group->owner) : NULL;
}

const struct resource *promotion_of_instance(const struct resource *copy)
{
    const struct resource *p = resource_promotion(copy);

    if (p != NULL && group_is_set(p->group))
        return clone_instance_on_node(p, copy->group->owner);
    return p != NULL && p->group->owner == copy->group->owner ? p : NULL;
}

bool instance_is_promoted(const struct resource *copy)
{
    return role_has(copy, ROLE_PROMOTED);
}

const struct resource *find_manually_promoted_instance(const struct cluster *c)
{
    for (const struct group_record *g = c->groups; g != NULL; g = g->next) {
        for (unsigned i = 0; i < g->group.resource_count; i++) {
            const struct resource *r = g->group.resources[i];

            if (role_has(r, ROLE_MANUAL) && r->state == RESOURCE_ONLINE &&
                resource_promotion(r) != NULL)
                return r;
        }
    }
    return NULL;
}

static const char *get_promotion_attribute(const char *prefix, const struct resource *original,
                                           uint32_t node)
{
    char name[sizeof OUTDATED_PREFIX + NAME_BYTES_MAX];

    snprintf(name, sizeof name, "%s%s", prefix, original->name);
    return cluster_attribute(group_record(original->group)->cluster, node, name);
}

bool promotion_score(const struct resource *original, uint32_t node, int64_t *ret)
{
    const char *text = get_promotion_attribute(SCORE_PREFIX, original, node);

    return text != NULL && attribute_number(text, ret);
}

bool node_data_is_outdated(const struct resource *original, uint32_t node)
{
    return get_promotion_attribute(OUTDATED_PREFIX, original, node) != NULL;
}

unsigned node_count_outdated_data(const struct cluster *c, uint32_t node)
{
    constexpr size_t prefix_len = sizeof OUTDATED_PREFIX - 1;
    const struct attribute *a;
    unsigned count = 0;

    for (unsigned at = 0; (a = cluster_attribute_at(c, node, at)) != nullptr; at++)
        count += strncmp(a->name, OUTDATED_PREFIX, prefix_len) == 0 &&
                 cluster_resource_by_name(c, a->name + prefix_len) != nullptr;
    return count;
}

bool instance_may_stay_promoted(const struct resource *copy)
{
    return role_has(copy, ROLE_MAY_STAY);
}

bool instance_may_recover_as_primary(const struct resource *copy)
{
    return role_has(copy, ROLE_RECOVERS);
}

static unsigned max_running_instances(const struct group *g)
{
    if (!group_is_set(g))
        return 1;
    return g->copies < g->member_count ? g->copies : g->member_count;
}

struct copy_meta copy_meta(const struct resource *copy)
{
    const struct group *set = group_definition(copy->group);
    const struct resource *p = resource_promotion(copy);
    struct copy_meta meta = {.clone_max = max_running_instances(set)};

    for (unsigned i = 0; i < set->member_count; i++)
        meta.clone += set->members[i]->owner < copy->group->owner;
    if (p != NULL)
        meta.promoted_max = max_running_instances(p->group);
    if (meta.promoted_max > meta.clone_max)
        meta.promoted_max = meta.clone_max;
    return meta;
}

/* ----------------------------------------- clone actions and notifications */

const char *notification_list_name(enum step_list list)
{
    static const char *const names[STEP_LIST_COUNT] = {"demote", "stop",  "start",  "promote",
                                                       "master", "slave", "active", "inactive"};

    return names[list];
}

const char *step_phase_name(enum step_phase phase)
{
    static const char *const names[] = {"none", "pre", "action", "post"};

    return names[phase];
}

struct copy_step current_clone_action(const struct resource *r)
{
    const struct resource *original = clone_definition_of(r);
    const struct role *role = original != NULL ? resource_record(original)->role : NULL;

    return role != NULL ? role->step : (struct copy_step){0};
}

bool resource_awaits_clone_step(const struct resource *r)
{
    return role_has(r, ROLE_HELD) &&
           (r->state == RESOURCE_ONLINE_PENDING || (!r->terminate && !r->fail_requested));
}

bool instance_needs_notification(const struct resource *copy)
{
    return role_has(copy, ROLE_NOTIFY_DUE);
}

static bool instance_is_in_notification_list(const struct resource *copy, enum step_list list)
{
    if (list == STEP_SLAVE && resource_promotion(copy) == NULL)
        return false;
    if (list < STEP_ACTIVE)
        return role_has(copy, ROLE_LISTED(list));
    return role_has(copy, ROLE_LISTED(STEP_MASTER) | ROLE_LISTED(STEP_SLAVE)) ==
           (list == STEP_ACTIVE);
}

unsigned get_notification_list(const struct resource *r, enum step_list list,
                               const struct resource *ret[NODES_MAX])
{
    const struct resource *original = clone_definition_of(r), *copy;
    const struct cluster *c = group_record(r->group)->cluster;
    unsigned count = 0;

    for (unsigned i = 0; original != NULL && i < c->node_count; i++)
        if ((copy = clone_instance_on_node(original, c->nodes[i]->node.id)) != NULL &&
            instance_is_in_notification_list(copy, list))
            ret[count++] = copy;
    return count;
}

const struct resource *resource_blocking_clone_step(const struct resource *r)
{
    const struct resource *original = clone_definition_of(r), *copy;
    enum step_phase phase = current_clone_action(r).phase;

    for (unsigned i = 0; phase != STEP_NONE && (copy = clone_instance_at(original, i)) != NULL;
         i++) {
        if (role_has(copy, phase == STEP_ACTION ? ROLE_ACTS : ROLE_NOTIFY_DUE))
            return copy;
        if (phase == STEP_ACTION && role_has(promotion_of_instance(copy), ROLE_ACTS))
            return promotion_of_instance(copy);
    }
    return NULL;
}

const uint64_t *resources_changed_by_clone_steps(const struct cluster *c, unsigned *ret_count)
{
    bool any = c->roles != NULL && c->roles->changes_index == c->index;

    if (c->shown != nullptr) {
        *ret_count = c->shown->clone_count;
        return c->shown->clones;
    }
    *ret_count = any ? c->roles->changes.count : 0;
    return any ? c->roles->changes.items : NULL;
}
