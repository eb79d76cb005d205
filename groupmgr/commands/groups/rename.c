/* Renames groups and resources. Everything refers to them by their ids, except the log of a
 * service, which its node keeps under the name of the resource. So a resource can be renamed only
 * while nothing of it runs, and then begins a new log. */
#include <stdio.h>
#include <string.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/rules/calls/locking.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/transition.h"

enum { WAS_BYTES = NAME_BYTES_MAX + 16 };

static uint32_t rename_check(const struct command *cmd, enum guid_kind kind, bool is_free,
                             struct reply *reply)
{
    if (!name_may_be_given(cmd->rename.new_name, kind))
        return refuse(reply, ERROR_INVALID_NAME, "the new name of %s", cmd->name);
    return is_free ? 0 : refuse(reply, ERROR_OBJECT_ALREADY_EXISTS, "%s", cmd->rename.new_name);
}

uint32_t apply_group_rename(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct group_record *g = find_group_by_name(c, cmd->name);
    const struct group_record *namesake = find_group_by_name(c, cmd->rename.new_name);
    char was[WAS_BYTES];
    uint32_t code;

    if (g == NULL)
        return refuse_unknown(reply, ERROR_GROUP_NOT_FOUND, cmd->name);
    code = rename_check(cmd, GUID_GROUP, namesake == NULL || namesake == g, reply);
    if (code != 0 || strcmp(g->group.name, cmd->rename.new_name) == 0)
        return code;
    snprintf(was, sizeof was, "name was %s", g->group.name);
    group_rename(c, g, cmd->rename.new_name);
    group_settings_changed(c, g);
    record_group_name_freed(c);
    group_note(c, g, CAUSE_RENAMED, was);
    return 0;
}

/* Get `r`, or an instance of it, if it is locked; else NULL. A holder renews its lock by name. */
static const struct resource *find_lock_blocking_rename(const struct resource *r)
{
    for (unsigned i = 0; i < r->group->member_count; i++) {
        const struct resource *copy = clone_instance_in_member(r, r->group->members[i]);

        if (resource_is_locked(copy))
            return copy;
    }
    return resource_is_locked(r) ? r : NULL;
}

uint32_t apply_resource_rename(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r = find_resource_by_name(c, cmd->name);
    const struct resource_record *namesake = find_resource_by_name(c, cmd->rename.new_name);
    uint32_t code;

    if (r == NULL)
        return refuse_unknown(reply, ERROR_RESOURCE_NOT_FOUND, cmd->name);
    code = rename_check(cmd, GUID_RESOURCE, namesake == NULL || namesake == r, reply);
    if (code != 0 || strcmp(r->resource.name, cmd->rename.new_name) == 0)
        return code;
    if (resource_fences_old_primary(&r->resource))
        return refuse(reply, ERROR_NOT_SUPPORTED,
                      "%s cannot be renamed: its record and its %s go by its name",
                      r->resource.name,
                      resource_is_mirror(&r->resource) ? "attributes" : "data directory");
    if (resource_runs(r))
        return refuse(reply, ERROR_RESOURCE_ONLINE, "%s: take it offline first", r->resource.name);
    if (refuse_if_locked(find_lock_blocking_rename(&r->resource), reply) != 0)
        return ERROR_CLUSTER_RESOURCE_LOCKED_STATUS;
    char was[WAS_BYTES];
    snprintf(was, sizeof was, "name was %s", r->resource.name);
    resource_rename(c, r, cmd->rename.new_name);
    resource_settings_changed(c, r);
    for (unsigned i = 0; i < r->dependent_count; i++)
        resource_settings_changed(c, r->dependents[i]); /* Their dependency expressions name `r`. */
    resource_note_text(c, r, CAUSE_RENAMED, was);
    return 0;
}
