/* Gets the settings of a resource that matter when its files are described or compared. Pure. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_SURVEY_TERMS_H
#define HOLDFAST_NODE_CHECKS_FILES_SURVEY_TERMS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Return whether the files of `r` are described: those that its start has used, the host's
 * paths in a container's Volumes, or its SameFiles. */
bool survey_covers(const struct resource *r);
/* Return whether `r` is an idle copy that would start if its set lost a running one. */
static inline bool resource_is_spare_copy(const struct resource *r)
{
    return r->original != NULL && r->state == RESOURCE_OFFLINE &&
           (r->group->spare == CAUSE_ENOUGH_COPIES || r->group->spare == CAUSE_COPY_DRAINED);
}
/* Return whether `n` compares its files with the description of the source of `r`. */
bool survey_compares_on(const struct node *n, const struct resource *r);
/* Get the running resource that is described for `r`: itself, or the first running copy of its set.
 * NULL: there is none. */
const struct resource *survey_find_source(const struct cluster *c, const struct resource *r);

/* Get a digest of those properties of `r` that decide which files its next start uses. A
 * specification serves only while this is unchanged. Health checks and time limits do not count. */
uint64_t survey_settings(const struct resource *r);
/* Return whether `r` runs with other values of those properties than its next start would use. */
bool survey_settings_are_pending(const struct resource *r);

/* Write the pairs that both verbs of resources/inspect/survey.h need to know about `r`.
 * `owner` is the node that has described its files. If `is_comparison`, the files of SameFiles may
 * differ, because they are compared apart. */
void survey_write_terms(const struct cluster *c, const struct resource *r, uint32_t owner,
                        bool is_comparison, struct sink *s);
/* Write the pairs that only describe-files needs. `started_ms` gets the wall time at which the
 * start of an Online resource began, or an earlier one. `why_unobserved` is NULL if there is a
 * record. */
void survey_write_start(const struct cluster *c, const struct resource *r,
                        const char *why_unobserved,
                        uint64_t (*started_ms)(const struct resource *r, void *data), void *data,
                        struct sink *s);

#endif
