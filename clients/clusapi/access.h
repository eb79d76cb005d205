/* The access that a new handle gets. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_ACCESS_H
#define HOLDFAST_CLIENTS_CLUSAPI_ACCESS_H

#include "clients/clusapi/object.h"

/* Returns ERROR_INVALID_PARAMETER if `desired` is 0, has unknown bits, or asks for change access
 * without read access. Otherwise returns 0. */
[[nodiscard]] uint32_t validate_desired_access(uint32_t desired);
/* Get CLUSAPI_READ_ACCESS or CLUSAPI_ALL_ACCESS for a `desired` that has passed
 * validate_desired_access(). The cluster is asked only if more than read access is desired: each
 * later call checks read access anyway. Returns 0, ERROR_ACCESS_DENIED, or an error of
 * session_call(). */
[[nodiscard]] uint32_t access_grant(struct session *s, uint32_t desired, DWORD *ret_granted);
/* Record why a handle with read access cannot make a change. Returns ERROR_ACCESS_DENIED. */
[[nodiscard]] uint32_t access_refuse_change(void);

#endif
