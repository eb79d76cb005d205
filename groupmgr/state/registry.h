/* The cluster registry: a small replicated tree of keys and values (docs/api/registry.md). Included
 * by cluster.h.
 *
 * A key is named by a path with backslashes; "" is the root, which always exists. Names compare
 * without case (ASCII) and keep their spelling. The store does not interpret types or data. */
#ifndef HOLDFAST_GROUPMGR_STATE_REGISTRY_H
#define HOLDFAST_GROUPMGR_STATE_REGISTRY_H

#include <stddef.h>
#include <stdint.h>

struct cluster;

enum {
    REGISTRY_DEPTH_MAX = 32, /* Limit on the components of a key's path. */
    REGISTRY_PATH_BYTES_MAX = 2048,
    REGISTRY_VALUE_BYTES_MAX = 256 << 10,
    REGISTRY_ENTRIES_MAX = 65536,  /* Limit on keys plus values, without the root. */
    REGISTRY_BYTES_MAX = 16 << 20, /* Limit on the total size of names and data. */
    REGISTRY_STEPS_MAX = 1024,     /* Limit per write command. */
    REGISTRY_CHANGES_MAX = 2048,   /* Limit per command: one step may create many parent keys. */
    /* ERROR_KEY_DELETED: the key belongs to an object that does not exist. */
    REGISTRY_NO_SUCH_OBJECT = 1018,
};

/* The action of one step of a registry write. The Raft log stores these numbers. */
enum registry_verb {
    REGISTRY_CREATE_KEY = 1,
    REGISTRY_DELETE_KEY,
    REGISTRY_DELETE_EMPTY_KEY,
    REGISTRY_SET,
    REGISTRY_DELETE,
    /* Conditions on a registry write. The last four fail if the value does not exist. */
    REGISTRY_KEY_EXISTS,
    REGISTRY_KEY_ABSENT,
    REGISTRY_EXISTS,
    REGISTRY_ABSENT,
    REGISTRY_EQUAL,
    REGISTRY_UNEQUAL,
    REGISTRY_GREATER,
    REGISTRY_LESS,
    REGISTRY_VERB_END
};
const char *registry_verb_name(enum registry_verb verb); /* "create-key" */

/* One step of a registry write, or one change that a write has made. */
struct registry_step {
    enum registry_verb verb;
    const char *key;   /* The key's path; NULL: the root key. */
    const char *value; /* The value's name; NULL is the same as "". */
    uint32_t type;
    const uint8_t *data;
    size_t len;
};

struct registry_steps {
    const struct registry_step *items;
    unsigned count;
};

struct registry_value {
    const char *name;
    uint32_t type;
    const uint8_t *data;
    size_t len;
};

struct registry_key {
    const char *name;
    uint64_t written_ms; /* When the key was created, or a value or subkey was set or deleted. */
    struct registry_key **subkeys; /* Ascending by name_compare(), like `values`. */
    struct registry_value **values;
    unsigned subkey_count, value_count;
};

/* Validate the path of a registry key: returns an error text, or NULL if the path is valid. */
const char *validate_registry_path(const char *path);
/* Find a registry key or value; NULL if there is none. `key` may be NULL. */
const struct registry_key *cluster_registry_key(const struct cluster *c, const char *path);
const struct registry_value *registry_key_value(const struct registry_key *key, const char *name);
/* Get the path of `key` as it is spelled in the store. The caller frees it. */
char *registry_key_path(const struct registry_key *key);

/* Get how many commands have changed the registry. Equal on all nodes. */
uint64_t cluster_registry_change_count(const struct cluster *c);
/* Return whether the last cluster_apply() changed the registry. *ret gets the changes in order,
 * with names as stored: REGISTRY_CREATE_KEY, _DELETE_KEY, _SET and _DELETE. The list is empty if
 * the change was that the registry key of a replaced node got the node's new id. */
bool cluster_registry_changes(const struct cluster *c, struct registry_steps *ret);

#endif
