/* Remembers recent `resource unlock` commands, since the cluster state does not record why a lock
 * is gone. A client retakes a lock that it lost in a failover, but must not retake one that was
 * released on purpose. Kept in memory only. Pure. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_RECENT_UNLOCKS_H
#define HOLDFAST_NODE_CALLS_SERVER_RECENT_UNLOCKS_H

#include "groupmgr/groupmgr.h"

enum { RECENT_UNLOCKS_MAX = 1024 }; /* When full, the oldest unlock is replaced. */

struct recent_unlock {
    uint64_t index, resource;
    uint64_t lock; /* 0: all locks. */
    bool by_service;
};

struct recent_unlocks { /* A zeroed struct is valid. */
    struct recent_unlock all[RECENT_UNLOCKS_MAX];
    unsigned next;
};

void recent_unlocks_record(struct recent_unlocks *u, const struct cluster *c,
                           const struct command *cmd, const struct reply *reply);
/* Return whether a recent unlock has released the lock with id `lock` of the resource `r`.
 * `of_service` says that the resource's own service held the lock. */
bool lock_was_recently_released(const struct recent_unlocks *u, const struct resource *r,
                                uint64_t lock, bool of_service);

#endif
