/* Lets this node go on without a majority that is lost for good (`holdfast cluster recover`).
 *
 * The operator's confirmation is written to a file. The next start carries out the recovery, in
 * stages:
 *
 *   0  nothing                 the old cluster, without quorum
 *   1  DATA/recover is there   -> the daemon ends, and is started again
 *   2  a lease was waited out  -> `begun` is written into the file
 *   3  raft's configuration is this node alone: it leads at once
 *   4  COMMAND_CLUSTER_RECOVER is committed: the new epoch, without the others
 *   5  DATA/epoch has it
 *   6  DATA/recover is gone    the new cluster
 *
 * Until stage 2 is complete, a confirmation is valid for one minute, and only in the same boot.
 * After that time a majority may have come back and continued, for example while this machine was
 * off or the daemon failed to start. So an expired file is removed, and the node takes part as
 * before.
 *
 * A crash at any point leads to the old cluster or to the new one, never to a third. Invariant: the
 * file is there from stage 1 until stage 5 is durable, unless it was too old for stage 2. Each
 * start that finds the file begins again at stage 2. Each stage can be done twice: stage 2 waits
 * again, stage 3 forces the same configuration after the last entry, the state machine refuses
 * stage 4 for an epoch that it already has, and the remaining stages only write or remove a file.
 * Until stage 6 no other node takes part. This node uses the new epoch from the moment its daemon
 * starts and finds the file. Only a leader that has applied stage 4 can add a server, and it does
 * so in a later turn of its loop than stages 5 and 6. If DATA/epoch has already reached the epoch
 * of the file, the file is removed and forces nothing.
 *
 * Why nothing of the old epoch runs beside what the new one starts (docs/internals/consistency.md):
 * a lease ends L after the last request that was granted. This node's former process ended before
 * stage 2. After that process ended, no request was granted with this node's help. None was granted
 * without this node either, since the majority was already lost. Stage 2 is as long as a leader
 * waits before it declares a silent node down. Loop thread, except recovery_open(). */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_RECOVERY_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_RECOVERY_H

#include <stdint.h>

#include "groupmgr/groupmgr.h"

struct relay;
struct data_dir;

struct recovery {
    const char *data_dir;      /* Borrowed. */
    struct data_dir *folder;   /* Borrowed. */
    uint32_t epoch;            /* The epoch that this node tells the others, from its start on. */
    bool pending;              /* A recovery is to be done, and not at stage 6 yet. */
    uint32_t lease_ms;         /* The longest lease of the old epoch; 0: not told. */
    uint32_t highest;          /* The highest id in the configuration that is given up. */
    bool salvaged;             /* The log was cut off in the folder's epoch: salvage.h. */
    bool proposed;             /* Stage 4 is under way. */
};

/* Read whether a recovery is to be done. If so, block for a lease: for `lease_ms`, as in this
 * node's configuration file, or for the longest lease of the old epoch if that is longer. Returns
 * 0, or a code with *ret_why (to free). */
[[nodiscard]] uint32_t recovery_open(const char *data_dir, struct data_dir *folder,
                                     unsigned lease_ms, struct recovery *ret, char **ret_why);
/* Stage 1: the next start begins `epoch`. `lease_ms` is the longest lease of the cluster as it is.
 * If this returns 0 the confirmation is durable; else nothing will be done. */
[[nodiscard]] uint32_t recovery_confirm(const char *data_dir, uint32_t epoch, uint32_t highest,
                                        uint32_t lease_ms);
/* Note that entries are about to be cut off that this node has acknowledged. From then on it must
 * not take part until it begins a new epoch. Returns 0 once that is durable, or a code. */
[[nodiscard]] uint32_t recovery_note_salvage(const struct data_dir *folder);
/* End of stage 2, at the last moment before stage 3. Returns as recovery_open(). */
[[nodiscard]] uint32_t recovery_begin(const struct recovery *r, char **ret_why);

/* This node leads: begin stage 4, if a recovery is to be done. */
void recovery_on_lead(struct recovery *r, struct relay *relay, uint32_t self);
/* A command was applied, and the state is now in epoch `reached`: do stages 5 and 6 if that is the
 * new one. Returns 0, or an error code if the folder could not be written. After an error the
 * daemon must not go on. */
[[nodiscard]] uint32_t recovery_on_command(struct recovery *r, const struct command *cmd,
                                           uint32_t reached);

#endif
