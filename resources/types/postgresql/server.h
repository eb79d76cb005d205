/* Manages a copy's PostgreSQL server: its process, and the driver's SQL session. A replacement
 * driver is not the server's parent, so a pidfd tracks it. Blocks for the stated times. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SERVER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SERVER_H

#include "resources/types/postgresql/clients/lock_waits.h"
#include "resources/types/postgresql/instance.h"
#include "resources/types/postgresql/sql.h"

/* Take over the server that a former driver has started, if one runs. Returns NULL, or an error
 * about a server that somebody else has started in the data directory. */
const char *server_adopt_running(struct instance *in);
/* Start the server with `role` as the text of role.conf, and with further `options`, which may be
 * NULL. Returns NULL or an error message. */
const char *server_start(struct instance *in, const char *role, const char *const *options);
/* Return whether a server was started or found, and its exit has not been handled since. */
bool server_is_tracked(void);
/* Wait up to `wait_ms`, and return whether the server has exited; if so, stop tracking it. */
bool server_has_exited(uint32_t wait_ms);
/* Return whether the tracked server has exited, without changing any state. */
bool server_exit_is_pending(void);
/* Get the cause of an unexpected server exit, and revert a configuration that may be to blame. */
const char *server_diagnose_exit(struct instance *in);
/* Return whether the server exited in its recovery, and not before, as for a setting or its port.
 */
bool server_log_shows_failed_recovery(struct instance *in);
/* Return whether the exited postmaster has waited for all of its child processes. */
bool server_has_exited_cleanly(struct instance *in);

/* Give the running server a new role.conf, if that differs. Returns NULL, or what went wrong. */
const char *server_write_role_conf(struct instance *in, const char *role);
bool role_conf_equals(struct instance *in, const char *role);
void server_reload(void);
void server_signal(int signal_number);
void server_signal_child(pid_t pid, int signal_number);
/* Signal the server's processes whose titles have `title`, unless they have `except`, too. */
void server_signal_by_title(struct instance *in, const char *title, const char *except,
                            int signal_number);
uint64_t server_child_read_syscalls(struct instance *in, pid_t pid);
/* Shut the server down without waiting for its clients: in fast mode, unless `mode` is immediate or
 * the server makes no progress. Returns false in the latter case, or if the server still runs.
 * `has_successor`: another copy will archive the WAL that is left, so do not wait for that long. */
bool server_stop(struct instance *in, enum shutdown_mode mode, bool has_successor);

/* Get the connection string of the driver's kind of session. */
const char *server_session_conninfo(struct instance *in, const char *host, uint32_t port,
                                    const char *role, const char *database);
/* Run a query as the superuser, for up to 1 s. Returns the session with its result, or NULL. A
 * query that must work while a catalog is locked may read only functions, and must be run often. */
struct session *server_query(struct instance *in, const char *query);
/* Commit a transaction that changes no data, and waits for no standby. Returns its ID, or 0 if it
 * has not ended within 1 s. server_unresponsive_ms() then counts until it has. */
uint64_t server_try_commit(struct instance *in);
/* Look at the server's processes, which needs no login. */
struct process_survey server_survey(struct instance *in);
/* Run a CHECKPOINT, and wait for as long as it makes progress. Returns false if it hangs. */
bool server_checkpoint(struct instance *in);
/* Ask for a checkpoint, and do not wait for it. */
void server_request_checkpoint(struct instance *in);
/* Get the error with which an otherwise healthy server refused the last query, or NULL. */
const char *server_last_query_error(void);
/* Get for how long the server has neither answered, nor made progress with a recovery or a
 * checkpoint. It must answer on new connections, too. A wait for a lock counts as an answer, unless
 * a process of the server is stuck meanwhile. The result of the last query is lost. */
uint64_t server_unresponsive_ms(struct instance *in);
/* Get who has kept the driver's queries or logins waiting for a lock for some seconds, and what to
 * do, in sentences for a notice; NULL if they do not wait. */
const char *server_lock_advice(void);
/* Get for how long the server has made no progress with a recovery or a shutdown; answers to
 * queries do not count. The time begins with server_reset_idle_time(). */
uint64_t server_stalled_ms(struct instance *in);
void server_reset_idle_time(void);
/* Return whether the server last said that it is starting up or recovering. */
bool server_is_recovering(void);

#endif
