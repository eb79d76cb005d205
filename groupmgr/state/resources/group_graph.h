/* Stores the dependencies between groups. Only plain groups and sets have any: a member uses those
 * of its set. The graph has no cycle. */
#ifndef HOLDFAST_GROUPMGR_STATE_GROUP_GRAPH_H
#define HOLDFAST_GROUPMGR_STATE_GROUP_GRAPH_H

#include "groupmgr/group_dependencies.h"
#include "groupmgr/sets.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Return whether `g`, or its set, is a dependent or a provider. */
static inline bool group_has_dependency_links(const struct group_record *g)
{
    const struct group *definition = group_definition(&g->group);

    return definition->provider_count > 0 || group_record(definition)->dependents.count > 0;
}

/* Get the members of the set `g`, or else `g` itself; NULL after the last. */
struct group_record *group_instance(const struct group *g, unsigned i);
/* Get the member of the set `g` on `node`, which may be NULL, or else `g` wherever it is. */
struct group_record *group_instance_for(const struct group *g, uint32_t node);

/* Get the dependency of `g` on `provider`; NULL: none. Valid until the dependencies of `g`
 * change. */
struct group_dependency *group_dependency_on(const struct group *g, const struct group *provider);
/* Set the declared or the implied part of a dependency, which exists while it has either. Call
 * group_depend_check() before adding one. */
void group_depend(struct cluster *c, struct group_record *g, struct group_record *provider,
                  enum group_dependency_kind kind);
void group_set_implied_dependency(struct cluster *c, struct group_record *g,
                                  struct group_record *set, bool implied);
/* Remove all dependencies of `g` and on `g`. */
void group_unlink(struct cluster *c, struct group_record *g);

/* A search without recursion: the caller adds groups while it goes through `found`. Start at 0. */
struct group_search {
    struct group_list found; /* Each group once, in the order of adding. */
    struct group_list by_id;
};

void group_search_add(struct group_search *s, const struct group *g);
void group_search_release(struct group_search *s);
/* Return whether `g` is `provider` or depends on it, directly or not. Neither is a member. */
bool group_depends_transitively(const struct group *g, const struct group *provider);

/* The fields of a group in a snapshot. Call group_providers_read() once all groups are read. */
void group_links_write(const struct group_record *g, struct field_writer *w);
void group_links_read(struct group_record *g, struct field_reader *r);
bool group_providers_read(struct cluster *c, const struct value *group);

#endif
