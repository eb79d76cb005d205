#include "groupmgr/commands/handlers.h"

/* cluster_apply() has already advanced the time and run the timers. */
uint32_t apply_tick(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    (void)c, (void)cmd, (void)reply;
    return 0;
}
