/* The promoted role of a copy, and the steps in which the copies of a resource change their roles.
 * This is what a node needs to carry them out, and to show them.
 *
 * An *original* is a resource of a set, and a *copy* is its instance in a member (sets.h). A
 * *promotion* is a resource of PROMOTION_TYPE whose property `Of` names an original. Its start
 * promotes the copy on its node, and its stop demotes that copy. It may be reported Offline or
 * Failed only when the copy is not promoted.
 *
 * The copies of an OCF agent, and those that have a promotion, take one *step* at a time. Each copy
 * that listens reports the `pre` notification, then the actions run, then each reports `post`.
 * Until its step allows it, a pending copy or promotion is *held*. A copy that fails or is lost has
 * stopped without a step: the others then get only `post demote` and `post stop`. */
#ifndef HOLDFAST_GROUPMGR_PROMOTION_H
#define HOLDFAST_GROUPMGR_PROMOTION_H

#include "groupmgr/objects.h"

#define PROMOTION_TYPE "Promotion"
#define PROMOTION_OF "Of"
#define POSTGRESQL_TYPE "PostgreSQL"
/* With the name of an original, these are attributes of nodes. */
#define SCORE_PREFIX "master-"
#define OUTDATED_PREFIX "outdated-"

/* ------------------------------------------------------------------- roles */

/* Return whether `r` has PROMOTION_TYPE. */
bool resource_is_promotion(const struct resource *r);
/* Return whether the type of `r`, which may be NULL, sees to it that a deposed primary cannot
 * commit. Such a primary is killed or suspended when its lease expires, so no failover waits for a
 * demote. */
bool resource_fences_old_primary(const struct resource *r);
/* Get the original that `r` promotes; NULL if `r` is no promotion, or has no `Of` yet. */
const struct resource *promotion_original(const struct resource *r);
/* Get the copy of that original on the owner of `r`; NULL: there is none. */
const struct resource *promotion_copy(const struct resource *r);
/* Get the promotion of an original, or of a copy's original; NULL: none. If the promotion is in a
 * set, this is an original, too. */
const struct resource *resource_promotion(const struct resource *r);
/* Get the promotion that the node of `copy` owns, in any state; NULL: none. */
const struct resource *copy_promotion(const struct resource *copy);
/* Return whether `copy` has been promoted, and not been demoted since. */
bool copy_is_promoted(const struct resource *copy);
/* Get a copy that was promoted manually, and so keeps the cluster in maintenance; NULL: none. Its
 * node has answered the probe with REPORT_FOUND_PROMOTED. */
const struct resource *cluster_manual_primary(const struct cluster *c);
/* Get the score of a node for an original; false if it has none. */
bool promotion_score(const struct resource *original, uint32_t node, int64_t *ret);
/* Return whether the node's data is marked as outdated, which overrules its score. */
bool promotion_is_outdated(const struct resource *original, uint32_t node);
/* Return whether the start of `copy` may leave it promoted, if it finds it so. The node then
 * reports REPORT_FOUND_PROMOTED before REPORT_ONLINE. Otherwise the start must demote it. The
 * answer is fixed once the start is no longer held. */
bool copy_may_stay_promoted(const struct resource *copy);
/* Return whether the start of `copy` may run it as a primary, to recover it from a crash: no other
 * copy has been promoted since, or will be before that start is over. */
bool copy_may_recover(const struct resource *copy);
/* Get the last primary, if `g` does not run for lack of it: other copies run, but may lack its
 * writes. `*ret_best` then gets the one with the highest score. NULL: `g` does not wait for that.
 */
const struct resource *group_awaited_primary(const struct group *g,
                                             const struct resource **ret_best);
/* Get a set whose copies must start before a node is chosen for `g`; NULL: none. */
const struct group *group_awaited_copies(const struct group *g);

/* The numbers that an agent gets as OCF_RESKEY_CRM_meta_*. */
struct copy_meta {
    unsigned clone; /* Position among the copies, from 0. */
    unsigned clone_max;
    unsigned promoted_max; /* 0: the original has no promotion. */
};
struct copy_meta copy_meta(const struct resource *copy);

/* ------------------------------------------------------------------- steps */

/* The lists of a notification. The first four are also the actions of steps, in the order in which
 * they are taken. They name the whole plan; the others name the roles before that plan. */
enum step_list {
    STEP_DEMOTE,
    STEP_STOP,
    STEP_START,
    STEP_PROMOTE,
    STEP_MASTER,
    STEP_SLAVE,
    STEP_ACTIVE,
    STEP_INACTIVE,
    STEP_LIST_COUNT
};
const char *step_list_name(enum step_list list); /* "demote", "master" */

enum step_phase { STEP_NONE, STEP_PRE, STEP_ACTION, STEP_POST };
const char *step_phase_name(enum step_phase phase); /* "pre" */

struct copy_step {
    enum step_phase phase;
    enum step_list action;
    uint32_t number; /* Differs for each notification of an original; never 0 in a step. */
};

/* Get the step of an original, of a copy's original, or of the one that a promotion promotes. */
struct copy_step resource_step(const struct resource *r);
/* Return whether the node must not yet begin the pending start or stop of `r`. */
bool resource_waits_for_step(const struct resource *r);
/* Return whether `copy` must be notified of resource_step(). The node then reports REPORT_NOTIFIED,
 * whatever the agent has answered. Only copies that have reported REPORT_LISTENS are notified. */
bool copy_needs_notification(const struct resource *copy);
/* Get the copies in a list, by node id, for a notification or an action that is due now. `r` is as
 * for resource_step(). Returns their number. */
unsigned step_list_get(const struct resource *r, enum step_list list,
                       const struct resource *ret[NODES_MAX]);
/* Get a copy or promotion that the present step of `r` waits for; NULL: none. */
const struct resource *step_awaited_resource(const struct resource *r);

/* Steps leave no events. Get the ids of the resources that the last command has stopped holding, or
 * has given a notification. They are borrowed until the next command. */
const uint64_t *cluster_step_changes(const struct cluster *c, unsigned *ret_count);

#endif
