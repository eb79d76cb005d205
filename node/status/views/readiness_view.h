/* The answer to cluster.readiness: for each group and standby, what was checked, when, with which
 * outcome, and what could not be checked.
 *
 * The called node chooses a bounded list of resources, and each node sends its results for
 * them:
 *
 *   peer.readiness  {resources: [id]}
 *       ->  {has_watchdog, checks: [{resource, topic, outcome, age_ms, text}]}
 *
 * Loop thread. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_READINESS_VIEW_H
#define HOLDFAST_NODE_STATUS_VIEWS_READINESS_VIEW_H

#include "node/status/views/views.h"

struct check_record;

enum {
    READINESS_GROUPS_MAX = 20,
    READINESS_RESOURCES_MAX = 200,
    READINESS_STANDBYS_MAX = 600, /* Pairs of a resource and a standby; limits the answer's size. */
};

/* Write the parameters of peer.readiness for the group or set `only`. If that is NULL, choose among
 * all groups, and prefer those for which the status has a reservation. */
void readiness_write_question(const struct view *v, const struct group *only, struct sink *s);
/* Write this node's answer to `question`, which may be malformed. */
void readiness_write_own(const struct check_record *rec, bool has_watchdog,
                         const struct value *question, struct sink *s);

struct readiness_reply {
    const char *node;           /* The node's name. */
    const struct value *result; /* The answer, which may be malformed; NULL: there is none. */
};

/* Write the answer to cluster.readiness from the nodes' `replies` to `question`. */
void view_readiness(const struct view *v, const struct group *only, const struct value *question,
                    const struct readiness_reply *replies, unsigned count, struct sink *s);

#endif
