/* The files by which other processes know that this monitor runs, or was killed: monitor.lock,
 * monitor.pid and monitor.init. They are made again if they vanish. Without them, a daemon would
 * start a second monitor, or assume that a killed monitor has stopped its services.
 *
 * The socket is made again by its server (net/rpc/rpc_server.c), and monitor.reset by its writer
 * (monitor/mark_writer.h). Loop thread. */
#ifndef HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_FILES_H
#define HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_FILES_H

#include <uv.h>

#include "base/os/path_watch.h"

struct monitor_files { /* All members but `lock_fd` are private. */
    int lock_fd;       /* The directory is locked while any process has this descriptor. */
    int sender_fd;
    const char *dir;
    struct path_watch lock, pid, init;
    unsigned conflicts; /* Consecutive checks that found a new lock file already locked. */
    uv_timer_t timer;
};

/* Lock `dir` (borrowed) until this process exits. Returns false with errno; EWOULDBLOCK: another
 * monitor still runs, or one of its services. */
bool monitor_files_lock(struct monitor_files *f, const char *dir);
/* Write the pid file, and from now on recreate files that vanish. Does not keep `loop` alive. */
void monitor_files_open(struct monitor_files *f, uv_loop_t *loop);
/* Remove the pid file. `f` must stay valid until the event loop has exited. */
void monitor_files_close(struct monitor_files *f);

#endif
