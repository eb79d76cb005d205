#include "groupmgr/early_check.h"

#include "groupmgr/commands/groups/possible_owners.h"
#include "groupmgr/commands/management.h"
#include "groupmgr/state/resources/double_run.h"

uint32_t cluster_precheck_command(struct cluster *c, const struct command *cmd, struct reply *ret)
{
    uint32_t code = 0;

    /* A repeated API call gets its first reply again, whatever has happened since. */
    if (cmd->client != 0 && cluster_knows_call(c, cmd->client, cmd->seq))
        return 0;
    if (c->level < DOUBLE_RUN_LEVEL && !cmd->risk_running_twice)
        code = double_run_check(c, cmd, ret);
    if (code == 0 && c->level < PLANNED_START_LEVEL)
        code = planned_start_check(c, cmd, ret);
    if (code == 0 && c->level < OBSERVED_OFFLINE_LEVEL)
        code = check_offline_can_stop(c, cmd, ret);
    if (code != 0)
        ret->code = code;
    return code;
}
