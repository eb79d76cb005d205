/* Turns what a stream hands out into notices for a queue, and keeps the mirror up to date. One
 * thread at a time. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_TELLER_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_TELLER_H

#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/notify/mirror.h"
#include "clients/clusapi/notify/queue.h"

struct teller {
    struct session *session;
    struct queue *queue;
    void *source; /* Of the registrations that get the notices. */
    struct mirror mirror;
    struct arena arena; /* Released by the caller, after each of the calls below. */
};

/* tell_event.c */
void tell_event(struct teller *t, const struct value *event);
/* Events were missed: tell how the objects of `now` differ from the mirror, and update that. */
void tell_differences(struct teller *t, struct mirror *now);
/* tell_registry.c */
void tell_registry(struct teller *t, const struct value *changes);

/* tell.c: the pieces. */

/* Make a notice about an object, or about the cluster, without a buffer. */
struct notice notice_of(struct teller *t, const struct mirrored *o, uint64_t flag);
struct notice notice_of_cluster(struct teller *t, uint64_t flag);
/* Make the notice of an object's state, whose buffer is borrowed from `o`. */
struct notice notice_of_state(struct teller *t, const struct mirrored *o);
void tell(struct teller *t, struct notice n, const void *buffer, size_t len);
/* Tell `n` with a string, or with `ids` (uint64_t[]) of objects of `kind` as a MULTI_SZ. */
void tell_text(struct teller *t, struct notice n, const char *text);
void tell_ids(struct teller *t, struct notice n, enum handle_kind kind, const struct bytes *ids);

/* Read `o` (NULL: the cluster) as it is now; NULL if it is gone, or the call fails. */
const struct value *teller_fetch(struct teller *t, const struct mirrored *o);
/* Tell that the common or read-only properties `names` of `o` (NULL: the cluster) have changed.
 * `names` ends with NULL; if it is NULL, any may have changed. */
void tell_common(struct teller *t, const struct mirrored *o, const char *const *names);

/* These also update the mirror. tell_deleted() frees `o`. */
void tell_added(struct teller *t, const struct mirrored *o);
void tell_deleted(struct teller *t, struct mirrored *o);
void tell_state(struct teller *t, struct mirrored *o, int state);
void tell_parent(struct teller *t, struct mirrored *o, uint64_t parent);
void tell_name(struct teller *t, struct mirrored *o, const char *name);
/* Takes `providers`, uint64_t[]. */
void tell_providers(struct teller *t, struct mirrored *o, struct bytes *providers);

#endif
