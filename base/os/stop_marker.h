/* The file SOCKET.stopped, by which holdfast-web distinguishes a daemon that was stopped from one
 * that has died. The daemon leaves it before it closes its socket, and the next daemon removes it.
 * Any thread; may block. */
#ifndef HOLDFAST_BASE_OS_STOP_MARKER_H
#define HOLDFAST_BASE_OS_STOP_MARKER_H

enum stop_marker {
    STOP_MARKER_NONE,
    STOP_MARKER_STOPPED,
    STOP_MARKER_PAUSED, /* An operator had paused the node before the stop. */
};

/* Create or remove SOCKET.stopped. Errors are ignored: a clean stop then looks like a crash. */
void stop_marker_set(const char *socket, enum stop_marker marker);
enum stop_marker stop_marker_get(const char *socket);

#endif
