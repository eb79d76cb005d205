/* Whether a resource can report when it is ready. */
#ifndef HOLDFAST_NODE_SERVICES_READINESS_H
#define HOLDFAST_NODE_SERVICES_READINESS_H

#include "groupmgr/groupmgr.h"

/* Return whether Online means that the resource does its work, and not only that it was started. */
bool resource_reports_readiness(const struct resource *r);

#endif
