/* Reads the promotion scores in answers. `resources` is the array of resource.list, and `groups`
 * that of cluster.status. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_COPY_SCORES_H
#define HOLDFAST_CLIENTS_CLI_CALL_COPY_SCORES_H

#include "clients/cli/call/call.h"

/* Get a clone instance's promotion score; negative if the instance is not fit for promotion. */
int64_t copy_promotion_score(const struct value *copy);
/* Return whether a resource is a running standby that could not be promoted. A copy is Online long
 * before its data is current, and only its score shows that. */
bool copy_lacks_promotion_score(const struct value *copy);
/* Return whether another promotable standby has a higher promotion score than `copy`. */
bool copy_has_better_standby(const struct value *resources, const struct value *copy);
/* Return whether `group` is or follows a primary that does not fail back to `node`, because another
 * standby has a higher score.
 *
 * Some agents rank equal standbys by name, or give only one a score. Routines cancel such a
 * failback, so that no primary moves after they have finished. */
bool failback_loses_on_score(const struct value *groups, const struct value *resources,
                             const struct value *group, const char *node);

#endif
