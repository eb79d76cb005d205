/* Copies what a unit and systemd write to the journal into the resource's log.
 *
 * A child process does that, so that a hung disk or a damaged journal does not cost the resource
 * its driver. The child exits with the driver. The next child continues at the saved cursor. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_JOURNAL_H
#define HOLDFAST_RESOURCES_SYSTEMD_JOURNAL_H

#include "resources/driver/driver.h"

/* Begin a new run: earlier entries are not copied. */
void journal_begin(struct driver *d);
/* Start to copy the entries of `unit`, unless that is under way. */
void journal_follow(struct driver *d, const char *unit);
/* Copy the rest, and stop. journald lags behind, so wait up to `wait_ms` for systemd's entry about
 * the unit's failure. Returns the end of a message: the unit's last lines, or where to look. */
const char *journal_finish(struct driver *d, uint32_t wait_ms);

#endif
