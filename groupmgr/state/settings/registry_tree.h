/* The keys and values of the registry in memory, with their sizes and digests.
 *
 * Invariant: each key has the totals of everything below it. A change updates the totals of its
 * ancestors and nothing else. So the digest of the whole store is always at hand, and a subtree of
 * any size is taken out or put back in a few steps. */
#ifndef HOLDFAST_GROUPMGR_STATE_REGISTRY_TREE_H
#define HOLDFAST_GROUPMGR_STATE_REGISTRY_TREE_H

#include "base/text.h"
#include "groupmgr/state/registry.h"

struct registry_totals {
    uint64_t entries, bytes;
    uint64_t digest; /* Sum of the entries' digests: see digest.h. */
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

/* Create a detached registry key or value; all arguments are copied. Free a value with free(). */
struct key_record *key_new(const char *name, uint64_t written_ms);
struct value_record *value_new(const struct registry_value *from);
/* Free a detached registry key with all its subkeys and values. */
void key_free(struct key_record *k);

/* Find a subkey or value by name; NULL if there is none. `k` may be NULL. */
struct key_record *key_find(const struct key_record *k, const char *name);
struct value_record *value_find(const struct key_record *k, const char *name);

/* Attach a registry key or value under an unused name, or detach it without freeing it. */
void key_attach(struct key_record *parent, struct key_record *k);
void key_detach(struct key_record *k);
void value_attach(struct key_record *k, struct value_record *v);
void value_detach(struct key_record *k, struct value_record *v);
void key_set_time(struct key_record *k, uint64_t written_ms);
/* Rename a registry key, which must be detached from the tree. */
void key_rename(struct key_record *k, const char *name);

uint64_t key_digest(const struct key_record *k);
/* Recompute the digests of `count` entries below the key `k`, from position `first`. */
void key_recompute_digests(struct key_record *k, uint64_t first, uint64_t count);
const char *verify_registry_tree(const struct key_record *root);

/* Copy the first name of the valid path `path` to `ret`. Returns the rest of the path. */
const char *split_first_path_component(const char *path, char ret[NAME_BYTES_MAX + 1]);
bool value_name_is_valid(const char *name);

#endif
