/* Simulated nodes have no libvirt (node/calls/guests/sync_schedule.h). */
#include "node/calls/guests/sync_schedule.h"

struct sync_schedule *sync_schedule_open(const struct standby_config *config,
                                         struct guest_tasks *tasks)
{
    (void)config;
    (void)tasks;
    return NULL;
}

void sync_schedule_close(struct sync_schedule *s)
{
    (void)s;
}

void sync_schedule_free(struct sync_schedule *s)
{
    (void)s;
}

void sync_schedule_on_command(struct sync_schedule *s, const struct command *cmd)
{
    (void)s;
    (void)cmd;
}
