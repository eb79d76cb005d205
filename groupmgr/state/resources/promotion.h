/* Promotable clones: queries for the roles of clone instances, and for the ordered actions that
 * change them. Nodes use these to run the actions and to show them.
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
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_PROMOTION_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_PROMOTION_H

#include "base/copy_report.h"
#include "groupmgr/state/objects.h"

/* The rules know these types, and the property Of, by their names. */
#define PROMOTION_TYPE "Promotion"
#define PROMOTION_OF "Of"
#define POSTGRESQL_TYPE "PostgreSQL"
#define MIRROR_TYPE "Mirror"

/* ------------------------------------------------------------------- roles */

bool resource_is_promotion(const struct resource *r);
/* Return whether the type of `r` (may be NULL) itself ensures that a former primary cannot commit.
 * Such a primary is killed or suspended when its lease expires, so no failover waits for a
 * demote. */
bool resource_fences_old_primary(const struct resource *r);
/* Get the set's resource that `r` promotes; NULL if `r` is no Promotion, or has no `Of` yet. */
const struct resource *resource_promoted_by(const struct resource *r);
/* Get the clone instance that the Promotion resource `r` promotes on its owner node; NULL: none. */
const struct resource *promotion_target_instance(const struct resource *r);
/* Get the Promotion resource for a set's resource or for one of its clone instances; NULL: none. If
 * the Promotion is itself in a set, the result is its definition, not an instance. */
const struct resource *resource_promotion(const struct resource *r);
/* Get the Promotion resource for the clone instance `copy` on the same node, in any state; NULL:
 * none. */
const struct resource *promotion_of_instance(const struct resource *copy);
/* Return whether the clone instance `copy` has been promoted, and not been demoted since. */
bool instance_is_promoted(const struct resource *copy);
/* Get a clone instance that was promoted manually, and so keeps the cluster in maintenance; NULL:
 * none. Its node has answered the probe with REPORT_FOUND_PROMOTED. */
const struct resource *find_manually_promoted_instance(const struct cluster *c);
/* Get a node's promotion score for the resource `original`; false if the node has no score. */
bool promotion_score(const struct resource *original, uint32_t node, int64_t *ret);
/* Return whether the node's data is marked as outdated, which overrules its promotion score. */
bool node_data_is_outdated(const struct resource *original, uint32_t node);
/* Count the resources whose data on the node is marked as outdated. */
unsigned node_count_outdated_data(const struct cluster *c, uint32_t node);
/* Return whether the start of the clone instance `copy` may leave it promoted if it is found so.
 * The node then reports REPORT_FOUND_PROMOTED before REPORT_ONLINE; otherwise it must demote the
 * instance. The answer does not change once the start may proceed. */
bool instance_may_stay_promoted(const struct resource *copy);
/* Return whether the start of the clone instance `copy` may run it as a primary, to recover it from
 * a crash: no other instance has been promoted since, or will be before that start is over. */
bool instance_may_recover_as_primary(const struct resource *copy);
/* Get the last primary, if `g` waits for that clone instance because the running instances may lack
 * its writes. `*ret_best` then gets the running instance with the highest score. NULL: `g` does not
 * wait. */
const struct resource *group_awaited_primary(const struct group *g,
                                             const struct resource **ret_best);
/* Get a set whose clone instances must start before a node is chosen for `g`; NULL: none. */
const struct group *clone_set_awaited_by_group(const struct group *g);

/* The numbers that an agent gets as OCF_RESKEY_CRM_meta_*. */
struct copy_meta {
    unsigned clone; /* Position among the clone instances, from 0. */
    unsigned clone_max;
    unsigned promoted_max; /* 0: the resource is not promotable. */
};
struct copy_meta copy_meta(const struct resource *copy);

/* ----------------------------------------- clone actions and notifications */

/* The lists of instances in an OCF clone notification. The first four hold the instances for each
 * planned action, in execution order. The others group instances by their role before the
 * actions. */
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
const char *notification_list_name(enum step_list list); /* "demote", "master" */

enum step_phase { STEP_NONE, STEP_PRE, STEP_ACTION, STEP_POST };
const char *step_phase_name(enum step_phase phase); /* "pre" */

struct copy_step {
    enum step_phase phase;
    enum step_list action;
    uint32_t number; /* Identifies the clone notification; nonzero while an action runs. */
};

/* Get the current action and notification phase for a set's resource, its clone instance or
 * Promotion. */
struct copy_step current_clone_action(const struct resource *r);
/* Return whether the node must not yet begin the pending start or stop of `r`. */
bool resource_awaits_clone_step(const struct resource *r);
/* Return whether the clone instance `copy` must be notified of current_clone_action(). The node
 * then reports REPORT_NOTIFIED, whatever the agent has answered. Only instances that have reported
 * REPORT_LISTENS are notified. */
bool instance_needs_notification(const struct resource *copy);
/* Fill `ret` with the instances in `list` of the current clone notification or action, sorted by
 * node id, and return their number. `r` is a set's resource, one of its instances, or its
 * Promotion. */
unsigned get_notification_list(const struct resource *r, enum step_list list,
                               const struct resource *ret[NODES_MAX]);
/* Get a clone instance or Promotion whose action or notification the instances of `r` wait for;
 * NULL: none. */
const struct resource *resource_blocking_clone_step(const struct resource *r);

/* Get the ids of the resources that the last command has allowed to start or stop, or has given a
 * notification; no event reports that. The array is borrowed until the next command. */
const uint64_t *resources_changed_by_clone_steps(const struct cluster *c, unsigned *ret_count);

#endif
