/* Receives the guardian processes' messages in the monitor process, and calls event handlers. */
#include <errno.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/log/log.h"
#include "resources/guardian/private.h"
#include "resources/os/foreign_text.h"

static void on_service_start_failed(struct guardian *g, const struct guardian_message *m)
{
    uint32_t code = m->value == STAGE_CGROUP ? ERROR_NOT_SUPPORTED : error_from_errno(m->detail);
    char text[512];

    guardian_describe_start_error(&g->plan, m, text, sizeof text);
    if (g->events->not_started != NULL)
        g->events->not_started(code, text, g->data);
}

static void on_service_message(struct guardian *g, const struct guardian_message *m)
{
    const struct guardian_events *events = g->events;
    const struct guardian_notice notice = {m->value != 0, (uint32_t)m->detail, m->text};

    if (m->news == GUARDIAN_EXCEEDED)
        log_warn("guardian", "guardian process %d is killing its service: %s", (int)g->pid,
                 m->text);
    if (m->news == GUARDIAN_EXCEEDED && events->exceeded != NULL)
        events->exceeded(m->text, g->data);
    else if (m->news == GUARDIAN_REMARK && events->remark != NULL)
        events->remark(m->text, g->data);
    else if (m->news == GUARDIAN_WARNS && events->warned != NULL)
        events->warned(m->text, g->data);
    else if (m->news == GUARDIAN_NOTIFIED && events->notified != NULL)
        events->notified(&notice, g->data);
    else if (m->news == GUARDIAN_STALLED && events->stalled != NULL)
        events->stalled((uint32_t)m->detail, (uint32_t)m->value, g->data);
    else if (m->news == GUARDIAN_BEHIND_SHELL && events->exited_behind_shell != NULL)
        events->exited_behind_shell(m->value, g->data);
}

static void on_suspension_message(struct guardian *g, const struct guardian_message *m)
{
    enum suspension_news news = m->news == GUARDIAN_SUSPENDED ? SUSPENSION_FROZEN
                                : m->news == GUARDIAN_RESUMED ? SUSPENSION_RESUMED
                                                              : SUSPENSION_ABANDONED;

    if (news == SUSPENSION_ABANDONED)
        guardian_unassign_lease_timer(g);
    else if ((uint32_t)m->detail != g->suspension_number)
        return;
    if (g->events->suspension != NULL)
        g->events->suspension(news, m->text, g->data);
}

/* A failing TCP or HTTP probe reports its result itself, before the guardian reports its exit. */
static void on_check_result(struct guardian *g, const struct guardian_message *m)
{
    guardian_checked done = g->checks[m->item].done;

    if (done == NULL || (uint32_t)m->detail != g->checks[m->item].number)
        return;
    g->checks[m->item].done = NULL;
    done(m->value, m->text, g->checks[m->item].data);
}

static void dispatch_message(struct guardian *g, const struct guardian_message *m)
{
    /* The guardian's first message frees its start slot, so the next guardian may be forked. */
    pace_end(&g->all->pace, &g->turn);
    switch (m->news) {
    case GUARDIAN_STARTED:
        guardian_assign_lease_timer(g);
        guardians_poll_mounts(g->all, true);
        if (g->events->started != NULL)
            g->events->started(m->value, g->data);
        return;
    case GUARDIAN_NOT_STARTED:
        on_service_start_failed(g, m);
        return;
    case GUARDIAN_EXITED:
        if (g->events->exited != NULL)
            g->events->exited(m->value, g->data);
        return;
    case GUARDIAN_RAN:
        if (g->events->ran != NULL)
            g->events->ran((enum guardian_command)m->detail, m->value, g->data);
        return;
    case GUARDIAN_CONTROLLED:
        if ((uint32_t)m->detail == g->control_number && g->events->controlled != NULL)
            g->events->controlled(m->value, g->data);
        return;
    case GUARDIAN_CHECKED:
        on_check_result(g, m);
        return;
    case GUARDIAN_EXPIRED:
        log_error("guardian",
                  "guardian process %d killed its service: the lease expired, and the monitor %s",
                  (int)g->pid, m->value != 0 ? "had not stopped it in time" : "did not react");
        guardian_unassign_lease_timer(g);
        if (g->events->expired != NULL)
            g->events->expired(g->data);
        return;
    case GUARDIAN_SUSPENDED:
    case GUARDIAN_RESUMED:
    case GUARDIAN_ABANDONED:
        on_suspension_message(g, m);
        return;
    case GUARDIAN_GONE:
        g->said_gone = true;
        return;
    case GUARDIAN_WATCHES:
        guardian_set_log_watch(g, m->value);
        return;
    default:
        on_service_message(g, m);
        return;
    }
}

bool guardian_receive_message(struct guardian *g)
{
    struct guardian_message m;
    ssize_t n = recv(g->fd, &m, sizeof m, MSG_DONTWAIT);

    /* If the guardian has exited without reading a request, recv() fails once with ECONNRESET
     * before it returns the guardian's last messages. */
    if (n < 0 && errno == ECONNRESET)
        n = recv(g->fd, &m, sizeof m, MSG_DONTWAIT);
    if (n == sizeof m) {
        foreign_text_sanitize(m.text, sizeof m.text);
        dispatch_message(g, &m);
        return true;
    }
    /* If the guardian has exited, reap() handles that: waitpid() gives the status, and returns
     * only after the guardian's orphans have become children of the monitor or of the namespace's
     * PID 1. */
    if (n >= 0 || errno != EAGAIN)
        uv_poll_stop(&g->poll);
    return false;
}

void guardian_on_readable(uv_poll_t *poll, int, int)
{
    struct guardian *g = poll->data;

    while (guardian_receive_message(g))
        continue;
}
