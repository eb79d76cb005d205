/* The file SOCKET.stopped, by which holdfast-web tells a daemon that was stopped from one that has
 * died. The daemon leaves it before it closes its socket, and the next daemon removes it.
 * Any thread; may block. */
#ifndef HOLDFAST_BASE_OS_STOP_MARKER_H
#define HOLDFAST_BASE_OS_STOP_MARKER_H

enum stop_mark {
    STOP_MARK_NONE,
    STOP_MARK_STOPPED,
    STOP_MARK_PAUSED, /* An operator had paused the node before the stop. */
};

/* A failure is ignored: the stop then looks like a crash. */
void stop_mark_set(const char *socket, enum stop_mark mark);
enum stop_mark stop_mark_get(const char *socket);

#endif
