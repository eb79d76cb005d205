/* Reads the outcome of this thread's last call from the cluster. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_OPERATION_H
#define HOLDFAST_CLIENTS_CLUSAPI_OPERATION_H

#include "clients/clusapi/object.h"

#include <ClusAPI.h>

/* Record the log index of this thread's last change; 0: it was refused. */
void operation_set_last(uint64_t index);
/* Wait for the outcome of that change, which was made through `handle`. Returns as
 * HoldfastWaitForOperation(). */
DWORD operation_await(void *handle, enum handle_kind kind, DWORD ms, HOLDFAST_OUTCOME *ret);
/* Get the result of a function that has seen the state which its change asked for: the code of the
 * outcome, or ERROR_IO_PENDING if that is not decided in a moment. 0 if the node has no outcome. */
DWORD operation_confirm(void *handle, enum handle_kind kind);

#endif
