#include "resources/driver/qemu.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/pidfd.h"
#include "resources/driver/driver.h"
#include "resources/guardian/cleanup/process.h"

enum { TERM_MS = 2000, KILL_MS = 5000, REAP_MS = 300, REAP_STEP_MS = 10 };

/* Copy the name from "guest=NAME,more", in which a comma of the name is doubled. */
static void parse_guest_name(const char *option, char name[GUEST_NAME_BYTES])
{
    const char *at = strncmp(option, "guest=", 6) == 0 ? option + 6 : option;
    size_t len = 0;

    for (; *at != '\0' && len + 1 < GUEST_NAME_BYTES; at++) {
        if (*at == ',' && *++at != ',')
            break;
        name[len++] = *at;
    }
    name[len] = '\0';
}

static void read_command_line(struct qemu *q)
{
    char path[32], *word = NULL;
    size_t size = 0;
    FILE *words;

    snprintf(path, sizeof path, "/proc/%d/cmdline", (int)q->hold.process.pid);
    words = fopen(path, "re");
    if (words == NULL)
        return;
    while (getdelim(&word, &size, '\0', words) > 0) {
        if (strcmp(word, "-name") == 0 && getdelim(&word, &size, '\0', words) > 0)
            parse_guest_name(word, q->name);
        else if (strcmp(word, "-uuid") == 0 && getdelim(&word, &size, '\0', words) > 0)
            snprintf(q->uuid, sizeof q->uuid, "%s", word);
    }
    free(word);
    fclose(words);
}

bool qemu_open(const struct hold *hold, struct qemu *ret)
{
    *ret = (struct qemu){.hold = *hold, .fd = hold_process_open(hold)};
    if (ret->fd >= 0)
        read_command_line(ret);
    if (qemu_has_exited(ret, 0))
        qemu_close(ret);
    return ret->fd >= 0;
}

void qemu_close(struct qemu *q)
{
    if (q->fd >= 0)
        close(q->fd);
    q->fd = -1;
}

bool qemu_is_process(const struct qemu *q, const struct hold *hold)
{
    return q->hold.process.pid == hold->process.pid &&
           q->hold.process.start_ticks == hold->process.start_ticks;
}

const char *guest_expand_uri(const char *pattern, const char *node, const char *host,
                             struct arena *a)
{
    const char *done = "", *brace;

    if (strchr(host, ':') != NULL && host[0] != '[')
        host = arena_printf(a, "[%s]", host);
    while ((brace = strchr(pattern, '{')) != NULL) {
        bool is_node = strncmp(brace, "{node}", 6) == 0, is_host = strncmp(brace, "{host}", 6) == 0;

        done =
            arena_printf(a, "%s%.*s%s%s%s", done, (int)(brace - pattern), pattern,
                         is_node ? node : "", is_host ? host : "", is_node || is_host ? "" : "{");
        pattern = brace + (is_node || is_host ? 6 : 1);
    }
    return arena_printf(a, "%s%s", done, pattern);
}

/* Without a socket in the URI, libvirt's clients prefer the daemon that serves only QEMU. */
const char *libvirt_socket_path(const char *uri, struct arena *a)
{
    static const char modular[] = "/run/libvirt/virtqemud-sock";
    const char *socket = strstr(uri, "socket=");

    if (socket == NULL)
        return access(modular, F_OK) == 0 ? modular : "/run/libvirt/libvirt-sock";
    socket += strlen("socket=");
    return arena_strndup(a, socket, strcspn(socket, "&"));
}

bool guest_name_fits_tunnel(const char *name)
{
    static const char before[] = "/run/libvirt/qemu/holdfast.01234567/" TUNNEL_QEMU_SOCKET_PREFIX;
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    return name[len] == '\0' && sizeof before + len <= sizeof((struct sockaddr_un){0}).sun_path;
}

/* libvirtd keeps the runtime files of its guests in the directory qemu/ beside its socket. */
const char *qemu_runtime_file_path(const char *uri, const char *name, const char *ending,
                                   struct arena *a)
{
    const char *socket = strstr(uri, "socket="), *dir = "/run/libvirt";
    size_t len = strlen(dir);

