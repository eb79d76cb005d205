/* Shared by salvage.c (the steps), salvage_replay.c (child processes) and salvage_copy.c. */
#ifndef HOLDFAST_NODE_SALVAGE_PRIVATE_H
#define HOLDFAST_NODE_SALVAGE_PRIVATE_H

#include <stdint.h>

#include "consensus/offline_log.h"

struct replay_node {
    const char *name, *disk;
    uint32_t id, epoch;
};

enum replay_end {
    REPLAY_DONE,
    REPLAY_REFUSED,  /* The child could not apply the log, and has printed why. */
    REPLAY_SNAPSHOT, /* The child crashed while reading the snapshot. */
    REPLAY_ENTRY,    /* The child crashed while applying `entry`. */
    REPLAY_RECOVERY, /* The child crashed in the simulated recovery or snapshot. */
};

struct replay_result {
    enum replay_end end;
    uint64_t entry;
    char how[96]; /* How it crashed, such as "crashes with signal 6 (Aborted)". */
};

/* In a child process, replay the Raft log up to entry `last`, then simulate `cluster recover`. */
struct replay_result salvage_replay(const struct offline_log *log, const struct replay_node *node,
                                    uint64_t last);
/* Print the commands from entry `first` to `last`, without renewals of leases: at most `lines`,
 * those nearest to `last`. A child process reads them, since reading may be what crashes. */
void salvage_list_log(const struct offline_log *log, uint64_t first, uint64_t last, unsigned lines);

/* Copy the node's data to a new directory in `dir`. Returns 0 with its path, or a code with the
 * reason; the caller frees *ret_text. */
[[nodiscard]] uint32_t salvage_back_up_data(const char *dir, char **ret_text);

#endif
