/* Handles SIGHUP, which says that the logs were renamed. The daemon reopens its own log, and has
 * its parent and the monitor do the same with theirs. */
#ifndef HOLDFAST_NODE_DAEMON_SIGHUP_H
#define HOLDFAST_NODE_DAEMON_SIGHUP_H

struct daemon;

/* sighup_start() begins handling SIGHUP, and sighup_stop() stops that. Outside that time main.c
 * handles the signal, and the log is reopened when its next line is written. */
void sighup_start(struct daemon *d);
void sighup_stop(struct daemon *d);

#endif
