/* A cache of the cluster's objects for notifications. An event reports only an object's new state,
 * but a notification also reports its former owner, group and type, even after a deletion. One
 * thread at a time. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_MIRROR_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_MIRROR_H

#include "base/memory.h"
#include "clients/clusapi/object.h"

#define uthash_malloc(size) xmalloc(size)
#include <uthash.h>

struct mirrored {
    enum handle_kind kind;
    uint64_t id;
    char *name;
    int state;
    uint64_t parent; /* Id of a group's owner, a resource's group, an interface's node; or 0. */
    char *type;      /* A resource's type name; NULL for other objects. */
    struct bytes providers;   /* The IDs of a resource's dependencies, as uint64_t[]. */
    bool is_unconfirmed;      /* The resource is OfflinePending: it may still run on a lost node. */
    struct bytes unconfirmed; /* A group's resources with `is_unconfirmed`: IDs, as uint64_t[]. */
    struct mirrored *definition; /* The group set or clone that this is an instance of; or NULL. */
    struct mirrored *copies, *next_copy; /* The list of set members or clone instances. */
    UT_hash_handle by_id, by_name;
};

/* The object cache; a zeroed struct is empty. Objects of a kind are kept in insertion order. */
struct mirror {
    struct mirrored *by_id[HANDLE_KIND_COUNT], *by_name[HANDLE_KIND_COUNT];
};

/* The kinds of cached objects, each after its parent's kind. HANDLE_NONE ends the list. */
extern const enum handle_kind mirror_kinds[];
enum handle_kind mirror_parent_kind(enum handle_kind kind);

/* Read all objects of the cluster into the empty `m`. The caller releases `m`, also on failure. */
[[nodiscard]] uint32_t mirror_load(struct mirror *m, struct session *s);
void mirror_release(struct mirror *m);

/* Find a cached object by ID or by name; NULL if there is none. */
struct mirrored *mirror_find(const struct mirror *m, enum handle_kind kind, uint64_t id);
struct mirrored *mirror_find_name(const struct mirror *m, enum handle_kind kind, const char *name);
struct mirrored *mirror_add(struct mirror *m, enum handle_kind kind, uint64_t id, const char *name);
void mirror_rename(struct mirror *m, struct mirrored *o, const char *name);
void mirror_remove(struct mirror *m, struct mirrored *o);
void mirror_mark_stop_unconfirmed(struct mirror *m, struct mirrored *resource);
/* Return whether a reply shows a resource as OfflinePending because it may still be running. */
bool resource_stop_is_unconfirmed(const struct value *resource);

/* Append the ids of the resources that the array `names` has to `ids`. */
void lookup_resource_ids(const struct mirror *m, const struct value *names, struct bytes *ids);
bool id_list_contains(const struct bytes *ids, uint64_t id);

#endif
