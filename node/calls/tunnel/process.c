#include "node/calls/tunnel/process.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/os/spawn.h"
#include "net/message.h"
#include "resources/os/subprocess.h"

struct end {
    const struct tunnel_order *order;
    struct tunnel *tunnel;
    DIR *dir;     /* The directory that this process has made; NULL: none. */
    int listener; /* Each descriptor is -1 unless it is open. */
    int local;
    char failure[TUNNEL_ERROR_BYTES];
};

__attribute__((format(printf, 2, 3))) static bool fail_to_open(struct end *e, const char *format,
                                                               ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(e->failure, sizeof e->failure, format, arguments);
    va_end(arguments);
    return false;
}

/* -------------------------------------------------------------- local sockets */

/* Only `user` may enter the directory: its socket leads to a guest's memory, or to a libvirtd. */
static bool make_private_directory(struct end *e, uid_t user)
{
    const char *path = e->order->path;

    if (mkdir(path, 0700) != 0)
        return fail_to_open(e, "cannot create %s: %s", path, strerror(errno));
    e->dir = opendir(path);
    if (e->dir != NULL && fchown(dirfd(e->dir), user, (gid_t)-1) == 0)
        return true;
    fail_to_open(e, "cannot use %s: %s", path, strerror(errno));
    rmdir(path);
    return false;
}

static void remove_private_directory(struct end *e)
{
    if (e->dir == NULL)
        return;
    rewinddir(e->dir);
    for (const struct dirent *entry; (entry = readdir(e->dir)) != NULL;)
        unlinkat(dirfd(e->dir), entry->d_name, 0);
    closedir(e->dir);
    e->dir = NULL;
    rmdir(e->order->path);
}

/* Connect through a descriptor of the socket's file, which works for a path of any length. */
static int connect_to_socket_file(int dir, const char *path, int flags)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int file = openat(dir, path, O_PATH | O_CLOEXEC | flags);

    if (file < 0)
        return -1;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d", file);
    bool is_connected = connect(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    int error = errno;

    close(file);
    if (!is_connected && fd >= 0)
        close(fd);
    errno = error;
    return is_connected ? fd : -1;
}

/* QEMU's user owns the directory, so a symbolic link there must not lead root to another socket. */
static int connect_to_qemu(const struct end *e)
{
    int fd = -1;

    for (const struct dirent *entry; fd < 0 && (entry = readdir(e->dir)) != NULL;)
        fd = connect_to_socket_file(dirfd(e->dir), entry->d_name, O_NOFOLLOW);
    return fd;
}

static bool listen_in_private_directory(struct end *e)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t len = strnlen(e->order->name, sizeof address.sun_path - 1);

    memcpy(address.sun_path, e->order->name, len);
    e->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (e->listener >= 0 && fchdir(dirfd(e->dir)) == 0 &&
        bind(e->listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
        listen(e->listener, 1) == 0 && chdir("/") == 0)
        return true;
    return fail_to_open(e, "cannot listen in %s: %s", e->order->path, strerror(errno));
}

/* -------------------------------------------------------------------- opening */

static bool authenticate(struct end *e, int fd, enum tunnel_side side)
{
    e->tunnel = tunnel_new(fd, side, clock_boot_ms() + TUNNEL_OPEN_MS);
    const char *why = tunnel_authenticate(e->tunnel, e->order->secret);

    return why == NULL || fail_to_open(e, "%s", why);
}

static bool open_entrance(struct end *e)
{
    struct message params;

    sink_kv_bin(message_begin_map(&params), "pass", e->order->pass, sizeof e->order->pass);
    int fd = tunnel_dial(e->order->address, "peer.tunnel_connect", message_bytes(&params),
                         TUNNEL_OPEN_MS / 2, e->failure);

    message_release(&params);
    if (fd < 0 || !authenticate(e, fd, TUNNEL_DIALS))
        return false;
    const char *refusal = tunnel_await_verdict(e->tunnel);

    if (refusal != NULL)
        return fail_to_open(e, "on that node: %s", refusal);
    return make_private_directory(e, geteuid()) && listen_in_private_directory(e);
}

