/* A local copy of the node keys in the replicated state, and its text format.
 *
 *   version EPOCH INDEX
 *   secured yes|no
 *   retired HEX                 a bit for each of the ids 1 to 64 that has left
 *   member|founder|departing ID KEY [KEY]
 *
 * The same text is kept on the disk and sent to other nodes. Pure; any thread. */
#ifndef HOLDFAST_NODE_IDENTITY_KEY_LIST_H
#define HOLDFAST_NODE_IDENTITY_KEY_LIST_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "groupmgr/groupmgr.h"

enum {
    KEY_LIST_MAX = 3 * NODES_MAX,
    KEY_LIST_BYTES_MAX = 200 * KEY_LIST_MAX,
    FOUNDER_ID_MAX = 64,
};

enum key_standing {
    KEY_MEMBER,    /* The state lists the key. */
    KEY_FOUNDER,   /* An initial member has proved itself, and the state has no key for it yet. */
    KEY_DEPARTING, /* The node was evicted, and raft's configuration may still have it. */
};

struct key_entry {
    uint32_t node;
    enum key_standing standing;
    struct key_id keys[NODE_KEYS_MAX]; /* keys[0] is the one that the node presents. */
};

/* The age of a list. A recovery may take the index back, so the epoch counts first. */
struct key_version {
    uint32_t epoch;
    uint64_t index; /* cluster_access_index(); 0: nothing was taken from a state yet. */
};

struct key_list {
    struct key_version version;
    bool secured;
    uint64_t retired; /* Ids that no initial member may claim any more. */
    unsigned count;
    struct key_entry entries[KEY_LIST_MAX];
};

struct key_version key_version_of(const struct cluster *c);
bool key_version_is_newer(struct key_version a, struct key_version than);

bool key_entry_has(const struct key_entry *e, const struct key_id *key);
const struct key_entry *key_list_find(const struct key_list *l, uint32_t node); /* NULL if none. */
/* Get the node that has `key` and is not departing; 0: none. */
uint32_t key_list_node_of(const struct key_list *l, const struct key_id *key);
/* Return whether an initial member may still claim `node`: the id has no key, and has never
 * left. */
bool key_list_is_unclaimed(const struct key_list *l, uint32_t node);
/* Add `e`, unless its node has an entry or the list is full. Returns whether it was added. */
bool key_list_add(struct key_list *l, const struct key_entry *e);
/* Remove the entry of `node`, permanently. */
void key_list_retire(struct key_list *l, uint32_t node);

/* Return whether `c` has `node` as evicted, or as waiting to be replaced. */
bool key_holder_has_left(const struct cluster *c, uint32_t node);
/* Make the list that follows `old` when the state is `c`. Initial members that `c` has no key for
 * stay. Nodes that have left `c` become departing. */
void key_list_from_state(const struct key_list *old, const struct cluster *c, struct key_list *ret);
/* Add to `l` the initial members of `old` whose ids are unclaimed in `l`. */
void key_list_keep_founders(struct key_list *l, const struct key_list *old);

/* Append the text of `l` to `out`, without a NUL. */
void key_list_write(const struct key_list *l, struct bytes *out);
/* Read `text`, which may be anything. Returns false if it is no list; *ret is then undefined. */
bool key_list_read(const char *text, struct key_list *ret);

#endif
