/* The question whether a resource could start on this node, in the process that answers it. It is
 * an order (resources/types/driver_link.h) with two more fields:
 *
 *   mounts     the directories at which the group mounts file systems that are not mounted here
 *   has_maker  the resource depends on a program that does not run here, and may create anything
 *
 * These functions may block. */
#ifndef HOLDFAST_RESOURCES_RUN_STANDBY_QUESTION_H
#define HOLDFAST_RESOURCES_RUN_STANDBY_QUESTION_H

#include "base/value.h"

/* Read the question from standard input into `a`; NULL if it is malformed. */
const struct value *standby_read_question(struct arena *a);
/* Return whether another resource may provide `path`, or the target of a symbolic link in it. NULL
 * stands for something without a path. */
bool standby_may_be_provided(const struct value *question, const char *path);

#endif
