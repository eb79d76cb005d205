/* Describes resource locks for API answers and messages. The texts contain no time, so that they do
 * not change while the locks last. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_LOCKS_H
#define HOLDFAST_NODE_STATUS_VIEWS_LOCKS_H

#include "node/status/views/views.h"

/* Say why the abandoned `lock` still keeps its resource stopped. */
const char *describe_abandonment(const struct resource_lock *lock);
/* Say how to end the abandoned `lock` of `r`. */
const char *advise_on_abandoned_lock(const struct resource *r, const struct resource_lock *lock,
                                     struct arena *a);

/* Format "db is locked by root: nightly backup" from an abandoned or else the oldest lock of `r`,
 * and count further locks. For a cloned resource, describe its first locked instance. NULL: there
 * is no lock. */
const char *describe_resource_lock(const struct resource *r, struct arena *a);

/* If `reply` is a refusal because a resource is locked, describe that lock as
 * describe_resource_lock() does. NULL: it is another reply, or the lock is gone. */
const char *describe_lock_behind_refusal(const struct cluster *c, const struct reply *reply,
                                         struct arena *a);

/* Get the first resource whose lock blocks the drain of node `n`, or a description of that lock;
 * NULL: there is none. */
const struct resource *find_resource_blocking_drain(const struct cluster *c, const struct node *n);
const char *describe_lock_blocking_drain(const struct cluster *c, const struct node *n,
                                         struct arena *a);

/* Write the field "locks". For a group set or its resource, list all clone instances' locks. */
void view_resource_locks(const struct view *v, const struct resource *r, struct sink *s);
void view_group_locks(const struct view *v, const struct group *g, struct sink *s);

#endif
