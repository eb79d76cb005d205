/* Asks a guardian to run or kill a control command or a health check. In the monitor process. */
#include <assert.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "resources/guardian/private.h"

/* Controls and checks may fill only this much of the socket's buffer. The rest is kept for other
 * requests: one that does not fit is lost, and it may be the stop request. */
enum { UNREAD_BYTES_MAX = 16384 };

static bool send_request_with_fds(const struct guardian *g, struct guardian_request *r,
                                  const int *fds, size_t size)
{
    _Alignas(struct cmsghdr) char buffer[CMSG_SPACE(2 * sizeof *fds)] = {0};
    struct iovec body = {r, sizeof *r};
    struct msghdr m = {.msg_iov = &body,
                       .msg_iovlen = 1,
                       .msg_control = buffer,
                       .msg_controllen = CMSG_SPACE(size)};
    struct cmsghdr *rights = (struct cmsghdr *)(void *)buffer;
    int unread;

    assert(g->pid != 0);
    if (ioctl(g->fd, SIOCOUTQ, &unread) != 0 || unread > UNREAD_BYTES_MAX)
        return false;
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(size);
    memcpy(CMSG_DATA(rights), fds, size);
    return sendmsg(g->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof *r;
}

bool guardian_control(struct guardian *g, const struct guardian_control *control)
{
    const int fds[] = {control->input, control->output};
    struct guardian_request r = {.order = GUARDIAN_RUN_CONTROL,
                                 .code = control->code,
                                 .number = ++g->control_number,
                                 .until_ms = control->until_ms};

    assert(g->plan.commands[GUARDIAN_CONTROL] != NULL);
    return send_request_with_fds(g, &r, fds, sizeof fds);
}

void guardian_kill_control_command(struct guardian *g)
{
    g->control_number++; /* Ignore the command's exit report, if one is already on the way. */
    guardian_send_order(g, GUARDIAN_DROP, GUARDIAN_CONTROL);
}

bool guardian_check(struct guardian *g, enum guardian_command command,
                    const struct guardian_check *check, pid_t pid, guardian_checked done,
                    void *data)
{
    struct guardian_request r = {.order = GUARDIAN_RUN_CHECK,
                                 .command = (int32_t)command,
                                 .limit_ms = check->probe_ms,
                                 .pid = pid,
                                 .number = ++g->checks[command].number};
    int fd = memfd_create("check", MFD_CLOEXEC);

    if (fd < 0)
        return false;
    bool is_sent = dprintf(fd, "%s%c%s%c%s%c%s%c", check->tcp, 0, check->http, 0, check->command, 0,
                           check->user != NULL ? check->user : "", 0) > 0 &&
                   send_request_with_fds(g, &r, &fd, sizeof fd);
    close(fd);
    g->checks[command].done = is_sent ? done : NULL;
    g->checks[command].data = data;
    return is_sent;
}

void guardian_kill_check(struct guardian *g, enum guardian_command command)
{
    if (g->checks[command].done != NULL)
        guardian_send_order(g, GUARDIAN_DROP, (int)command);
    g->checks[command].done = NULL;
}
