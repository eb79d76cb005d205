/* What the replicated state says about the witness on a shared disk
 * (node/quorum/witness/disk/arbiter.h).
 *
 * The disk is named by a value in the registry (api/witness.h). The witness itself is an ordinary
 * member, whose data directory has the identity of the disk's file system. Pure. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_DISK_WITNESS_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_DISK_WITNESS_H

#include "api/witness.h"
#include "groupmgr/groupmgr.h"

/* Time allowed for moving the disk witness to the other node, not counting elections. */
enum { WITNESS_MOVE_MS = 20000 };

struct witness_setting {
    char disk[WITNESS_DISK_BYTES]; /* The disk's own identity, which is equal on all nodes. */
    uint32_t port;
    char uuid[WITNESS_UUID_DIGITS + 1];
};

/* Parse the disk witness setting, from text or the cluster state; false if missing or invalid. */
bool witness_setting_parse(const char *text, struct witness_setting *ret);
bool witness_setting_read_from_state(const struct cluster *c, struct witness_setting *ret);

const struct node *find_disk_witness_node(const struct cluster *c);
/* Get the node that hosts the disk witness `n` (may be NULL). Returns NULL unless `n` is the disk
 * witness and is up. */
const struct node *find_disk_witness_host(const struct cluster *c, const struct node *n);
/* Get the boot id and data directory id that the disk witness reports on node `host`. They are the
 * same on all hosts, so that a move causes no wait: a witness runs no services, so it need not wait
 * for its former host's lease or fencing. */
struct life_facts make_disk_witness_machine_ids(uint32_t host);

#endif
