/* Remembers which copy was promoted last, and which others have followed it. An agent cannot know
 * that: its scores outlast a power cut, and a restarted standby may not know how far it had got.
 * All this applies where role_tracks_primary() is true.
 *
 * Invariant 1: a start recovers a crashed primary only if no other copy has been promoted since,
 * and none is promoted during that start. A node acts on a promote only after its step has released
 * it. That release takes ROLE_NEWEST from all other copies, and waits while one has ROLE_RECOVERS.
 *
 * Invariant 2: a copy that has stopped since it last ran beside the primary is not promoted on a
 * score from before that stop, because its next start deletes that score. Nor is it promoted on a
 * new one, until the last primary has turned out to be unfit or the copy has been confirmed. A stop
 * after a graceful demote does not count: the copy can have missed no write since.
 *
 * A standby that is found promoted was promoted manually, and becomes the last primary even if it
 * is demoted again. A former primary, a new copy or a long absent one does not: it may simply have
 * started at boot. */
#ifndef HOLDFAST_GROUPMGR_RULES_LAST_PRIMARY_H
#define HOLDFAST_GROUPMGR_RULES_LAST_PRIMARY_H

#include "groupmgr/state/resources/role.h"

/* Bring the flags up to date with the copies of `original`. This also derives them when the
 * functional level has been raised. */
void last_primary_update(const struct resource *original);
/* Note that the start of `copy` is released now. */
void last_primary_note_start(const struct resource *copy);
/* Note that the attribute `name` of `n` is set by the agent on the node `writer`; 0: by an
 * operator. A score confirms a running copy, unless it is that copy's own score. With
 * found-promoted-RESOURCE, the OCF driver reports that it has found its copy promoted. */
void last_primary_note_attribute(const struct cluster *c, const struct node_record *n,
                                 const char *name, uint32_t writer);
/* Return whether `copy`, which may be NULL, must leave the role to the last primary. */
bool copy_yields_to_last_primary(const struct resource *copy);

#endif
