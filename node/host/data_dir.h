/* A node's data directory: its layout, its lock, its identity.
 *
 *   raft/       the log            lock         held by the running daemon
 *   resources/  resources' logs    identity     32 hex digits, made once
 *   monitor.*   the monitor        pid          of the running daemon
 *   marks       generation_file.h       peers        peers_file.h
 *   member      own_id.h           diverged     why this copy must not be used
 *   rejoin      own_id.h           old-TIME/    set aside by `node join --replace`
 *   epoch       see below          recover      what recovery.h is about to do
 *   keys/       key_store.h        doubted      divergence_retry.h
 *   secured     key_store.h        mirrors/     resources/types/mirror/instance.h
 *
 * The identity is made at random when the directory is first used, and the cluster knows it. A node
 * that comes back under an old name with an emptied disk has forgotten its votes and what it
 * acknowledged, and is refused.
 *
 * The epoch (consensus/storage/epoch.h) is fixed before the node takes part: when it joins, or when
 * it is the node that recovers the cluster. A node whose state is still empty must know its epoch,
 * or it could vote for a node of a former epoch. So the epoch has a file of its own. If that file
 * is missing, the node is in the first epoch. */
#ifndef HOLDFAST_NODE_HOST_DATA_DIR_H
#define HOLDFAST_NODE_HOST_DATA_DIR_H

#include <stdint.h>

struct data_dir;

/* Make what is missing, take the lock, read the identity. Returns 0, or a code with *ret_why (to
 * free), which says what is wrong. A refused directory keeps no `pid` of a former daemon. */
[[nodiscard]] uint32_t data_dir_open(const char *data_dir, struct data_dir **ret, char **ret_why);
void data_dir_close(struct data_dir *d); /* Removes `pid`. NULL is fine. */

/* Make the file `lock` again after it has vanished, and lock it. Returns 0 or a code. Any thread.
 */
[[nodiscard]] uint32_t data_dir_lock_again(struct data_dir *d);

const char *data_dir_disk(const struct data_dir *d);
const char *data_dir_raft_dir(const struct data_dir *d);

uint32_t data_dir_epoch(const struct data_dir *d);
/* Store `epoch`, which must not be below the stored one. Returns 0 once it is durable. */
[[nodiscard]] uint32_t data_dir_set_epoch(struct data_dir *d, uint32_t epoch);

/* Mark this directory as unusable because of `why`: data_dir_open() refuses it from now on. */
void data_dir_condemn(const struct data_dir *d, const char *why);

#endif
