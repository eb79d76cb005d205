/* Warns of an agent that does not get from Holdfast what it would get from Pacemaker. Many agents
 * take the empty output of a refused tool for an answer, and then succeed. So a tool leaves a note
 * in memory, and the driver's checks report it. */
#ifndef HOLDFAST_RESOURCES_OCF_TOOL_WARNINGS_H
#define HOLDFAST_RESOURCES_OCF_TOOL_WARNINGS_H

#include "resources/types/ocf/actions.h"

/* Record that a Pacemaker tool substitute refused `call`. The warning lasts for the resource's run;
 * one from a stop lasts for the next run, since an offline resource shows no warning. */
void tool_record_refusal(const char *call, const char *reason, struct arena *a);
/* Record the warning that the dampening of `attribute` is ignored; NULL removes the warning. */
void tool_record_ignored_dampening(const char *attribute, const char *warning, struct arena *a);

void tool_warnings_clear_for_start(struct arena *a);
void tool_warnings_clear_for_stop(struct arena *a);
/* Get the most severe warning about the agent, valid during the driver call; "" if none. */
const char *tool_get_worst_warning(const struct instance *in);

#endif
