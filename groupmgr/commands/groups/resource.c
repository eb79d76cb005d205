/* Creates, deletes and configures resources, and makes them fail on request. */
#include "groupmgr/commands/groups/resource.h"

#include <stdlib.h>

#include "groupmgr/commands/groups/persistent.h"
#include "groupmgr/commands/groups/possible_owners.h"
#include "groupmgr/commands/groups/promotions.h"
#include "groupmgr/commands/handlers.h"
#include "groupmgr/rules/calls/locking.h"
#include "groupmgr/rules/manual_starts.h"
#include "groupmgr/rules/recovery/failure.h"
#include "groupmgr/state/kept_offline.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/continuation.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/resources/held_guest.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/resource_claim.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/settings/in_force.h"
#include "groupmgr/state/settings/property.h"
#include "groupmgr/state/settings/settings_text.h"
#include "groupmgr/state/settings/type_descriptions.h"
#include "groupmgr/state/transition.h"

static uint32_t resource_create_check(struct cluster *c, const struct command *cmd,
                                      struct reply *reply)
{
    if (find_group_by_name(c, cmd->settings.group) == NULL)
        return refuse_unknown(reply, ERROR_GROUP_NOT_FOUND, cmd->settings.group);
    const struct resource_record *namesake = find_resource_by_name(c, cmd->name);

    if (namesake != NULL && name_equal(namesake->resource.group->name, cmd->settings.group))
        return refuse(reply, ERROR_OBJECT_ALREADY_EXISTS, "%s", cmd->name);
    if (namesake != NULL)
        return refuse(reply, ERROR_OBJECT_ALREADY_EXISTS,
                      "%s is in group %s, and resource names are unique across all groups",
                      cmd->name, namesake->resource.group->name);
    if (!name_may_be_given(cmd->name, GUID_RESOURCE))
        return refuse(reply, ERROR_INVALID_NAME, "name of the resource");
    if (!name_is_valid(cmd->settings.type))
        return refuse(reply, ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, "a resource needs a type");
    if (c->resource_count >= RESOURCES_MAX)
        return refuse(reply, ERROR_CLUSTER_MAXNUM_OF_RESOURCES_EXCEEDED, "%u resources",
                      (unsigned)RESOURCES_MAX);
    return resource_properties_check(c, NULL, &cmd->settings.properties, reply);
}

uint32_t apply_resource_create(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    uint32_t code = resource_create_check(c, cmd, reply);
    struct resource_record *r;

    if (code != 0)
        return code;
    r = resource_insert(c, c->index, cmd->name, cmd->settings.type,
                        find_group_by_name(c, cmd->settings.group));
    type_description_ref(c, r->resource.type);
    description_store(c, r->resource.type, cmd->settings.described.data,
                      cmd->settings.described.len);
    r->resource.since_ms = c->now_ms;
    r->resource.why = make_change_reason(c, CAUSE_CREATED);
    resource_properties_set(c, r, &cmd->settings.properties);
    disk_assign_group_tag(c, r);
    state_paths_name_directory(c, r);
    promotion_attach(c, r);
    keep_new_resource_offline(c, r);
    resource_settings_changed(c, r);
    resource_note(c, r, CAUSE_CREATED);
    group_touch(c, group_record(r->resource.group), CAUSE_CREATED);
    return 0;
}

/* Get the oldest dependent, since the order of r->dependents differs between replicas. */
static const struct resource *first_dependent(const struct resource_record *r)
{
    const struct resource *first = NULL;

    for (unsigned i = 0; i < r->dependent_count; i++)
        if (first == NULL || r->dependents[i]->resource.id < first->id)
            first = &r->dependents[i]->resource;
    return first;
}

uint32_t refuse_if_resource_has_dependent(const struct resource_record *r, struct reply *reply)
{
    const struct resource *dependent = first_dependent(r);

    if (dependent == NULL)
        return 0;
    return refuse(reply, ERROR_DEPENDENT_RESOURCE_EXISTS, "%s depends on %s", dependent->name,
                  r->resource.name);
}

uint32_t resource_delete_check(const struct resource_record *r, const struct command *cmd,
                               struct reply *reply)
{
    const struct group *g = r->resource.group;
    uint32_t code = refuse_if_resource_has_dependent(r, reply);

    if (code != 0)
        return code;
    if (resource_is_pending(r))
        return refuse(reply, ERROR_INVALID_STATE, "%s is pending", r->resource.name);
    if (resource_runs(r))
        return refuse(reply, ERROR_RESOURCE_ONLINE, "%s", r->resource.name);
    if (operation_runs(&g->operation))
        return refuse(reply, ERROR_INVALID_STATE, "%s: %s under way", g->name,
                      operation_kind_name(g->operation.kind));
    if (resource_is_locked(&r->resource) && !cmd->ignore_locked)
        return refuse_if_locked(&r->resource, reply);
    if (resource_is_saved(&r->resource) && !cmd->discard_state)
        return refuse(
            reply, ERROR_INVALID_STATE,
            "%.100s has a saved state, which would be lost: resume it first, or delete it "
            "with --discard-state (in programs: discard_state, or DestroyClusterGroup)",
            r->resource.name);
    return 0;
}

