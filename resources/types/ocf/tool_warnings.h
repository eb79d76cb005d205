/* Warns of an agent that does not get from Holdfast what it would get from Pacemaker. Many agents
 * take the empty output of a refused tool for an answer, and then succeed. So a tool leaves a note
 * in memory, and the driver's checks report it. */
#ifndef HOLDFAST_RESOURCES_OCF_TOOL_WARNINGS_H
#define HOLDFAST_RESOURCES_OCF_TOOL_WARNINGS_H

#include "resources/types/ocf/actions.h"

/* In a tool: note that `call` was refused. The note lasts for the run. That of a stop lasts for the
 * next run, since an offline resource shows no warning. */
void tool_note_refusal(const char *call, const char *reason, struct arena *a);
/* In a tool: note that the dampening of `attribute` is ignored; NULL drops the note. */
void tool_note_dampening(const char *attribute, const char *warning, struct arena *a);

/* In the driver: drop the notes that the beginning of a run, or of its stop, outdates. */
void tool_warnings_begin_run(struct arena *a);
void tool_warnings_begin_stop(struct arena *a);
/* Get the most severe warning, valid during the call; "" if there is none. */
const char *tool_warning(const struct instance *in);

#endif
