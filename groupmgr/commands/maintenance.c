/* Maintenance of a resource: an operator works on the service that the resource runs. Failures of
 * the resource are noted, but not acted upon. */
#include "groupmgr/commands/handlers.h"
#include "groupmgr/rules/failure.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/transition.h"

enum { MAINTENANCE_END = 0, MAINTENANCE_BEGIN = 1 };

static void maintenance_begin(struct cluster *c, struct resource_record *r)
{
    r->resource.maintenance = true;
    resource_note(c, r, CAUSE_MAINTENANCE_BEGUN);
}

static void maintenance_end(struct cluster *c, struct resource_record *r)
{
    r->resource.maintenance = false;
    resource_note(c, r, CAUSE_MAINTENANCE_ENDED);
    /* Recover the resource from a failure during maintenance. */
    resource_recover(c, r);
    group_touch(c, group_record(r->resource.group), CAUSE_MAINTENANCE_ENDED);
}

uint32_t apply_resource_maintenance(struct cluster *c, const struct command *cmd,
                                    struct reply *reply)
{
    struct resource_record *r = find_resource_by_name(c, cmd->name);
    bool begin = cmd->maintenance.on == MAINTENANCE_BEGIN;

    if (!begin && cmd->maintenance.on != MAINTENANCE_END)
        return refuse(reply, ERROR_INVALID_PARAMETER, "flags 0x%x", cmd->maintenance.on);
    if (r == NULL)
        return refuse(reply, ERROR_RESOURCE_NOT_FOUND, "%s", cmd->name != NULL ? cmd->name : "");
    if (begin == r->resource.maintenance)
        return 0;
    if (begin && r->resource.state != RESOURCE_ONLINE)
        return refuse(reply, ERROR_RESOURCE_NOT_ONLINE, "%s is %s", r->resource.name,
                      resource_state_name(r->resource.state));
    if (!begin && resource_is_pending(r))
        return refuse(reply, ERROR_INVALID_STATE, "%s is pending", r->resource.name);
    if (begin)
        maintenance_begin(c, r);
    else
        maintenance_end(c, r);
    return 0;
}