    if (socket != NULL) {
        const char *slash;

        dir = socket + strlen("socket=");
        slash = memrchr(dir, '/', strcspn(dir, "&"));
        len = slash != NULL ? (size_t)(slash - dir) : 0;
    }
    return arena_printf(a, "%.*s/qemu/%s.%s", (int)len, dir, name, ending);
}

static int open_pid_file(const char *uri, const char *name)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    return open(qemu_runtime_file_path(uri, name, "pid", &a), O_RDONLY | O_CLOEXEC);
}

/* Get the pid that holds the file's lock; 0 if in another PID namespace, -1 if there is none. */
static pid_t lock_holder_pid(int fd)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    if (fd < 0 || fcntl(fd, F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK)
        return -1;
    return lock.l_pid > 0 ? lock.l_pid : 0;
}

pid_t qemu_pid(const char *uri, const char *name)
{
    int file = open_pid_file(uri, name);
    pid_t pid = lock_holder_pid(file);

    if (file >= 0)
        close(file);
    return MAX(pid, 0);
}

enum qemu_found qemu_find(const char *uri, const char *name, struct qemu *ret)
{
    int file = open_pid_file(uri, name);
    pid_t pid = lock_holder_pid(file);
    struct hold hold;

    ret->fd = -1;
    /* Checking the file lock again proves that the pid was not reused before it was opened. */
    if (hold_process_init(&hold, pid) && qemu_open(&hold, ret) && lock_holder_pid(file) != pid)
        qemu_close(ret);
    if (file >= 0)
        close(file);
    if (ret->fd >= 0)
        return QEMU_FOUND;
    return pid == 0 ? QEMU_HIDDEN : QEMU_NONE;
}

bool qemu_has_exited(const struct qemu *q, uint32_t limit_ms)
{
    return q->fd < 0 || driver_wait_readable(q->fd, limit_ms);
}

static bool thread_is_exiting(pid_t pid, const char *thread)
{
    enum { PF_EXITING = 4 }; /* The kernel's flag, in field 9 of proc_pid_stat(5). */
    char path[32 + NAME_MAX + 16], text[512];
    unsigned flags;

    snprintf(path, sizeof path, "/proc/%d/task/%s/stat", (int)pid, thread);
    if (file_read_prefix(path, text, sizeof text) < 0)
        return errno == ENOENT || errno == ESRCH;
    const char *rest = strrchr(text, ')');

    return rest != NULL && sscanf(rest, ") %*c %*s %*s %*s %*s %*s %u", &flags) == 1 &&
           (flags & PF_EXITING) != 0;
}

/* The pid can only have been reused if the process has exited, and then the answer is right. */
bool qemu_is_exiting(const struct qemu *q)
{
    char path[32];

    if (qemu_has_exited(q, 0))
        return true;
    snprintf(path, sizeof path, "/proc/%d/task", (int)q->hold.process.pid);
    DIR *threads = opendir(path);
    bool is_exiting = threads != NULL;

    for (const struct dirent *e; is_exiting && (e = readdir(threads)) != NULL;)
        is_exiting = e->d_name[0] == '.' || thread_is_exiting(q->hold.process.pid, e->d_name);
    if (threads != NULL)
        closedir(threads);
    return is_exiting;
}

bool qemu_terminate(const struct qemu *q)
{
    pidfd_kill(q->fd, SIGTERM);
    if (qemu_has_exited(q, TERM_MS))
        return true;
    pidfd_kill(q->fd, SIGKILL);
    return qemu_has_exited(q, KILL_MS);
}

/* The ioctl PIDFD_GET_INFO is spelled out here, since Debian 12's headers lack it. Poll, because
 * the kernel reports the exit status only once QEMU's parent has reaped it. */
bool qemu_wait_status(const struct qemu *q, int *ret)
{
    enum { INFO_EXIT = 1 << 3 };
    struct {
        uint64_t mask;
        uint32_t others[13];
        int32_t status;
    } info;

    for (int waited_ms = 0; waited_ms < REAP_MS; waited_ms += REAP_STEP_MS) {
        info.mask = INFO_EXIT;
        if (ioctl(q->fd, _IOWR(0xff, 11, info), &info) != 0)
            return false;
        if ((info.mask & INFO_EXIT) != 0) {
            *ret = info.status;
            return true;
        }
        poll(NULL, 0, REAP_STEP_MS);
    }
    return false;
}