void resource_delete(struct cluster *c, struct resource_record *r)
{
    struct group_record *g = group_record(r->resource.group);

    group_settings_changed(c, g);
    locks_lose(c, r);
    resource_note(c, r, CAUSE_DELETED);
    group_touch(c, g, CAUSE_DELETED);
    if (r->resource.disk.reserved != NULL) /* The release that follows must not hit a new start. */
        assign_fencing_token(c, g);
    type_description_unref(c, r->resource.type);
    promotion_detach(c, r);
    resource_remove(c, r);
    account_follow_guests(c, g);
}

uint32_t apply_resource_delete(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct group_record *g;
    struct resource_record *r;
    uint32_t code = resource_find(c, cmd->name, reply, &r);

    if (code == 0)
        code = resource_delete_check(r, cmd, reply);
    if (code != 0)
        return code;
    g = group_record(r->resource.group);
    for (unsigned i = 0; code == 0 && i < g->group.member_count; i++)
        code = resource_delete_check(
            resource_record(clone_instance_in_member(&r->resource, g->group.members[i])), cmd,
            reply);
    if (code != 0)
        return code;
    for (unsigned i = 0; i < g->group.member_count; i++)
        resource_delete(
            c, resource_record(clone_instance_in_member(&r->resource, g->group.members[i])));
    resource_delete(c, r);
    return 0;
}

/* Like resource_properties_set(), but keep the old values that still matter. */
static bool properties_change(const struct cluster *c, struct resource_record *r,
                              const struct property_list *list)
{
    bool for_handler;

    if (!resource_runs(r))
        return resource_properties_set(c, r, list);
    running_values_save(c, r, list);
    state_paths_add(r);
    for_handler = resource_properties_set(c, r, list);
    state_paths_add(r);
    running_values_prune(c, r);
    return for_handler;
}

/* Refuse another Domain for a held guest. `list` has passed resource_properties_check(). */
static uint32_t check_held_domain_stays(const struct resource_record *r,
                                        const struct property_list *list, struct reply *reply)
{
    for (unsigned i = 0; r->held != NULL && i < list->count; i++) {
        const struct property *p = &list->items[i];

        if (name_equal(p->name, "Domain") &&
            (p->type != PROPERTY_SZ || p->text == NULL || strcmp(p->text, r->held->domain) != 0))
            return refuse(reply, ERROR_INVALID_STATE,
                          "Domain follows the definition that the cluster holds: change its <name> "
                          "with `holdfast guest edit`, or hand the guest back with `holdfast guest "
                          "release`");
    }
    return 0;
}

uint32_t apply_resource_set(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r;
    uint32_t code = resource_find(c, cmd->name, reply, &r);
    bool for_handler;

    if (code == 0)
        code = resource_properties_check(c, r, &cmd->settings.properties, reply);
    if (code == 0)
        code = disk_settings_check(r, &cmd->settings.properties, reply);
    if (code == 0)
        code = check_held_domain_stays(r, &cmd->settings.properties, reply);
    if (code == 0 && cmd->settings.has_owners)
        code = owners_check(c, r, &cmd->settings.owners, reply);
    if (code == 0)
        code = planned_start_check(c, cmd, reply);
    if (code == 0)
        code = check_desired_state_change(group_record(r->resource.group), cmd, reply);
    if (code != 0)
        return code;
    store_resource_desired_state(c, r, cmd);
    if (cmd->settings.has_owners)
        owners_set(c, r, &cmd->settings.owners);
    description_store(c, r->resource.type, cmd->settings.described.data,
                      cmd->settings.described.len);
    if (resource_may_still_run(&r->resource) || instance_continues_on_lost_node(&r->resource))
        preserve_running_claim(r);
    disk_on_settings_change(r, &cmd->settings.properties);
    const struct resource old = r->resource;
    for_handler = properties_change(c, r, &cmd->settings.properties);
    promotion_attach(c, r);
    if (!command_sets_only_desired_state(cmd)) {
        refusals_clear(c, r); /* With new settings, the handler may accept nodes that it refused. */
        recheck_group_alternatives(c, r->resource.group, CAUSE_CONFIGURED);
    }
    resource_settings_changed(c, r);
    resource_note_text(c, r, CAUSE_CONFIGURED,
                       list_changed_setting_names(cmd, &(struct phrase){0}));
    recovery_replan(c, r, &old);
    note_possible_manual_starts(c, group_record(r->resource.group));
    /* A running handler keeps the settings that it was started with. */
    return for_handler && resource_runs(r) ? ERROR_RESOURCE_PROPERTIES_STORED : 0;
}

uint32_t apply_resource_fail(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r;
    uint32_t code = resource_find(c, cmd->name, reply, &r);

    if (code != 0)
        return code;
    if (!resource_runs(r))
        return refuse(reply, ERROR_INVALID_STATE, "%s is %s", r->resource.name,
                      resource_state_name(r->resource.state));
    if (r->resource.fail_requested)
        return 0;
    if (r->resource.state == RESOURCE_ONLINE_PENDING && resource_awaits_clone_step(&r->resource)) {
        /* The owner has begun nothing, and must not promote a copy only to fail it. */
        resource_fails(c, r, CAUSE_FAILED, ERROR_RESOURCE_FAILED, "failed on request");
        return 0;
    }
    /* Only request the failure: the owner carries it out, and only its report says that nothing of
     * the resource runs any more. */
    r->resource.fail_requested = true;
    resource_note(c, r, CAUSE_REQUESTED_FAIL);
    return 0;
}
