/* Stands in for the record of a start that could not be observed. The service is taken to have read
 * its unit, and the configuration files that its command and those files mention. Blocks. */
#ifndef HOLDFAST_RESOURCES_INSPECT_UNOBSERVED_H
#define HOLDFAST_RESOURCES_INSPECT_UNOBSERVED_H

#include "resources/inspect/inspection.h"
#include "resources/inspect/start_record.h"

/* `request` is an item of describe-files (survey.h). The record lives in the inspector's arena. */
struct start_record record_from_mentions(struct inspector *in, const struct value *request);

#endif
