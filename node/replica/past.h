/* Makes the state as it was at an index or a time, from the snapshots and the log that raft's
 * folder still holds. The log is applied again by the same code, so the state is the same,
 * including the causes.
 *
 * The past reaches as far back as the kept snapshots and the log after them: at least the last 8192
 * entries (consensus/storage/retention.h). Blocks: call it on a thread of the pool. It shares
 * nothing with the running replica. */
#ifndef HOLDFAST_NODE_REPLICA_PAST_H
#define HOLDFAST_NODE_REPLICA_PAST_H

#include <stdint.h>

#include "groupmgr/groupmgr.h"

struct story_log;

/* The moment that is asked for. Of the two conditions, the one that is met first counts. */
struct past_moment {
    uint64_t index;    /* This command is the last one applied; UINT64_MAX: any. */
    uint64_t stamp_ms; /* No command with a later stamp; UINT64_MAX: any. */
};

/* Make the state of the moment `at`. `limit` is the index that the running replica has applied,
 * since entries after it on the disk may not be committed; UINT64_MAX: read those, too. Returns 0
 * with *ret, which the caller frees; ERROR_NOT_FOUND if the moment is not kept any more or has not
 * come yet; ERROR_RETRY; or a code as history_read(). The caller frees *ret_why for all codes but
 * 0. If `ret_story_log` is not NULL, it gets the stories since the snapshot that the state was made
 * from; the caller frees them, too. */
[[nodiscard]] uint32_t past_read(const char *dir, struct past_moment at, uint64_t limit,
                                 struct cluster **ret, struct story_log **ret_story_log,
                                 char **ret_why);
/* Advance the time of `past` toward `at`, if the log has rested for `ms` after it, from `from_ms`
 * on. past_read() does this for the rests that have ended. */
void past_pass_rest(struct cluster *past, struct past_moment at, uint64_t from_ms, uint64_t ms);

#endif
