/* Alternatives: resources such as the addresses in "[ip-east] or [ip-west]".
 *
 * A resource is an *alternative* if it has dependents, and each of them can do without it or is an
 * alternative itself. It *fits* a node that is its possible owner, has the subnet of its address,
 * and is fitted by the providers that it needs. A group may go where its other resources have what
 * they need. There, an alternative that does not fit is *unused*: rules/unused.h.
 *
 * The possible owners of a set say where it has members, so copies differ only by subnets. Below
 * ALTERNATIVES_LEVEL no resource is an alternative. */
#ifndef HOLDFAST_GROUPMGR_ALTERNATIVES_H
#define HOLDFAST_GROUPMGR_ALTERNATIVES_H

#include "groupmgr/groupmgr.h"

enum fit {
    FIT_REQUIRED, /* The resource is no alternative. */
    FIT_USABLE,
    FIT_NOT_POSSIBLE_OWNER,
    FIT_NO_SUBNET,
    FIT_NO_PROVIDER,
};

enum fit resource_fit_on(const struct resource *r, const struct node *n);
bool resource_is_alternative(const struct resource *r);
/* Return whether `r` is an alternative that does not fit `n`. */
bool resource_is_unused_on(const struct resource *r, const struct node *n);
/* Return whether `r` stays Offline because it does not fit the owner of its group. */
bool resource_is_unused(const struct resource *r);

bool group_has_alternatives(const struct group *g);
/* Get the position of the first resource of `g` that is no alternative, and for which too few
 * alternatives fit `n`; resource_count if there is none. */
unsigned group_first_without_alternative(const struct group *g, const struct node *n);
/* Return whether a resource that is desired online would wait on `n` for alternatives that were
 * taken offline. */
bool group_lacks_desired_alternative(const struct group *g, const struct node *n);
/* Return whether the possible owners and the alternatives of `g` allow `n`. */
bool group_is_allowed_on(const struct group *g, const struct node *n);

/* For the state machine: schedule a recheck of `g`, or of all groups, because an alternative may
 * fit other nodes now. */
void alternatives_review_group(struct cluster *c, const struct group *g, enum cause cause);
void alternatives_review(struct cluster *c, enum cause cause);

#endif
