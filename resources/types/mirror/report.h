/* What a copy of a mirror tells the cluster and the operator.
 *
 * The report, in the attribute copy-RESOURCE, has the words role=primary or role=standby, state=,
 * progress= (percent, while syncing or copying), bytes= (the disk's size) and key= (link.h). The
 * states are in-sync, syncing, alone, outdated, disk-failed, diverged, blank, waiting and copying.
 */
#ifndef HOLDFAST_RESOURCES_MIRROR_REPORT_H
#define HOLDFAST_RESOURCES_MIRROR_REPORT_H

#include "resources/types/mirror/instance.h"

enum mirror_topic { TOPIC_STATE, TOPIC_FAILED_STEP, TOPIC_GROWTH, TOPIC_BLOCKED_CLIENTS };

const char *report_format(struct mirror *m);
/* Warn of a state that will not end without an operator, or end the warning. */
void report_warn_of_state(struct mirror *m);

#endif
