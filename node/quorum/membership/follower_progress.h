/* A leader's table of the servers of the raft configuration: when each one answered last,
 * and how far its log reached then. Pure; all times are boot times. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_FOLLOWER_PROGRESS_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_FOLLOWER_PROGRESS_H

#include <stdint.h>

#include "groupmgr/groupmgr.h"

enum { SERVERS_MAX = 2 * NODES_MAX };

struct follower {
    uint32_t id; /* 0: this entry is free. */
    uint64_t heard_ms;
    /* When the follower last stored new entries, or had all committed ones. A follower whose disk
     * hangs still answers, but does not help to commit. */
    uint64_t wrote_ms;
    uint64_t index;
};

struct follower_progress {
    struct follower all[SERVERS_MAX]; /* All zero at first. */
};

/* Record that follower `id` has the Raft log up to `index`; `committed` is the leader's commit
 * index. A full table evicts the follower that has been silent longest. */
void follower_progress_record(struct follower_progress *f, uint32_t id, uint64_t index,
                              uint64_t committed, uint64_t now_ms);
/* Get the last answer of server `id`; all zero if it never answered. */
struct follower follower_progress_get(const struct follower_progress *f, uint32_t id);

#endif
