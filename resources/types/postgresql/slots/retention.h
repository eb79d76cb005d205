/* Keeps the WAL that an absent copy or the archive still needs, as far as the disk allows. Blocks
 * for seconds at most.
 *
 * The primary records what is needed in an attribute. Each server has one replication slot, which
 * its driver moves up to there, so whichever copy is promoted next has that WAL, too. No standby
 * streams through this slot. So replication never depends on it, and it holds up no vacuum.
 *
 * Invariant: no slot fills the disk. max_slot_wal_keep_size defaults to half of the space that the
 * WAL could take. Before the slot reaches that, the driver gives up whatever is furthest behind, so
 * that the server does not invalidate the slot for all. If the user has lifted that limit, a
 * standby still drops any unused slot at the default, such as one left from its time as the
 * primary. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_RETENTION_H
#define HOLDFAST_RESOURCES_POSTGRESQL_RETENTION_H

#include "resources/types/postgresql/instance.h"

#define RETENTION_SLOT "holdfast"
/* Over pg_replication_slots: how many more Holdfast may take. Each base backup needs one, too. */
#define FREE_SLOTS_EXPRESSION "current_setting('max_replication_slots')::int - count(*) - 2"
/* Over pg_replication_slots AS s: why the slot is invalid. Only version 17 and later record it. */
#define INVALIDATION_EXPRESSION                                                               \
    "CASE coalesce(to_jsonb(s)->>'invalidation_reason', nullif(to_jsonb(s)->>'conflicting', " \
    "'false'), 'wal_removed') WHEN 'wal_removed' THEN 'behind by max_slot_wal_keep_size' "    \
    "WHEN 'idle_timeout' THEN 'unused for idle_replication_slot_timeout' "                    \
    "ELSE 'in conflict with the recovery' END"

/* Get how much WAL a slot of Holdfast may keep; 0: unknown. */
uint64_t retention_bound_bytes(struct instance *in);
/* Take one step, every few seconds. A primary passes how far each copy that is connected has
 * flushed its WAL, by the copy's index; a standby passes NULL. Needs a loaded `in->view`. */
void retention_reconcile(struct instance *in, const uint64_t *flushed);

#endif
