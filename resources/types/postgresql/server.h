/* The server of a copy: its process, and the driver's session with it. The server is no child of a
 * later driver, so it is always known by a descriptor. Blocks, for the times that are named. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SERVER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SERVER_H

#include "resources/types/postgresql/instance.h"
#include "resources/types/postgresql/sql.h"

/* Take over the server that a former driver has started, if one runs. Returns NULL, or an error
 * about a server that somebody else has started in the data directory. */
const char *server_find(struct instance *in);
/* Start the server with this role.conf. Returns NULL, or why it cannot be. */
const char *server_start(struct instance *in, const char *role);
/* Return whether a server was started or found, and its exit has not been noted since. */
bool server_is_known(void);
/* Wait up to `wait_ms`, and return whether the server is gone. Its exit is then noted. */
bool server_has_exited(uint32_t wait_ms);
/* Return whether a known server has exited, without noting that. */
bool server_is_gone(void);
/* After an exit that was not asked for: get its cause, and revert a configuration that may be to
 * blame. */
const char *server_diagnose_exit(struct instance *in);
/* After an exit: return whether the server has waited for all of its processes. */
bool server_has_exited_cleanly(struct instance *in);

/* Give the running server a new role.conf, if that differs. Returns NULL, or what went wrong. */
const char *server_set_role(struct instance *in, const char *role);
bool server_has_role(struct instance *in, const char *role);
void server_reload(void);
/* Signal the server, or one of its processes. */
void server_signal(int signal_number);
void server_signal_child(pid_t pid, int signal_number);
/* Get how often one of the server's processes has read from a file or socket. */
uint64_t server_child_reads(struct instance *in, pid_t pid);
/* Shut the server down, escalating to a harder mode if it makes no progress. Returns false if that
 * was needed, or if it still runs. */
bool server_stop(struct instance *in, enum shutdown_mode mode);

/* Run a query as the superuser, for a second at most. Returns the session that has its result, or
 * NULL. */
struct session *server_query(struct instance *in, const char *query);
/* Write all dirty pages, for as long as that makes progress. */
void server_checkpoint(struct instance *in);
/* Ask for a checkpoint, and do not wait for it. */
void server_request_checkpoint(struct instance *in);
/* Get why the last query was refused by a server that is otherwise well; NULL if it was not. */
const char *server_refusal(void);
/* Get for how long the server has neither answered, nor made progress with a recovery or a
 * checkpoint. It must answer on new connections, too. */
uint64_t server_silence_ms(struct instance *in);
/* Like server_silence_ms(), but answers do not count: for a server that is to finish a recovery or
 * a shutdown. The time begins with server_reset_idle_time(). */
uint64_t server_idle_ms(struct instance *in);
void server_reset_idle_time(void);
/* Return whether the server last said that it is starting up or recovering. */
bool server_is_recovering(void);

#endif
