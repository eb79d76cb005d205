#include "resources/types/postgresql/shutdown.h"

#include <signal.h>

#include "base/error.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/backups/backup.h"
#include "resources/types/postgresql/clients/status_port.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/round.h"
#include "resources/types/postgresql/server.h"

enum { POLL_MS = 200 };

static const char clients_query[] = "SELECT count(*) = 0 AS are_gone FROM pg_stat_activity WHERE "
                                    "backend_type = 'client backend' AND pid <> pg_backend_pid() "
                                    "AND usename <> '" REPLICATION_USER "'";

enum driver_outcome shutdown_refuse_if_locked(struct instance *in)
{
    const char *lock = backup_update_lock(in, true);

    return lock != NULL ? driver_set_answer(DRIVER_STAYS_ONLINE,
                                            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, "%s", lock)
                        : DRIVER_DONE;
}

/* Have the server refuse new sessions, and return whether the others close within StopTimeout.
 *
 * The driver keeps its own session, and goes on managing a primary. Otherwise the last commits
 * would wait until the timeout for a standby that is lost meanwhile, and that cannot connect again.
 */
static bool wait_for_clients(struct instance *in, bool is_demotion)
{
    uint64_t begin_ms = driver_clock_ms();

    server_query(in, ""); /* Connect while that is possible. */
    server_signal(SIGTERM);
    while (!server_has_exited(POLL_MS)) {
        /* A server that is shutting down refuses a new connection as if it were recovering. */
        const struct session *s = server_is_recovering() ? NULL : server_query(in, clients_query);

        if (s != NULL && sql_is_true(s, 0, "are_gone"))
            break;
        if (counted_ms(begin_ms) >= instance_get_numeric_property(in, "StopTimeout"))
            return false;
        driver_progress(0, "client sessions to close");
        if (s != NULL && is_demotion && cluster_read_state(in) &&
            reconcile_pg_instance(in, NULL) != DRIVER_DONE)
            return false;
    }
    return true;
}

/* Return whether the server has crashed during its shutdown. After the crash of a child process,
 * the postmaster aborts all sessions and exits in its usual way, so only pg_control shows that. */
static bool shutdown_was_interrupted(struct instance *in, enum shutdown_mode mode)
{
    return !server_has_exited_cleanly(in) ||
           (mode == SHUTDOWN_SMART && in->report.role == ROLE_PRIMARY &&
            strstr(directory_run_pg_controldata(in), " in production") != NULL);
}

enum driver_outcome shutdown_server(struct instance *in, enum shutdown_mode mode, bool is_demotion)
{
    driver_promise_round(0);
    if (!server_is_tracked())
        return DRIVER_DONE;
    /* Checkpoint while clients are still served, so that the shutdown checkpoint is short. */
    if (is_demotion && mode != SHUTDOWN_IMMEDIATE && !directory_is_full(in) &&
        !server_checkpoint(in))
        return driver_fail(ERROR_RESOURCE_CALL_TIMED_OUT, "the server hangs");
    status_port_withdraw();
    bool has_cut_sessions = mode == SHUTDOWN_SMART && !wait_for_clients(in, is_demotion);

    server_reset_idle_time();
    bool is_in_time = server_stop(
        in, mode, is_demotion && rules_promotion_is_moving(&in->view) && archive_has_successor(in));

    status_port_resume();
    if (server_is_tracked())
        return driver_fail(ERROR_RESOURCE_CALL_TIMED_OUT, "the server did not shut down");
    if (has_cut_sessions)
        return driver_deviate(ERROR_RESOURCE_CALL_TIMED_OUT,
                              "the smart shutdown did not finish within StopTimeout, so the "
                              "remaining sessions were terminated");
    if (!is_in_time)
        return driver_deviate(
            ERROR_RESOURCE_CALL_TIMED_OUT,
            "the server did not shut down in time, so a harder shutdown mode was used");
    if (shutdown_was_interrupted(in, mode))
        return driver_deviate(ERROR_PROCESS_ABORTED,
                              "the shutdown was interrupted: the server crashed or was killed");
    return DRIVER_DONE;
}
