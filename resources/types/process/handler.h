/* Type "Generic Application" (alias "process"): a command line and everything it starts, under a
 * guardian (resources/guardian/guardian.h) of its own.
 *
 * Its offline instruction, a DWORD named "Generic Application" or "process": 0 kills at once; 1, or
 * no instruction, stops gracefully. */
#ifndef HOLDFAST_RESOURCES_PROCESS_HANDLER_H
#define HOLDFAST_RESOURCES_PROCESS_HANDLER_H

#include "resources/driver/handler/handler.h"

extern const struct handler_ops process_handler;

#endif
