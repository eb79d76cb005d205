/* Handles SIGHUP after log rotation. The daemon reopens its log file, and has its supervisor and
 * the monitor process reopen theirs. */
#ifndef HOLDFAST_NODE_DAEMON_SIGHUP_H
#define HOLDFAST_NODE_DAEMON_SIGHUP_H

struct daemon;

/* Start and stop handling SIGHUP on the event loop. At other times main.c handles the signal, and
 * the log is reopened when its next line is written. */
void sighup_handler_install(struct daemon *d);
void sighup_handler_remove(struct daemon *d);

#endif
