/* Shows the promotion roles, scores and steps of copies (groupmgr/promotion.h), and their
 * replication reports (base/copy_report.h). */
#ifndef HOLDFAST_NODE_VIEWS_VIEW_ROLE_H
#define HOLDFAST_NODE_VIEWS_VIEW_ROLE_H

#include "groupmgr/promotion.h"
#include "node/views/views.h"

/* Get a number from the replication report of `r`, or 0. Only Online, promotable copies report. */
int64_t copy_report_number(const struct cluster *c, const struct resource *r, const char *key);
bool copy_has_report(const struct cluster *c, const struct resource *r);
/* Get "standby, timeline 3, lag 16 MiB, can take over"; NULL: there is nothing to say of `r`. */
const char *replication_text(const struct cluster *c, const struct resource *r, struct arena *a);
/* Return whether `r` is an Online copy that has a promotion, and is not promoted. */
bool copy_is_standby(const struct resource *r);
/* Return whether `r` is a standby with a valid score, so that it could be promoted. */
bool copy_can_take_over(const struct resource *r);
/* Count the other copies of the same original that are promoted, or can take over. */
unsigned copy_count_other_promotable(const struct resource *copy);
/* Get a copy that `g` has promoted, and whose commits wait for a standby; NULL: none. */
const struct resource *group_waiting_primary(const struct cluster *c, const struct group *g);

/* Write one pair, "roles": the copies in `set` that have a promotion. */
void view_roles(const struct view *v, const struct group *set, struct sink *s);
/* Write the pairs about the promotion role of `r`; most resources have none. */
void view_role(const struct view *v, const struct resource *r, struct sink *s);

#endif
