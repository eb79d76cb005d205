/* The supervisor: a small parent process that starts the daemon again when it dies. Under systemd
 * there is no supervisor, since systemd does the same.
 *
 * The supervisor has no state, no threads and no sockets. Resources run under the monitor, so a
 * daemon that is back within the lease finds everything running. */
#ifndef HOLDFAST_NODE_DAEMON_SUPERVISOR_H
#define HOLDFAST_NODE_DAEMON_SUPERVISOR_H

/* Run `worker(data)` in a child process. Restart the child at once when it exits, unless it stopped
 * gracefully or permanently (EXIT_... of daemon.h). If the child keeps failing within a second, or
 * cannot be started, its starts are at least 100 ms apart. This interval doubles each time, up to 5
 * s. SIGTERM and SIGINT are passed on. The child dies with this process. Returns the status with
 * which this process must exit.
 *
 * After a child that could not start (EXIT_TEMPORARY), `before_retry` is called in this process
 * right before the next one is forked. It may be NULL. */
int supervise(int (*worker)(void *data), void (*before_retry)(void *data), void *data);

/* Make the supervisor reopen its log. The supervisor also does so on SIGHUP, and passes that signal
 * on to the daemon. The daemon calls this function in case only the daemon got the signal. Does
 * nothing without a supervisor. */
void supervisor_reopen_log(void);

/* In the daemon: return whether killing the supervisor kills this container, and with it all
 * services. */
bool supervisor_ends_container(void);

#endif
