/* The functions that write the answers to calls that read the state. */
#ifndef HOLDFAST_NODE_CALLS_QUERY_H
#define HOLDFAST_NODE_CALLS_QUERY_H

#include "base/value.h"
#include "node/views/views.h"

struct query;

/* For the table: m->answer of calls that read the state. */
uint32_t answer_status(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_attention(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_overview(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_settings(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_time(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_nodes(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_node(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_networks(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_network(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_interface(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_group(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_resource(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_operations(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_operation(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_agents(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_fences(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_events(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_stories(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_story(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_why(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_types(const struct query *q, const struct view *v, struct sink *s);
uint32_t answer_invitations(const struct query *q, const struct view *v, struct sink *s);

#endif
