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
    bool is_required;    /* Each commit waits for it, because the quorum needs all its members. */
    bool streams, is_paused, needs_restart;
    uint64_t system, timeline;
    uint64_t position;      /* How far a primary has flushed, or a standby has received, its WAL. */
    uint64_t replayed;      /* How far a standby has replayed it. */
    uint64_t lag_bytes;     /* By how much the replay is behind the primary. */
    uint64_t lag_bytes_max; /* The limit of /readiness, unless the request has one. */
};

/* Get the whole response to a request that begins with `request_line`, which is untrusted. */
const char *status_answer(const char *request_line, struct served_status status, struct arena *a);

#endif
