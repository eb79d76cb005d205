/* Has a guardian run the command CONTROL, and kill it. Runs in the monitor. */
#include <assert.h>
#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "resources/guardian/private.h"

/* A small part of the socket's buffer. The rest is kept for orders: one that does not fit is
 * lost, and it may be the order to stop. */
enum { UNREAD_BYTES_MAX = 16384 };

bool guardian_control(struct guardian *g, const struct guardian_control *control)
{
    const int fds[] = {control->input, control->output};
    struct guardian_request r = {.order = GUARDIAN_RUN_CONTROL,
                                 .code = control->code,
                                 .number = ++g->control_number,
                                 .until_ms = control->until_ms};
    _Alignas(struct cmsghdr) char room[CMSG_SPACE(sizeof fds)] = {0};
    struct iovec body = {&r, sizeof r};
    struct msghdr m = {
        .msg_iov = &body, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof room};
    struct cmsghdr *rights = (struct cmsghdr *)(void *)room;
    int unread;

    assert(g->pid != 0 && g->plan.commands[GUARDIAN_CONTROL] != NULL);
    if (ioctl(g->fd, SIOCOUTQ, &unread) != 0 || unread > UNREAD_BYTES_MAX)
        return false;
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof fds);
    memcpy(CMSG_DATA(rights), fds, sizeof fds);
    return sendmsg(g->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof r;
}

void guardian_kill_control(struct guardian *g)
{
    g->control_number++; /* The exit report may be on the way already. */
    guardian_say(g, GUARDIAN_KILL_CONTROL, 0);
}