static bool connect_to_libvirt(struct end *e)
{
    e->local = connect_to_socket_file(AT_FDCWD, e->order->path, 0);
    return e->local >= 0 ||
           fail_to_open(e, "cannot connect to libvirtd at %s: %s", e->order->path, strerror(errno));
}

static bool open_exit(struct end *e)
{
    if (!authenticate(e, SUBPROCESS_PASSED_FD, TUNNEL_ANSWERS))
        return false;
    bool is_ready = e->order->role == TUNNEL_EXIT_TO_QEMU
                        ? make_private_directory(e, e->order->user)
                        : connect_to_libvirt(e);
    bool is_sent = tunnel_send_verdict(e->tunnel, is_ready ? NULL : e->failure);

    return is_ready && (is_sent || fail_to_open(e, "the other end has closed the connection"));
}

/* QEMU listens by the time that the first memory is sent to it. */
static void carry_one_connection(struct end *e)
{
    tunnel_set_deadline(e->tunnel, clock_boot_ms() + e->order->lifetime_ms);
    if (e->order->role == TUNNEL_ENTRANCE && tunnel_await_readable(e->tunnel, e->listener))
        e->local = accept4(e->listener, NULL, NULL, SOCK_CLOEXEC);
    if (e->order->role == TUNNEL_EXIT_TO_QEMU && tunnel_await_data(e->tunnel))
        e->local = connect_to_qemu(e);
    if (e->listener >= 0)
        close(e->listener);
    remove_private_directory(e);
    if (e->local >= 0)
        tunnel_relay(e->tunnel, e->local);
}

/* Print a NUL once the tunnel is open, and let go of the daemon's pipes. Or else print why not. */
static void run_tunnel_end(const struct tunnel_order *order)
{
    struct end e = {.order = order, .listener = -1, .local = -1};

    signal(SIGPIPE, SIG_IGN); /* The daemon may have killed the parent. */
    prctl(PR_SET_NAME, "holdfast-tunnel");
    if (order->role == TUNNEL_ENTRANCE ? open_entrance(&e) : open_exit(&e)) {
        int null = open("/dev/null", O_RDWR | O_CLOEXEC);

        (void)file_write_all(STDOUT_FILENO, "", 1);
        for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
            dup2(null, fd);
        carry_one_connection(&e);
    } else {
        dprintf(STDOUT_FILENO, "%s", e.failure);
    }
    remove_private_directory(&e);
    tunnel_free(e.tunnel);
}

/* The child does all the work, because libvirtd identifies a client by the process that has
 * connected, and that process must still exist. */
int tunnel_process_main(void)
{
    [[gnu::cleanup(bytes_release)]] struct bytes input = BYTES_INIT;
    struct tunnel_order order;
    const struct spawn_plan plan = {.output = SPAWN_PIPE,
                                    .output_bytes_max = TUNNEL_ERROR_BYTES,
                                    .group = SPAWN_OWN_SESSION,
                                    .limit_ms = SPAWN_FOREVER};
    struct spawn child;
    bool has_exited = false, is_open = false;

    if (isatty(STDIN_FILENO) || !file_load_fd(STDIN_FILENO, 2 * sizeof order, &input) ||
        input.len != sizeof order) {
        fputs("holdfastd: only the daemon uses --" TUNNEL_OPTION "\n", stderr);
        return 2;
    }
    memcpy(&order, input.data, sizeof order);
    bytes_release(&input);
    if (spawn_fork(&child, &plan)) {
        run_tunnel_end(&order);
        _exit(0);
    }
    while (!has_exited && !is_open) {
        has_exited = spawn_poll(&child, SPAWN_FOREVER);
        is_open = child.output.len > 0 && child.output.data[0] == '\0';
    }
    if (child.error != 0)
        printf("cannot start the tunnel's process: %s", strerror(child.error));
    fputs(spawn_output(&child), stdout);
    spawn_release(&child);
    return is_open ? 0 : 1;
}
