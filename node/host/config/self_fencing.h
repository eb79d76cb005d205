/* How the configuration file has a node fence itself. Pure. */
#ifndef HOLDFAST_NODE_HOST_CONFIG_SELF_FENCING_H
#define HOLDFAST_NODE_HOST_CONFIG_SELF_FENCING_H

#include <string.h>

#include "node/host/config/config.h"

/* Return whether the file makes the node rely on a watchdog. */
static inline bool config_requests_watchdog(const struct config *file)
{
    const char *how = file->self_fence != NULL ? file->self_fence : "auto";

    return file->witness_host == 0 &&
           (strcmp(how, "watchdog") == 0 || (strcmp(how, "auto") == 0 && file->watchdog != NULL));
}

#endif
