/* Tells a server whose catalog is locked from one that hangs. Such a lock blocks each new login and
 * many queries, for as long as a client likes, so the server must not be killed for it. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_LOCK_WAITS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_LOCK_WAITS_H

#include "resources/types/postgresql/instance.h"
#include "resources/types/postgresql/sql.h"

/* Have a session read from the catalogs what lock_waits_ask() needs, while that is possible. */
void lock_waits_prepare(struct session *s);
/* Get who locks a catalog and what to do, for a notice; NULL if nobody does, or if that is unknown.
 * `s` must be connected, and loses its result. Blocks for a second at most. */
const char *lock_waits_ask(struct instance *in, struct session *s);

/* The server's processes as the kernel shows them, for a driver that cannot log in. */
struct process_survey {
    bool login_waits; /* A login of the driver waits for a lock. */
    /* The longest time for which a process has been stopped or in one uninterruptible wait, as for
     * a disk. Only the time counts that these calls have seen. */
    uint64_t stuck_ms;
    bool waits_for_disk; /* A process is in an uninterruptible wait now. */
    const char *advice;  /* Like the result of lock_waits_ask(), but less exact; never NULL. */
};
struct process_survey lock_waits_survey(struct instance *in, pid_t postmaster, const char *role);

#endif
