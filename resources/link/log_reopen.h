/* Lets the daemon reopen the monitor's log after the file was renamed. */
#ifndef HOLDFAST_RESOURCES_LINK_LOG_REOPEN_H
#define HOLDFAST_RESOURCES_LINK_LOG_REOPEN_H

struct monitor;

/* Send the monitor SIGHUP, so that it opens its log again. Does nothing if no monitor is connected.
 * A monitor that is older than this function ignores the signal. */
void monitor_reopen_log(struct monitor *m);

#endif
