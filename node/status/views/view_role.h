/* Shows the promotion role, score and pending action of clone instances ("copies",
 * groupmgr/state/resources/promotion.h), and their replication status (base/copy_report.h). */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_VIEW_ROLE_H
#define HOLDFAST_NODE_STATUS_VIEWS_VIEW_ROLE_H

#include "groupmgr/state/resources/promotion.h"
#include "node/status/views/views.h"

/* Get a number from the replication status of an Online, promotable clone instance; else 0. */
int64_t get_replication_status_number(const struct cluster *c, const struct resource *r,
                                      const char *key);
bool instance_has_replication_status(const struct cluster *c, const struct resource *r);
/* Format replication status: "standby, timeline 3, lag 16 MiB, can take over"; NULL: none. */
const char *replication_text(const struct cluster *c, const struct resource *r, struct arena *a);
/* Return whether `r` is an Online, unpromoted instance of a promotable resource. */
bool copy_is_standby(const struct resource *r);
/* Return whether `r` is a standby instance with a promotion score that lets it be promoted. */
bool standby_can_be_promoted(const struct resource *r);
/* Return whether the copy `r` is a standby that follows its primary, with or without a score. */
bool standby_replicates(const struct cluster *c, const struct resource *r);
/* Return whether the standby replicates, and the operator has chosen that it never takes over. */
bool standby_is_distant(const struct cluster *c, const struct resource *r);
/* Return whether `r` is a copy of a mirror that is not known to be equal to the other one. */
bool mirror_copy_lacks_sync(const struct cluster *c, const struct resource *r);
/* Explain that `g` waits for a copy of its mirror, and the way out; null: it does not. */
const char *explain_wait_for_mirror(const struct cluster *c, const struct group *g,
                                    struct arena *a);
/* Count the other instances of the same resource that are promoted, or could be promoted. */
unsigned count_other_promotable_instances(const struct resource *copy);
/* Get a primary that the group `g` has promoted, and whose commits wait for a standby; or NULL. */
const struct resource *find_primary_with_waiting_commits(const struct cluster *c,
                                                         const struct group *g);

/* Write the field "roles": the role of each promotable resource instance in the group set. */
void view_roles(const struct view *v, const struct group *set, struct sink *s);
/* Write the fields about the promotion role of the resource `r`; most resources have none. */
void view_role(const struct view *v, const struct resource *r, struct sink *s);

#endif
