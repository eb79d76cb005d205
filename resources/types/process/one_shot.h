/* The start note (resources/guardian/cleanup/start_note.h) of a one-shot process that has a
 * StopCommand. */
#ifndef HOLDFAST_RESOURCES_PROCESS_ONE_SHOT_H
#define HOLDFAST_RESOURCES_PROCESS_ONE_SHOT_H

#include "resources/driver/handler/handler.h"

/* Add the note to `plan`, whose other members are set, if the resource needs one. The guardian
 * writes and removes it. */
void one_shot_plan_start_note(const struct handler_context *c, struct guardian_plan *plan,
                              struct arena *a);
/* Run `holdfast-monitor stop-after-boot`, and return its exit status. Blocks. */
int one_shot_stop_after_boot(const char *stale_path);

#endif
