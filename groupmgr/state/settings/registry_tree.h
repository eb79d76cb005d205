/* The keys and values of the registry in memory, with their sizes and digests.
 *
 * Invariant: each key has the totals of everything below it. A change updates the totals of its
 * ancestors and nothing else. So the digest of the whole store is always at hand, and a subtree of
 * any size is taken out or put back in a few steps. */
#ifndef HOLDFAST_GROUPMGR_STATE_REGISTRY_TREE_H
#define HOLDFAST_GROUPMGR_STATE_REGISTRY_TREE_H

#include "base/text.h"
#include "groupmgr/registry.h"

struct registry_totals {
    uint64_t entries, bytes;
    uint64_t digest; /* A sum, as in digest.h. */
};

struct value_record {
    struct registry_value value;
    uint64_t digest;
};

struct key_record {
    struct registry_key key;
    struct key_record *parent; /* NULL: the root, or a key that is not in the tree. */
    uint64_t name_digest;
    struct registry_totals below;
};

static inline struct key_record *key_record(const struct registry_key *key)
{
    return (struct key_record *)key;
}

/* Make a key or value that is in no tree yet; all arguments are copied. free() frees a value. */
struct key_record *key_new(const char *name, uint64_t written_ms);
struct value_record *value_new(const struct registry_value *from);
/* Free a key that is in no tree, with everything below it. */
void key_free(struct key_record *k);

/* Find a subkey or value by name; NULL if there is none. `k` may be NULL. */
struct key_record *key_find(const struct key_record *k, const char *name);
struct value_record *value_find(const struct key_record *k, const char *name);

/* Add a key or value under a name that is free, or remove it from the tree without freeing it. */
void key_attach(struct key_record *parent, struct key_record *k);
void key_detach(struct key_record *k);
void value_attach(struct key_record *k, struct value_record *v);
void value_detach(struct key_record *k, struct value_record *v);
void key_set_time(struct key_record *k, uint64_t written_ms);
/* Give another name to a key that is in no tree. */
void key_rename(struct key_record *k, const char *name);

/* Get the digest of `k` with everything below it. */
uint64_t key_digest(const struct key_record *k);
/* Digest `count` of the entries below `k` again, beginning with the one at position `first`. */
void key_reread(struct key_record *k, uint64_t first, uint64_t count);
/* Get the first invariant that does not hold for the tree of `root`; NULL if all do. */
const char *key_tree_fault(const struct key_record *root);

/* Copy the first name of the valid path `path` to `ret`. Returns the rest of the path. */
const char *path_next(const char *path, char ret[NAME_BYTES_MAX + 1]);
bool key_name_is_valid(const char *name);
bool value_name_is_valid(const char *name);

#endif
