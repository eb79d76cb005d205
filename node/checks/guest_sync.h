/* CHECK_DEFINITIONS: decides when this node runs the driver's task "sync" for a held guest
 * (groupmgr/state/resources/held_guest.h). That task hands in libvirt's edits, defines the guest on
 * its owner, and undefines it elsewhere.
 *
 * A task runs at once when the state gives this node something to do, above all when a new owner
 * waits for it to give up. Edits that libvirt has are found by routine tasks. At most one of these
 * begins each second, so with many guests each has its turn less often. No start depends on them.
 *
 * What the tasks find wrong goes to the health warnings of all nodes. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_GUEST_SYNC_H
#define HOLDFAST_NODE_CHECKS_GUEST_SYNC_H

#include "node/checks/queue.h"

struct guest_sync {
    /* The role of this node for the guest. */
    enum guest_role {
        GUEST_ROLE_UNKNOWN,
        GUEST_ROLE_NONE,     /* The node must leave the guest alone. */
        GUEST_ROLE_RUNS_IT,  /* The driver syncs, but learns of a new version only after seconds. */
        GUEST_ROLE_KEEPS_IT, /* The node owns the guest, which is not online. */
        GUEST_ROLE_FORMER_OWNER, /* The node is still `defined_on`. */
        GUEST_ROLE_OTHER,
    } role;
    uint64_t version;
    bool is_urgent;
    uint64_t finished_ms; /* When the last task ended; 0: none has run. */
};

bool guest_sync_covers(const struct node *self, const struct resource *r);
enum check_need guest_sync_need(struct check_job *job, const struct resource *r);
void guest_sync_run(struct check_job *job, const struct resource *r);
void guest_sync_release(struct check_job *job);
/* Start the tasks that `cmd`, which has just been applied, has made urgent. */
void guest_sync_on_command(struct standby *s, const struct command *cmd);

#endif
