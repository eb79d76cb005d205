/* Copies what a unit and systemd write to the journal into the resource's log.
 *
 * A child process does that, so that a hung disk or a damaged journal does not cost the resource
 * its driver. The child exits with the driver. The next child continues at the saved cursor. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_JOURNAL_H
#define HOLDFAST_RESOURCES_SYSTEMD_JOURNAL_H

#include "resources/driver/driver.h"

/* Set the journal position to now, so that entries of earlier runs are not copied to the log. */
void journal_skip_older_entries(struct driver *d);
/* Start to copy the journal entries of `unit` to the resource's log, unless already started. */
void journal_start_copying(struct driver *d, const char *unit);
/* Copy the remaining journal entries, and stop. journald lags, so wait up to `wait_ms` for its
 * entry on the unit's failure. Returns a message suffix: the last lines as a quote, or where
 * to look. */
const char *journal_drain(struct driver *d, uint32_t wait_ms);

#endif
