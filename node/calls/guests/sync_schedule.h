/* Decides when this node runs the driver's task "sync" for a held guest
 * (groupmgr/state/resources/held_guest.h). That task hands in libvirt's edits, defines the guest on
 * its owner, and undefines it elsewhere.
 *
 * A task runs at once when the state gives this node something to do, above all when a new owner
 * waits for it to give up. Edits that libvirt has are found by routine tasks. At most one of these
 * begins each second, so with many guests each has its turn less often. No start depends on them.
 *
 * What the tasks find wrong goes to the health warnings of all nodes. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_GUESTS_SYNC_SCHEDULE_H
#define HOLDFAST_NODE_CALLS_GUESTS_SYNC_SCHEDULE_H

#include "node/calls/guests/tasks.h"

struct command;
struct sync_schedule;

/* `config` is copied. `tasks` is borrowed until sync_schedule_close(). */
struct sync_schedule *sync_schedule_open(const struct standby_config *config,
                                         struct guest_tasks *tasks);
void sync_schedule_close(struct sync_schedule *s);
void sync_schedule_free(struct sync_schedule *s); /* Call after the event loop has exited. */
/* Call this after `cmd` has been applied. `s` may be NULL. */
void sync_schedule_on_command(struct sync_schedule *s, const struct command *cmd);

#endif
