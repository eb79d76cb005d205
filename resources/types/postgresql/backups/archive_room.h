/* Sees to a disk that fills with WAL which the archive lacks. Blocks while the disk hangs. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_ROOM_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_ROOM_H

#include "resources/types/postgresql/backups/archive_ledger.h"
#include "resources/types/postgresql/instance.h"

/* Get the warning that asks the operator to decide, if the `count` files that this copy holds for
 * the archive take a third of their room; else NULL. That is before the standbys' slots reach their
 * bound, after which only the primary has its waiting files. */
const char *archive_room_ask_for_decision(struct instance *in, const struct ledger *l,
                                          uint64_t count);
/* Return whether the operator has decided to give those files up. */
bool archive_room_has_consent(struct instance *in);
/* Withdraw that consent. Returns false if that fails, as when it has been spent already. */
bool archive_room_spend_consent(struct instance *in);

/* If the disk is nearly full, remove the archived segments that no slot may keep. The server would
 * do so at its next checkpoint, but needs room for that first. The server must be no running
 * primary. */
void archive_room_free(struct instance *in, const struct ledger *l);

#endif
