/* Turns what a stream hands out into notices for a queue, and keeps the mirror up to date. One
 * thread at a time. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_EMITTER_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_EMITTER_H

#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/notify/mirror.h"
#include "clients/clusapi/notify/queue.h"

struct emitter {
    struct session *session;
    struct queue *queue;
    void *source; /* Of the registrations that get the notices. */
    struct mirror mirror;
    uint32_t level;     /* The functional level at which the events are made. */
    struct arena arena; /* Released by the caller, after each of the calls below. */
};

/* emit_event.c */
void emit_event(struct emitter *t, const struct value *event);
/* Events were missed: report how the objects of `now` differ from the mirror, and update that. */
void emit_differences(struct emitter *t, struct mirror *now);
/* emit_registry.c */
void emit_registry(struct emitter *t, const struct value *changes);
/* emit_derived.c: report the state of the set or original `o` (NULL is fine), or of all sets, if it
 * has changed without an event of its own. */
void emit_derived_state(struct emitter *t, struct mirrored *o);
void emit_states_of_sets(struct emitter *t);
/* A resource has its event for Offline as soon as its node is lost. But it shows as OfflinePending
 * while it may still run there and its group is Pending. These report the beginning and the end of
 * that time: for the resource `o`, and for all resources of a group that has an event. */
void emit_unconfirmed(struct emitter *t, struct mirrored *o);
void emit_confirmed(struct emitter *t, struct mirrored *o);
void emit_confirmations(struct emitter *t, struct mirrored *group, const struct value *event);

/* emit.c: the pieces. */

/* Make a notice about an object, or about the cluster, without a buffer. */
struct notice notice_of(struct emitter *t, const struct mirrored *o, uint64_t flag);
struct notice notice_of_cluster(struct emitter *t, uint64_t flag);
/* Make the notice of an object's state, whose buffer is borrowed from `o`. */
struct notice notice_of_state(struct emitter *t, const struct mirrored *o);
void emit(struct emitter *t, struct notice n, const void *buffer, size_t len);
/* Report `n` with a string, or with `ids` (uint64_t[]) of objects of `kind` as a MULTI_SZ. */
void emit_text(struct emitter *t, struct notice n, const char *text);
void emit_ids(struct emitter *t, struct notice n, enum handle_kind kind, const struct bytes *ids);

/* Read `o` (NULL: the cluster) as it is now; NULL if it is gone, or the call fails. */
const struct value *emitter_fetch(struct emitter *t, const struct mirrored *o);
/* Report that the common or read-only properties `names` of `o` (NULL: the cluster) have changed.
 * `names` ends with NULL; if it is NULL, any may have changed. */
void emit_common(struct emitter *t, const struct mirrored *o, const char *const *names);

/* These also update the mirror. emit_deleted() frees `o`. */
void emit_added(struct emitter *t, const struct mirrored *o);
void emit_deleted(struct emitter *t, struct mirrored *o);
void emit_state(struct emitter *t, struct mirrored *o, int state);
void emit_parent(struct emitter *t, struct mirrored *o, uint64_t parent);
void emit_name(struct emitter *t, struct mirrored *o, const char *name);
/* Takes ownership of `providers`, uint64_t[]. */
void emit_providers(struct emitter *t, struct mirrored *o, struct bytes *providers);

#endif
