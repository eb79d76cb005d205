/* What the resources of groups that start together bring along. Pure. */
#ifndef HOLDFAST_NODE_SERVICES_GROUPS_TOGETHER_H
#define HOLDFAST_NODE_SERVICES_GROUPS_TOGETHER_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "groupmgr/state/placement/groups_together.h"

/* Get the address that `r` adds to its node; NULL: it is no floating IP. */
const char *resource_floating_address(const struct resource *r);
/* Write the pair `key` of a map: the texts that `text_of` gives for the groups' resources. */
void write_texts_of_resources(const struct groups_together *all, const char *key,
                              const char *(*text_of)(const struct resource *), struct sink *s);

#endif
