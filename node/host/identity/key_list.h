/* A local copy of the node keys in the replicated state, and its text format.
 *
 *   version EPOCH INDEX
 *   secured yes|no
 *   retired HEX                 a bit for each of the ids 1 to 64 that has left
 *   member|founder|departing ID KEY [KEY]
 *
 * The same text is kept on the disk and sent to other nodes. Pure; any thread. */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_KEY_LIST_H
#define HOLDFAST_NODE_HOST_IDENTITY_KEY_LIST_H

#include <stdint.h>

#include "base/bytes.h"
#include "groupmgr/groupmgr.h"

enum {
    KEY_LIST_MAX = 3 * NODES_MAX,
    KEY_LIST_BYTES_MAX = 200 * KEY_LIST_MAX,
    FOUNDER_ID_MAX = 64,
};

enum key_standing {
    KEY_MEMBER,    /* The cluster state lists the node's key. */
    KEY_FOUNDER,   /* An authenticated initial member, not yet in the cluster state. */
    KEY_DEPARTING, /* The node was evicted, and raft's configuration may still have it. */
};

struct key_entry {
    uint32_t node;
    enum key_standing standing;
    struct key_id keys[NODE_KEYS_MAX]; /* keys[0] is the one that the node presents. */
};

/* The version of a node key list. The epoch is compared first: a recovery may lower the index. */
struct key_version {
    uint32_t epoch;
    uint64_t index; /* cluster_access_list_version(); 0: not yet copied from the cluster state. */
};

struct key_list {
    struct key_version version;
    bool secured;
    uint64_t retired; /* Bitmap of the node ids that no initial member may claim any more. */
    unsigned count;
    struct key_entry entries[KEY_LIST_MAX];
};

struct key_version get_cluster_key_list_version(const struct cluster *c);
bool key_version_is_newer(struct key_version a, struct key_version than);

bool key_entry_has_key(const struct key_entry *e, const struct key_id *key);
const struct key_entry *key_list_find(const struct key_list *l, uint32_t node); /* NULL if none. */
/* Get the id of the node that has `key`, unless that node is being evicted; 0: none. */
uint32_t key_list_find_node_by_key(const struct key_list *l, const struct key_id *key);
/* Return whether an initial member may still register a key for the id `node`: that id has no key,
 * and was never evicted. */
bool node_id_is_unclaimed(const struct key_list *l, uint32_t node);
/* Add `e`, unless its node has an entry or the list is full. Returns whether it was added. */
bool key_list_add(struct key_list *l, const struct key_entry *e);
void key_list_remove_node_permanently(struct key_list *l, uint32_t node);

bool node_is_evicted_or_vacant(const struct cluster *c, uint32_t node);
/* Build the new node key list from the cluster state `c` and the `old` list. Initial members
 * without a key in `c` are kept. Nodes that have left `c` become KEY_DEPARTING. */
void key_list_from_state(const struct key_list *old, const struct cluster *c, struct key_list *ret);
/* Copy from `old` to `l` the keys of initial members whose ids have no key in `l` yet. */
void key_list_copy_initial_members(struct key_list *l, const struct key_list *old);

/* Append the text of `l` to `out`, without a NUL. */
void key_list_write(const struct key_list *l, struct bytes *out);
/* Parse an untrusted node key list. Returns false if it is malformed; *ret is then undefined. */
bool key_list_read(const char *text, struct key_list *ret);

#endif
