/* Makes a copy able to follow the primary: restarts, rewinds or clones it. The work runs in the
 * background, so that the driver goes on answering. It dies with the driver, and the next driver
 * starts it again. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_REPAIR_H
#define HOLDFAST_RESOURCES_POSTGRESQL_REPAIR_H

#include "resources/types/postgresql/instance.h"

enum repair { REPAIR_RESTART, REPAIR_REWIND, REPAIR_CLONE };

/* Begin a repair, unless one has failed a short time ago. `why` is a clause for the log. A rewind
 * becomes a clone if the last repair was one, too. All but a restart need a primary. */
void repair_begin(struct instance *in, enum repair kind, const char *why);
/* Advance the repair, and report it. Returns false if there is none. No server runs after it. */
bool repair_continue(struct instance *in);
/* Get why the last repair has failed; NULL if it has not. */
const char *repair_failure(void);
/* Return whether the copy was rewound, and has not streamed since. */
bool repair_is_unverified(void);
/* Note that the copy streams. */
void repair_note_streaming(void);
void repair_cancel(struct instance *in);

#endif
