#include "resources/monitor/link/monitor_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/init_marker.h"
#include "net/housekeeping.h"

/* Retry the lock: daemons take it for an instant to see whether a monitor process is alive. */
enum { LOCK_TRIES = 20, LOCK_RETRY_US = 25000 };
enum { CHECK_MS = 500, CONFLICTS_MAX = 4 };

/* --------------------------------------------------------------------- the lock */

/* Guardians must hold the lock, also that of a file which is made after they were started. So they
 * inherit a socket, and each locked descriptor is sent to that socket and never received. The
 * kernel keeps the descriptor, with its lock, until the last process has closed the socket. */
static bool store_lock_fd_in_socket(const struct monitor_files *f, int fd)
{
    union {
        char bytes[CMSG_SPACE(sizeof(int))];
        struct cmsghdr header;
    } control = {0};
    struct msghdr message = {.msg_iov = &(struct iovec){.iov_base = (char[]){0}, .iov_len = 1},
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof control.bytes};

    control.header.cmsg_len = CMSG_LEN(sizeof fd);
    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    memcpy(control.bytes + CMSG_LEN(0), &fd, sizeof fd);
    return sendmsg(f->sender_fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) == 1;
}

/* Each make_ function here returns 0 or an errno. */
static int make_lock_file(const struct monitor_files *f, const char *path)
{
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        return errno;
    int error = flock(fd, LOCK_EX | LOCK_NB) == 0 && store_lock_fd_in_socket(f, fd) ? 0 : errno;
    close(fd);
    return error;
}

bool monitor_files_lock(struct monitor_files *f, const char *dir)
{
    int ends[2], error = EWOULDBLOCK;
    bool locked = false;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return false;
    *f = (struct monitor_files){.lock_fd = ends[0], .sender_fd = ends[1], .dir = dir};
    char *path = xasprintf("%s/monitor.lock", dir);
    for (unsigned i = 0; error == EWOULDBLOCK && i <= LOCK_TRIES; i++) {
        if (i > 0)
            usleep(LOCK_RETRY_US);
        error = locked ? 0 : make_lock_file(f, path);
        locked = error == 0;
        if (locked && init_namespace_has_processes(dir))
            error = EWOULDBLOCK;
    }
    if (error == 0)
        path_watch_set(&f->lock, path);
    free(path);
    errno = error;
    return error == 0;
}

/* --------------------------------------------------------------- the other files */

static int make_pid_file(const struct monitor_files *, const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);

    if (fd < 0)
        return errno;
    int error = dprintf(fd, "%d\n", (int)getpid()) > 0 ? 0 : errno;
    close(fd);
    return error;
}

/* A stale monitor.init link does no harm: it names a process that has exited. */
static int make_init_marker(const struct monitor_files *f, const char *path)
{
    char text[PATH_MAX] = "";

    if (readlinkat(f->init.fd, "", text, sizeof text - 1) < 0)
        return errno;
    return symlink(text, path) == 0 ? 0 : errno;
}

static int recreate_file_if_missing(struct monitor_files *f, struct path_watch *w, const char *name,
                                    int (*make)(const struct monitor_files *f, const char *path))
{
    if (!watched_file_has_vanished(w))
        return 0;
    char *path = xasprintf("%s/%s", f->dir, name);
    int error = make(f, path);
    if (error == 0)
        log_warn("monitor",
                 "%s has vanished and was recreated. Do not delete the files of a running node",
                 path);
    if (error == 0 || error == EEXIST)
        path_watch_set(w, path);
    free(path);
    return error;
}

static void on_file_check_timer(uv_timer_t *timer)
{
    struct monitor_files *f = timer->data;
    int error = recreate_file_if_missing(f, &f->lock, "monitor.lock", make_lock_file);

    f->conflicts = error == EWOULDBLOCK ? f->conflicts + 1 : 0;
    if (f->conflicts < CONFLICTS_MAX) /* Otherwise another monitor process owns the directory. */
        housekeeping_schedule(timer, on_file_check_timer, CHECK_MS);
    if (error != 0)
        return;
    recreate_file_if_missing(f, &f->init, "monitor.init", make_init_marker);
    recreate_file_if_missing(f, &f->pid, "monitor.pid", make_pid_file);
}

void monitor_files_open(struct monitor_files *f, uv_loop_t *loop)
{
    char *pid = xasprintf("%s/monitor.pid", f->dir), *init = xasprintf("%s/monitor.init", f->dir);
    int error = make_pid_file(f, pid);

    if (error != 0)
        log_warn("monitor", "cannot write %s: %s", pid, strerror(error));
    path_watch_set(&f->pid, pid);
    path_watch_set(&f->init, init);
    free(init);
    free(pid);
    uv_timer_init(loop, &f->timer);
    f->timer.data = f;
    housekeeping_schedule(&f->timer, on_file_check_timer, CHECK_MS);
    uv_unref((uv_handle_t *)&f->timer);
}

void monitor_files_close(struct monitor_files *f)
{
    char *pid = xasprintf("%s/monitor.pid", f->dir);

    unlink(pid);
    free(pid);
    path_watch_release(&f->lock);
    path_watch_release(&f->pid);
    path_watch_release(&f->init);
    uv_close((uv_handle_t *)&f->timer, NULL);
}
