/* Reads the promotion scores in answers. `resources` is the array of resource.list, and `groups`
 * that of cluster.status. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_COPY_SCORES_H
#define HOLDFAST_CLIENTS_CLI_CALL_COPY_SCORES_H

#include "clients/cli/call/call.h"

/* Get the score of a resource; negative if it could not be promoted. */
int64_t copy_score(const struct value *copy);
/* Return whether a resource is a running standby that could not be promoted. A copy is Online long
 * before its data is current, and only its score shows that. */
bool copy_is_behind(const struct value *copy);
/* Return whether `group` is or follows a primary that could run on `node`, but does not fail back
 * there because another standby has a higher score.
 *
 * Some agents rank equal standbys by name. Such a failback would wait until the other standby is
 * lost, and then interrupt the primary at the worst time. So routines cancel it. */
bool failback_is_outscored(const struct value *groups, const struct value *resources,
                           const struct value *group, const char *node);

#endif
