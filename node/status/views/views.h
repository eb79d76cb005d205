/* The state as the API shows it: docs/api/calls.md names every field. Loop thread. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_VIEWS_H
#define HOLDFAST_NODE_STATUS_VIEWS_VIEWS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

struct aio_limit;
struct story_log;
struct config;
struct consensus;
struct executor;
struct keyring;
struct loop_latency;
struct rollback;
struct peers;
struct pulse;
struct replica;
struct self_report;
struct type;

/* Sources of a view. If the view shows another time, the members that describe the present are
 * NULL. view_whatif_event(), which shows a replica, uses only `cluster`. */
struct view {
    struct cluster *cluster;
    struct consensus *consensus;
    struct executor *executor;
    uint32_t self;
    const struct config *config;
    const struct replica *replica;
    const struct self_report *exposure;
    const struct standby *standby;
    const struct rollback *marks;
    const struct loop_latency *gap;
    const struct peers *peers;
    const struct pulse *pulse;
    const struct tiebreaker *tiebreaker;
    const struct keyring *keyring;
    const struct aio_limit *aio_room;
    const struct story_log *story_log; /* Of `cluster`; NULL: there are only its kept events. */
};

/* How much of an object a list shows. */
enum view_detail {
    VIEW_ALL,
    VIEW_STATE, /* All but a resource's properties. */
    VIEW_NAME,  /* Id and name, and the group's name of a resource. */
};
/* Read "all", "state" or "name"; false if `text` is none of them. */
bool view_detail_read(const char *text, enum view_detail *ret);

void view_nodes(const struct view *v, struct sink *s);
void view_node(const struct view *v, const struct node *n, struct sink *s);
void view_networks(const struct view *v, struct sink *s);
void view_network(const struct view *v, const struct network *n, struct sink *s);
void view_interface(const struct view *v, const struct net_interface *i, struct sink *s);
void view_groups(const struct view *v, struct sink *s);
/* `whole`: with its resources and reasons. */
void view_group(const struct view *v, const struct group *g, bool whole, struct sink *s);
void view_group_brief(const struct view *v, const struct group *g, enum view_detail detail,
                      struct sink *s);
/* Return whether a resource of `g` was lost with its node and is not known to have stopped. */
bool view_group_may_still_run(const struct view *v, const struct group *g);
/* view_operation() writes the operation `op` of `g` (NULL: of a drain); view_operations() writes
 * the operations of all groups. */
void view_operation(const struct view *v, const struct group *g, const struct operation *op,
                    struct sink *s);
/* Show a call as view_operation() does. `watched`: its outcome only waits for a proof. */
void view_open_call(const struct view *v, const struct group *g, const struct operation *op,
                    bool watched, struct sink *s);
void view_operations(const struct view *v, struct sink *s);
/* Write the outcome of a call, open or decided. */
void view_operation_outcome(const struct view *v, const struct outcome *o, struct sink *s);
/* Write the pairs that say why an operation has finished as it has. */
void view_outcome_reason(const struct view *v, const struct outcome_fault *f, const char *message,
                         struct sink *s);
/* Write how operation `id`, which has no outcome, has finished; it must neither run nor wait.
 * Returns false, and writes nothing, if the kept events do not show. */
bool view_finished_operation(const struct view *v, uint64_t id, struct sink *s);
/* The resources of one group, or all (`g` NULL). */
void view_resources(const struct view *v, const struct group *g, enum view_detail detail,
                    struct sink *s);
void view_resource_brief(const struct view *v, const struct resource *r, enum view_detail detail,
                         struct sink *s);
void view_resource(const struct view *v, const struct resource *r, struct sink *s);
/* `number`: as cluster_event_total() counts. `candidates`: a placement comes with its candidates.
 */
void view_event(const struct view *v, const struct event *e, uint64_t number, bool candidates,
                struct sink *s);
/* Show an event of a what-if, `after_ms` after its beginning. */
void view_whatif_event(const struct view *v, const struct event *e, uint64_t after_ms,
                       struct sink *s);
/* Get the kept event with this number, from the state or the story log; NULL: it is not kept. The
 * numbers of the kept events have no gaps, and end with cluster_event_total(). */
const struct event *view_kept_event(const struct view *v, uint64_t number);
/* Events that one call writes at most, so that its loop iteration stays short. */
enum { EVENTS_AT_ONCE_MAX = 2048 };
/* The newest `limit` events after command index `since` whose numbers are below `before`. */
void view_events(const struct view *v, uint64_t since, uint64_t before, uint32_t limit,
                 bool candidates, struct sink *s);
/* Write the common properties of the cluster. For a node that wants to join, also write the
 * settings that must be the same in the files of all nodes. */
void view_settings(const struct view *v, struct sink *s);
/* view_why_group() writes everything that explains the group `g`, or its resource `r` if `r` is not
 * NULL. view_why_node() does the same for a node. */
void view_why_group(const struct view *v, const struct group *g, const struct resource *r,
                    struct sink *s);
void view_why_node(const struct view *v, const struct node *n, struct sink *s);
/* Fence devices, with secrets masked, and the state of each node's fencing. */
void view_fencing(const struct view *v, struct sink *s);
void view_status(const struct view *v, struct sink *s);
/* Write what needs attention: docs/reference/attention.md. Only for a view of the present. */
void view_attention(const struct view *v, struct sink *s);
/* Write all that a console shows, as of the wall-clock time `now_ms`: docs/api/calls.md, which
 * also explains `known`. */
void view_overview(const struct view *v, uint64_t now_ms, const char *known, struct sink *s);
/* Write the first `limit` stories whose position is below `before`, or one story with all its
 * effects. view_event_summary_by_id() returns false, and writes nothing, if the story is not kept.
 */
void view_event_summaries(const struct view *v, bool quorum, uint64_t before, uint32_t limit,
                          struct sink *s);
bool view_event_summary_by_id(const struct view *v, bool quorum, uint64_t id, struct sink *s);
/* Write the built-in types, and in brief the members of families that any node has. */
void view_types(const struct view *v, struct sink *s);
void view_type(const struct view *v, const struct type *t, struct sink *s);

#endif
