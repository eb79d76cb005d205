/* The file DATA/tiebreaker: this node's round (round.h), and a copy of the setting. The copy lets a
 * node claim its round after a boot, when it has no state yet. It may hold the bucket's key.
 *
 * The round lies in the file's first sector, and is changed in place, so that a node can win even
 * if its disk is full. A copy-on-write file system, such as btrfs or ZFS, still needs space for
 * that. A torn write shows in the checksum, and the node then knows no round.
 *
 * All functions block for as long as the disk takes. Any thread. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_RECORD_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_RECORD_H

#include "groupmgr/state/nodes/tiebreaker.h"
#include "node/quorum/witness/pair/round.h"

struct record_file {
    struct round_record round;
    uint64_t since_ms; /* Wall clock at which the round got its outcome. */
    struct tiebreaker_setting setting;
};

/* Returns 0, ERROR_FILE_NOT_FOUND, ERROR_FILE_CORRUPT, or the code of a failed read. */
[[nodiscard]] uint32_t record_file_read(const char *data_dir, struct record_file *ret);
/* Write the whole file. Once this returns 0 it is durable. After an error, the disk has the former
 * file or the new one. */
[[nodiscard]] uint32_t record_file_create(const char *data_dir, const struct record_file *file);
/* Like record_file_create(), for a file whose setting has not changed. */
[[nodiscard]] uint32_t record_file_update(const char *data_dir, const struct record_file *file);
[[nodiscard]] uint32_t record_file_remove(const char *data_dir);

#endif
