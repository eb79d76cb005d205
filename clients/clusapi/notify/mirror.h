/* A watch's cache of the cluster's objects. An event reports only the new state of one object.
 * Notifications also report its former owner, its group and its type, even when it is deleted. One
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
    char *type;      /* Of a resource; else NULL. */
    struct bytes providers; /* Of a resource: ids, uint64_t[]. */
    bool is_unconfirmed;    /* A resource that is OfflinePending because it may still run. */
    struct bytes unconfirmed;            /* Of a group: the ids of such resources, uint64_t[]. */
    struct mirrored *definition;         /* The set of a member, the original of a copy; or NULL. */
    struct mirrored *copies, *next_copy; /* The members of a set, the copies of an original. */
    UT_hash_handle by_id, by_name;
};

/* A zeroed struct is an empty mirror. Objects of a kind are in the order in which they were added.
 */
struct mirror {
    struct mirrored *by_id[HANDLE_KIND_COUNT], *by_name[HANDLE_KIND_COUNT];
};

/* The kinds that are mirrored; each comes after the kind of its parent. HANDLE_NONE ends them. */
extern const enum handle_kind mirror_kinds[];
enum handle_kind mirror_parent_kind(enum handle_kind kind);

/* Read all objects of the cluster into the empty `m`. The caller releases `m`, also on failure. */
uint32_t mirror_load(struct mirror *m, struct session *s);
void mirror_release(struct mirror *m);

/* Look-ups; NULL if there is no such object. */
struct mirrored *mirror_find(const struct mirror *m, enum handle_kind kind, uint64_t id);
struct mirrored *mirror_find_name(const struct mirror *m, enum handle_kind kind, const char *name);
struct mirrored *mirror_add(struct mirror *m, enum handle_kind kind, uint64_t id, const char *name);
void mirror_rename(struct mirror *m, struct mirrored *o, const char *name);
void mirror_remove(struct mirror *m, struct mirrored *o);
void mirror_set_unconfirmed(struct mirror *m, struct mirrored *resource);
/* Return whether the cluster's answer shows a resource in that state. */
bool answer_is_unconfirmed(const struct value *resource);

/* Append the ids of the resources that the array `names` has to `ids`. */
void mirror_resource_ids(const struct mirror *m, const struct value *names, struct bytes *ids);
/* Return whether `ids`, uint64_t[], has `id`. */
bool ids_have(const struct bytes *ids, uint64_t id);

#endif
