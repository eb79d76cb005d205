/* The parts that several views have in common, for the files that write views. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_PARTS_H
#define HOLDFAST_NODE_STATUS_VIEWS_PARTS_H

#include "node/status/views/views.h"

static inline const char *view_node_name(const struct view *v, uint32_t id)
{
    return cluster_node_name(v->cluster, id);
}

/* Write pairs of a map. view_property() writes one property. view_commons() writes all common
 * properties of an object, and view_properties() writes them as the map "properties". */
void view_property(const struct property *p, bool is_signed, struct sink *s);
void view_commons(enum object_kind object, const void *of, struct sink *s);
void view_properties(enum object_kind object, const void *of, struct sink *s);
/* type.c. Write "types" and "types_missing" of a node; write the nodes that have said that
 * they lack `type`. */
void view_node_types(const struct view *v, const struct node *n, struct sink *s);
void view_nodes_without_type(const struct view *v, const char *key, const char *type,
                             struct sink *s);
/* Write `key`: {index, stamp_ms, command, cause, cause_text}; nil if there is no reason. `node` is
 * the name of the node that the cause is about. */
void view_why(const char *key, const struct why *why, const char *node, struct sink *s);
/* As view_why(), for a reason that has brought `g` or `r` into `state`. If `state` is NULL, the
 * reason explains something other than the state. */
void view_why_group_is(const struct view *v, const char *key, const struct group *g,
                       const struct why *why, const char *state, struct sink *s);
void view_why_resource_is(const struct view *v, const char *key, const struct resource *r,
                          const struct why *why, const char *state, struct sink *s);
/* Only the text of a group's reason. */
const char *view_group_cause(const struct view *v, const struct group *g, const struct why *why,
                             const char *state, struct phrase *ret);
/* Get why no other node could take a group of `owner` (CAUSE_NO_OTHER_NODE): what all candidates
 * must wait for, or that there are none. */
const char *view_nowhere_text(const struct candidate *candidates, unsigned count, const char *owner,
                              struct phrase *ret);
/* Write why no node can take `g` now, under "why". */
void view_why_nowhere(const struct view *v, const struct group *g, struct sink *s);
/* The input of view_cause_text(): why an object entered `state`. `state` is NULL if the state did
 * not change. `node` and `resource` name the node and the resource that the cause is about; each
 * may be NULL. */
struct said {
    enum object_kind object;
    const char *state;
    enum cause cause;
    enum command_kind command;
    const char *node, *resource;
};
const char *view_cause_text(const struct said *said, struct phrase *ret);
/* Write `key`: [{node, rule, text, value, best}...]. Set `now` if the decision still holds. Each
 * candidate then also has `until_ms`: the time at which its rule ends on its own, or 0 if there is
 * no such time. */
void view_candidates(const struct view *v, const char *key, const struct candidate *candidates,
                     unsigned count, uint32_t owner, bool now, struct sink *s);
/* Write `key`: an array of node names. */
void view_node_names(const struct view *v, const char *key, const uint32_t *ids, unsigned count,
                     struct sink *s);
/* Return whether resources of `g` do not run although they should, and the cluster will soon start
 * them again automatically, on this node or another. */
bool view_group_recovers(const struct view *v, const struct group *g);
/* Get the time at which another node takes `g` if its owner does not come back after a cold start;
 * 0: `g` does not wait for that. */
uint64_t view_cold_start_at_ms(const struct view *v, const struct group *g);
/* Get when the TerminateBudget of `g` on a lost node expires; 0: none runs. */
uint64_t view_ending_at_ms(const struct group *g);
/* Write one pair, "copy": how old this node's copy is, and what this node runs. */
void view_replica_status(const struct view *v, struct sink *s);
/* Get the wall-clock time at which the last applied entry came. 0 until this process applies one:
 * the state is empty or that of an old snapshot. */
uint64_t get_replica_update_time(const struct view *v);
/* Get the cluster's time, which also passes while the log rests. */
uint64_t view_now_ms(const struct view *v);
bool replica_log_has_data(const struct view *v);
/* Get where other machines reach this node, in `text`, if the cluster is open; else NULL. */
const char *view_open_at(const struct view *v, char *text, size_t size);
/* Get why this node refused the data directory of `n` when the daemon of `n` was started. NULL
 * unless the refusal may be the reason why `n` is down. */
const char *view_node_refused(const struct view *v, const struct node *n);
/* Get the first resource of `g` that is Failed, or whose stop waits for something; NULL: none. */
const struct resource *view_failed_resource(const struct group *g);
const struct resource *view_obstructed_resource(const struct group *g);
/* Write one pair, "interfaces". */
void view_interfaces(const struct view *v, struct net_interface *const *interfaces, unsigned count,
                     struct sink *s);
/* Write the pairs about the fencing of `n`. */
void view_node_fencing(const struct view *v, const struct node *n, struct sink *s);
/* Write the names of the bits that are set in `bits`. */
struct bit_name {
    uint32_t bit;
    const char *name;
};
void view_bits(const char *key, uint32_t bits, const struct bit_name *names, unsigned count,
               struct sink *s);

/* Return whether the administrator wants `r` online. */
bool view_resource_is_wanted(const struct resource *r);
/* Get why `r` is an alternative that does not fit `n`; NULL: it fits, or is none. */
const char *view_unused_text(const struct resource *r, const struct node *n, struct phrase *ret);

struct attention_facts;
struct attention_item;
/* Gather what attention_collect_warnings() needs, as of `now_ms`. Texts are in `a`, or borrowed. */
void view_gather_health_facts(const struct view *v, uint64_t now_ms, struct arena *a,
                              struct attention_facts *ret);
void view_attention_item(const struct attention_item *item, struct sink *s);

/* Get the `cause_text` of an event. */
const char *view_event_cause(const struct view *v, const struct event *e, struct phrase *ret);
/* Write who gave a command, or nil. */
void view_authorship(const struct view *v, const char *key, const struct authorship *by,
                     struct sink *s);

/* Write an index or a time, or nil for 0. */
void view_number_or_nil(const char *key, uint64_t number, struct sink *s);
/* Get the name of a resource on `node` that is neither offline nor failed; NULL: there is none. */
const char *view_running_resource(const struct cluster *c, uint32_t node);

#endif
