/* Locks, as the API shows them and as messages name them. The texts hold no time, so that they
 * stay the same for as long as the locks do. */
#ifndef HOLDFAST_NODE_VIEWS_LOCKS_H
#define HOLDFAST_NODE_VIEWS_LOCKS_H

#include "node/views/views.h"

/* Get holder and reason, to follow the word "locked": "by root: nightly backup", "by its service:
 * compacting", "by its driver". The text is in `a`. */
const char *lock_text(const struct resource_lock *lock, struct arena *a);
/* Get "db is locked by root: nightly backup", with the oldest lock of `r` and the number of further
 * ones. For an original the text is about its first locked copy. NULL: there is no lock. */
const char *resource_lock_text(const struct resource *r, struct arena *a);

/* Get resource_lock_text() of the resource that `reply` names, if it is a refusal for a lock and
 * `c` has the lock; else NULL. */
const char *refusal_lock_text(const struct cluster *c, const struct reply *reply, struct arena *a);

/* Get the first resource whose lock keeps the drain of `n` from moving a group, or its
 * resource_lock_text(); NULL: none does. */
const struct resource *drain_locked_by(const struct cluster *c, const struct node *n);
const char *drain_lock_text(const struct cluster *c, const struct node *n, struct arena *a);

/* Write one pair, "locks". Those of an original or a set are the locks of its copies. */
void view_resource_locks(const struct view *v, const struct resource *r, struct sink *s);
void view_group_locks(const struct view *v, const struct group *g, struct sink *s);

#endif
