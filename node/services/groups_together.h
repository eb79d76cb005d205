/* The groups that start on one node together, and what their resources bring along. Pure. */
#ifndef HOLDFAST_NODE_SERVICES_GROUPS_TOGETHER_H
#define HOLDFAST_NODE_SERVICES_GROUPS_TOGETHER_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

enum { GROUPS_TOGETHER_MAX = 32 };

/* A group, and the groups that run on the same node because it needs them, directly or not. */
struct groups_together {
    const struct group *items[GROUPS_TOGETHER_MAX];
    unsigned count;
};

struct groups_together find_groups_together(const struct group *g);
/* Get the address that `r` adds to its node; NULL: it is no floating IP. */
const char *resource_floating_address(const struct resource *r);
/* Write the pair `key` of a map: the texts that `text_of` gives for the groups' resources. */
void write_texts_of_resources(const struct groups_together *all, const char *key,
                              const char *(*text_of)(const struct resource *), struct sink *s);

#endif
