/* Receives a service's sd_notify(3) messages, and runs its software watchdog. A service may send
 * without pause, so the monitor process gets only a summary, a few times a second at most. */
#include <linux/sockios.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/tree.h"
#include "base/secret.h"
#include "resources/guardian/child.h"

enum {
    REPORT_MS = 50,
    MESSAGES_PER_BATCH = 64, /* The guardian checks the lease between batches. */
    /* Send no summary while this much is unread in the socket: keep space for the exit report. */
    UNREAD_BYTES_MAX = 16384,
    GENERATIONS_MAX = 32,
};

/* The kernel picks an abstract socket name: no disk is involved, and any user can reach it. */
bool child_open_sd_notify_socket(struct child *w)
{
    struct child_notify *n = &w->notify;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    socklen_t len = sizeof address;
    const int on = 1;

    n->socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (n->socket < 0 || setsockopt(n->socket, SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
        bind(n->socket, (struct sockaddr *)&address, sizeof address.sun_family) != 0 ||
        getsockname(n->socket, (struct sockaddr *)&address, &len) != 0)
        return false;
    snprintf(n->address, sizeof n->address, "@%.14s", address.sun_path + 1);
    return true;
}

/* Trust the service's processes, and users who could signal its main process anyway: a short-lived
 * sender may be gone by now. */
static bool is_trusted_sender(const struct child *w, const struct ucred *sender)
{
    pid_t pid = sender->pid;
    char path[32];
    struct stat main;

    snprintf(path, sizeof path, "/proc/%d", (int)w->main);
    if (sender->uid == 0 || sender->uid == geteuid() ||
        (w->main != 0 && stat(path, &main) == 0 && main.st_uid == sender->uid))
        return true;
    for (unsigned i = 0; i < GENERATIONS_MAX && pid > 1 && pid != getpid(); i++)
        pid = tree_parent(pid);
    return pid == getpid();
}

static void handle_notify_line(struct child *w, char *line, uint64_t now_ms)
{
    static const char extend[] = "EXTEND_TIMEOUT_USEC=";
    struct child_notify *n = &w->notify;
    uint64_t fed_ms = w->plan->watchdog_ms != 0 ? now_ms + w->plan->watchdog_ms : 0;

    if (strcmp(line, "WATCHDOG=1") == 0) {
        n->stall_ms = fed_ms;
        return;
    }
    if (strcmp(line, "READY=1") == 0) {
        n->ready = true;
        n->stall_ms = fed_ms;
    } else if (strncmp(line, "STATUS=", 7) == 0) {
        char *redacted = secrets_redact_text(&w->secrets, line + 7, false);

        snprintf(n->status, sizeof n->status, "%.*s", (int)sizeof n->status - 1, redacted);
        free(redacted);
    } else if (strncmp(line, extend, sizeof extend - 1) == 0) {
        uint64_t ms = strtoull(line + sizeof extend - 1, NULL, 10) / 1000;

        n->extended_ms = now_ms + (ms < INT32_MAX ? ms : INT32_MAX);
        if (n->stall_ms != 0 && n->stall_ms < n->extended_ms)
            n->stall_ms = n->extended_ms;
    } else {
        return;
    }
    n->send_ms = n->reported_ms + REPORT_MS;
}

/* Read one sd_notify message; false if none was waiting. Only credentials fit into the control
 * buffer, so the kernel closes passed descriptors; that also answers BARRIER=1. */
static bool receive_notification(struct child *w)
{
    char text[4096], *rest = text;
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(struct ucred))];
    } control;
    struct iovec part = {text, sizeof text - 1};
    struct msghdr m = {.msg_iov = &part,
                       .msg_iovlen = 1,
                       .msg_control = &control,
                       .msg_controllen = sizeof control};
    ssize_t len = recvmsg(w->notify.socket, &m, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    struct ucred sender;

    if (len < 0)
        return false;
    if (m.msg_controllen < CMSG_LEN(sizeof sender) || control.header.cmsg_type != SCM_CREDENTIALS)
        return true;
    memcpy(&sender, control.bytes + CMSG_LEN(0), sizeof sender);
    /* Drop the end of a truncated message: a partial secret there would escape redaction. */
    text[(m.msg_flags & MSG_TRUNC) != 0 ? len - SECRET_PIECE_BYTES_MAX : len] = '\0';
    if (is_trusted_sender(w, &sender))
        while (rest != NULL)
            handle_notify_line(w, strsep(&rest, "\n"), clock_boot_ms());
    return true;
}

static bool monitor_socket_has_space(const struct child *w)
{
    int unread;

    return ioctl(w->link, SIOCOUTQ, &unread) != 0 || unread < UNREAD_BYTES_MAX;
}

static void send_sd_notify_summary(struct child *w, uint64_t now_ms)
{
    struct child_notify *n = &w->notify;
    struct guardian_message m = {.news = GUARDIAN_NOTIFIED, .value = n->ready};

    n->reported_ms = now_ms;
    if (!monitor_socket_has_space(w)) {
        n->send_ms = now_ms + REPORT_MS;
        return;
    }
    m.detail = n->extended_ms > now_ms ? (int32_t)(n->extended_ms - now_ms) : 0;
    memcpy(m.text, n->status, sizeof m.text);
    child_send(w, &m);
    n->send_ms = n->extended_ms = 0;
}

uint64_t child_watchdog_report_ms(const struct child *w)
{
    enum { AGAIN_MS_MIN = 250, AGAIN_PARTS = 8 }; /* The pause grows with the ping's lateness. */
    const struct child_notify *n = &w->notify;
    uint64_t period_ms = w->plan->watchdog_ms, early_ms = n->stall_ms - period_ms / 4;

    if (n->stall_ms == 0)
        return 0;
    if (n->late_ms < n->stall_ms)
        return n->late_ms < early_ms ? early_ms : n->stall_ms;
    return n->late_ms + MIN(period_ms, MAX(AGAIN_MS_MIN, (n->late_ms - n->stall_ms) / AGAIN_PARTS));
}

void child_read_sd_notify(struct child *w, bool now)
{
    struct child_notify *n = &w->notify;
    uint64_t now_ms;

    if (n->socket < 0)
        return;
    for (unsigned i = 0; i < MESSAGES_PER_BATCH && receive_notification(w); i++)
        continue;
    now_ms = clock_boot_ms();
    if (n->send_ms != 0 && (now || now_ms >= n->send_ms))
        send_sd_notify_summary(w, now_ms);
    if (n->stall_ms == 0 || now_ms < child_watchdog_report_ms(w))
        return;
    n->late_ms = now_ms;
    if (monitor_socket_has_space(w))
        child_send_event(w, GUARDIAN_STALLED, (int)(MAX(n->stall_ms, now_ms) - now_ms),
                         (int)(n->stall_ms & INT32_MAX));
}
