/* Rates the suspension of a service by the file systems that its process can write to. */
#ifndef HOLDFAST_RESOURCES_DRIVER_SHARED_STORAGE_H
#define HOLDFAST_RESOURCES_DRIVER_SHARED_STORAGE_H

#include <sys/types.h>

#include "base/value.h"
#include "resources/schema/suspension.h"

struct suspendability shared_storage_rate(pid_t pid, struct arena *a);

#endif
