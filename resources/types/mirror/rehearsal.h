/* Rehearses the first start of a new mirror on this node, for `plan` and `mirror create`. Changes
 * nothing, except that it loads the kernel's modules. Blocks. */
#ifndef HOLDFAST_RESOURCES_MIRROR_REHEARSAL_H
#define HOLDFAST_RESOURCES_MIRROR_REHEARSAL_H

#include "resources/types/mirror/instance.h"

/* Print the answer to the question's task (resources/driver/standby_question.h). The survey is the
 * size of the disk. */
void rehearsal_run(struct mirror *m);

#endif
