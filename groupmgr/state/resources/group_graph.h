/* Stores the dependencies between groups. Only plain groups and sets have any: a member uses those
 * of its set. The graph has no cycle. */
#ifndef HOLDFAST_GROUPMGR_STATE_GROUP_GRAPH_H
#define HOLDFAST_GROUPMGR_STATE_GROUP_GRAPH_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/sets.h"

/* Return whether `g`, or its set, depends on a group or has a dependent group. */
static inline bool group_has_dependency_links(const struct group_record *g)
{
    const struct group *definition = group_definition(&g->group);

    return definition->provider_count > 0 || group_record(definition)->dependents.count > 0;
}

/* Get member `i` of the set `g`; a plain group is its own only member. NULL after the last. */
struct group_record *group_or_member_at(const struct group *g, unsigned i);
/* Get the member of the set `g` on `node` (or NULL); for a plain group, get `g` itself. */
struct group_record *group_or_member_on_node(const struct group *g, uint32_t node);

/* Get the dependency of `g` on `provider`; NULL: none. Valid until the dependencies of `g`
 * change. */
struct group_dependency *group_dependency_on(const struct group *g, const struct group *provider);
/* Set a dependency between groups, as declared by a user or as implied by a resource. It exists
 * while it is declared or implied. Call group_depend_check() before adding a dependency. */
void group_depend(struct cluster *c, struct group_record *g, struct group_record *provider,
                  enum group_dependency_kind kind);
void group_set_implied_dependency(struct cluster *c, struct group_record *g,
                                  struct group_record *set, bool implied);
void group_remove_all_dependencies(struct cluster *c, struct group_record *g);

/* A breadth-first search: the caller adds groups while iterating over `found`. Zero it first. */
struct group_search {
    struct group_list found; /* Each group once, in the order of adding. */
    struct group_list by_id;
};

void group_search_add(struct group_search *s, const struct group *g);
void group_search_release(struct group_search *s);
/* Return whether `g` is `provider` or depends on it, directly or not. Do not pass set members. */
bool group_depends_transitively(const struct group *g, const struct group *provider);

/* Write and read a group's dependencies. Call group_providers_read() once all groups are read. */
void group_dependencies_write(const struct group_record *g, struct field_writer *w);
void group_dependencies_read(struct group_record *g, struct field_reader *r);
bool group_providers_read(struct cluster *c, const struct value *group);

#endif
