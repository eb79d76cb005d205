/* Runs and kills control commands and health checks, inside the guardian process. */
#include <string.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "resources/guardian/child.h"

ssize_t child_receive_request(const struct child *w, struct guardian_request *ret, int ret_fds[2])
{
    _Alignas(struct cmsghdr) char buffer[CMSG_SPACE(2 * sizeof(int))];
    struct iovec body = {ret, sizeof *ret};
    struct msghdr m = {
        .msg_iov = &body, .msg_iovlen = 1, .msg_control = buffer, .msg_controllen = sizeof buffer};
    ssize_t n = recvmsg(w->link, &m, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    struct cmsghdr *rights = n > 0 ? CMSG_FIRSTHDR(&m) : NULL;

    ret_fds[0] = ret_fds[1] = -1;
    if (rights != NULL) /* Fewer than two descriptors arrive if this process is at its limit. */
        memcpy(ret_fds, CMSG_DATA(rights), rights->cmsg_len - CMSG_LEN(0));
    return n;
}

/* The request may have waited in the socket while the guardian was frozen. Also, a service with a
 * TerminateBudget outlives the lease, but only in order to stop. */
static bool may_start_control_command(const struct child *w, const struct guardian_control *c)
{
    return c->output >= 0 && clock_boot_ms() < c->until_ms && !child_lease_has_expired(w) &&
           !w->killing;
}

void child_report_command_exit(const struct child *w, enum guardian_command command, int status)
{
    if (command == GUARDIAN_STOP)
        child_send_event(w, GUARDIAN_RAN, status, (int)command);
    else
        child_send(w, &(struct guardian_message){.news = command == GUARDIAN_CONTROL
                                                             ? GUARDIAN_CONTROLLED
                                                             : GUARDIAN_CHECKED,
                                                 .value = status,
                                                 .detail = (int32_t)w->numbers[command],
                                                 .item = command});
}

void child_run_control_command(struct child *w, const struct guardian_request *r, const int fds[2])
{
    const struct guardian_control control = {r->code, r->until_ms, fds[0], fds[1]};
    const struct exec_order order = {
        .command = GUARDIAN_CONTROL, .control = &control, .report = -1};
    pid_t pid = may_start_control_command(w, &control) ? child_spawn(w, order) : -1;

    w->numbers[GUARDIAN_CONTROL] = r->number;
    if (pid > 0)
        w->beside[GUARDIAN_CONTROL] = pid;
    else
        child_report_command_exit(w, GUARDIAN_CONTROL, GUARDIAN_NOT_RUN);
}

void child_run_check(struct child *w, const struct guardian_request *r, int fd)
{
    const struct exec_order order = {
        .command = (enum guardian_command)r->command, .check = r, .check_fd = fd, .report = -1};

    child_cancel_command(
        w, order.command); /* A probe that has reported its failure may not have exited. */
    w->numbers[order.command] = r->number;
    pid_t pid = child_spawn(w, order);
    if (pid > 0)
        w->beside[order.command] = pid;
    else
        child_report_command_exit(w, order.command, 127 << 8);
}

/* Forget the killed command at once: it may hang in the kernel, though it runs no more code, and
 * the next command must not wait for its exit. */
void child_cancel_command(struct child *w, enum guardian_command command)
{
    if (w->beside[command] == 0)
        return;
    child_kill_helper_command(w, command);
    w->dropped[command] = w->beside[command];
    w->beside[command] = 0;
}
