/* The answers to the HTTP checks of load balancers. Paths and status codes are those of Patroni's
 * REST API, so that a configuration for that works unchanged. Pure. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_STATUS_ANSWERS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_STATUS_ANSWERS_H

#include "base/value.h"

enum served_role {
    SERVES_NOTHING, /* Clients must not be sent to this copy. */
    SERVES_AS_PRIMARY,
    SERVES_AS_STANDBY,
};

struct served_status {
    enum served_role role;
    bool is_synchronous; /* Commits may wait for this standby. */
    bool streams;
    uint64_t timeline, lag_bytes;
};

/* Get the whole response to a request that begins with `request_line`, which is untrusted. */
const char *status_answer(const char *request_line, struct served_status status, struct arena *a);

#endif
