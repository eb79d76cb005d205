/* The guardian process: from fork() to its message that nothing is left. */
#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "resources/guardian/child.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/cleanup/start_note.h"
#include "resources/guardian/lease_end.h"
#include "resources/guardian/pid_namespace.h"
#include "resources/guardian/successor.h"
#include "resources/os/process_setup.h"
#include "resources/os/realtime.h"
#include "resources/os/secret_files.h"

enum { WAIT_MS_MAX = 3600000 }; /* Longest wait in one poll(); longer ones continue. */

void child_send(const struct child *w, const struct guardian_message *m)
{
    /* A monitor that is stopped must not block the guardian. The socket holds far more than the few
     * messages of one guardian; one that does not fit is lost. */
    send(w->link, m, sizeof *m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void child_send_event(const struct child *w, enum guardian_news news, int value, int detail)
{
    child_send(w,
               &(struct guardian_message){.news = (int32_t)news, .value = value, .detail = detail});
}

static int signals_open(void)
{
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    sigaddset(&set, SIGTERM);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static bool starts_command(const struct guardian_request *r)
{
    return r->order == GUARDIAN_RUN || r->order == GUARDIAN_RUN_CONTROL ||
           r->order == GUARDIAN_RUN_CHECK;
}

/* Handle an order that the monitor has sent before it knew of the freeze. Returns false if the
 * order needs no running service. */
static bool refuse_while_suspended(struct child *w, const struct guardian_request *r)
{
    bool stops = r->order == GUARDIAN_STOP_SOFTLY || r->order == GUARDIAN_TERMINATE;

    if (stops)
        child_kill_suspended(w, "it was frozen when its stop began");
    return stops || starts_command(r);
}

static void obey(struct child *w, const struct guardian_request *r, const int fds[2])
{
    if (child_is_suspended(w) && refuse_while_suspended(w, r))
        return;
    switch (r->order) {
    case GUARDIAN_ALLOW_SUSPENSION:
        w->suspension.allowed_ms = r->limit_ms;
        return;
    case GUARDIAN_SUSPEND:
    case GUARDIAN_RESUME:
        child_on_suspend_or_resume(w, r);
        return;
    case GUARDIAN_RUN:
        if (r->command == GUARDIAN_STOP)
            child_run_helper_command(w, GUARDIAN_STOP);
        else if (w->plan->driver != NULL && w->main == 0)
            child_start_main(w);
        return;
    case GUARDIAN_RUN_CONTROL:
        child_run_control_command(w, r, fds);
        return;
    case GUARDIAN_RUN_CHECK:
        child_run_check(w, r, fds[0]);
        return;
    case GUARDIAN_DROP:
        child_cancel_command(w, (enum guardian_command)r->command);
        return;
    case GUARDIAN_KILL_DRIVER:
        if (w->main != 0)
            kill(w->main, SIGKILL);
        return;
    case GUARDIAN_STOP_SOFTLY:
    case GUARDIAN_GO_ON:
        w->stopping = r->order == GUARDIAN_STOP_SOFTLY;
        /* After lease expiry there is no time to replace a driver that has got SIGSTOP. */
        if (w->plan->driver != NULL && w->main != 0 && child_lease_has_expired(w))
            kill(w->main, SIGCONT);
        return;
    case GUARDIAN_TERMINATE:
        w->stopping = true;
        child_send_stop_signal(w);
        return;
    case GUARDIAN_KILL: /* While STOP runs after a kill, nothing else is left to kill. */
        w->killing |= w->undo_ms == 0;
        return;
    case GUARDIAN_SET_UNDO:
        w->undo_limit_ms = r->undo_ms;
        return;
    case GUARDIAN_COUNT_TASKS:
        child_check_task_count(w);
        return;
    case GUARDIAN_CHECK_LOG:
        child_check_log_rate(w);
        return;
    case GUARDIAN_REST:
    case GUARDIAN_LOOK_OUT:
        w->rests = r->order == GUARDIAN_REST;
        return;
    case GUARDIAN_RELEASE:
        w->releases = true;
        return;
    case GUARDIAN_KILL_AT_ONCE:
        w->killing = w->at_once = true;
        return;
    default:
        return;
    }
}

/* Handle one order of the monitor; start a command for it only with `may_run`. Returns false if no
 * order was waiting. */
static bool listen_to_monitor(struct child *w, bool may_run)
{
    struct guardian_request r;
    int fds[2];
    ssize_t n = child_receive_request(w, &r, fds);

    if (n == sizeof r) {
        if (may_run || !starts_command(&r))
            obey(w, &r, fds);
        for (unsigned i = 0; i < 2 && fds[i] >= 0; i++)
            close(fds[i]);
        return true;
    }
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return false;
    /* The monitor is gone. Only a one-shot command is still undone. */
    w->link = -1;
    w->at_once |= !w->plan->one_shot;
    w->killing |= w->at_once || w->undo_ms == 0;
    return false;
}

/* Handle signals: SIGTERM stops the service. The kernel sends SIGTERM when the monitor dies, but an
 * operator may send it, too. So the signal does not cancel STOP; only a closed link says that there
 * is no time for STOP. */
static void take_signals(struct child *w)
{
    struct signalfd_siginfo info;

    while (read(w->signals, &info, sizeof info) == sizeof info) {
        if (info.ssi_signo == SIGTERM)
            w->killing |= w->undo_ms == 0;
    }
}

/* Get the timeout for poll(). */
static int patience_ms(const struct child *w)
{
    const uint64_t times[] = {w->undo_ms, w->output.next_check_ms, w->notify.send_ms,
                              child_watchdog_report_ms(w), w->suspension.next_check_ms};
    uint64_t now_ms = clock_boot_ms(), first_ms = UINT64_MAX;

    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++)
        if (times[i] != 0 && times[i] < first_ms)
            first_ms = times[i];
    if (first_ms == UINT64_MAX)
        return -1;
    if (first_ms <= now_ms)
        return 0;
    return first_ms - now_ms < WAIT_MS_MAX ? (int)(first_ms - now_ms) : WAIT_MS_MAX;
}

bool child_clean_up_is_over(const struct child *w)
{
    return w->undo_ms != 0 && (w->beside[GUARDIAN_STOP] == 0 || clock_boot_ms() >= w->undo_ms);
}

/* Freeze or kill the service if the lease has expired. Returns false if it is being killed. */
static bool enforce_lease(struct child *w)
{
    if (child_is_suspended(w)) {
        if (child_lease_deadline_passed(w))
            child_kill_suspended(w, "its SuspendTimeout has passed");
    } else if (child_may_suspend(w)) {
        if (child_lease_deadline_passed(w))
            child_suspend(w);
    } else if (child_lease_deadline_passed(w)) {
        w->killing = true;
        w->at_once |= !w->plan->one_shot;
        child_kill_known_process_groups(w); /* Kill first: a notified monitor may take the CPU. */
        child_send_event(w, GUARDIAN_EXPIRED, w->stopping, 0);
    } else {
        child_record_lease_expiry(w);
    }
    return !w->killing;
}

static void serve(struct child *w)
{
    while (!w->killing) {
        struct pollfd fds[] = {
            {.fd = w->link, .events = POLLIN},
            {.fd = w->signals, .events = POLLIN},
            {.fd = w->exec, .events = POLLIN},
            {.fd = w->timer, .events = POLLIN},
            {.fd = child_watch_lease(w), .events = POLLIN},
            {.fd = w->exec < 0 ? w->notify.socket : -1, .events = POLLIN},
            {.fd = w->suspension.successor, .events = POLLIN},
        };
        uint64_t times;

        if (poll(fds, sizeof fds / sizeof fds[0], patience_ms(w)) < 0 && errno != EINTR)
            break;
        /* Check the lease before anything else: the guardian may have been frozen for longer than
         * the lease, and then its service must not run a moment longer. */
        if (!enforce_lease(w))
            break;
        if (fds[6].revents != 0)
            child_kill_suspended(w, "another node on this machine has started it");
        if (fds[3].revents != 0 && read(w->timer, &times, sizeof times) == sizeof times)
            w->armed_ms = 0; /* The timer fired early, or for an outdated deadline. */
        take_signals(w);
        if (w->exec >= 0 && fds[2].revents != 0)
            child_read_exec_result(w);
        if (w->exec < 0)
            child_read_sd_notify(w, false);
        if ((!child_reap(w) && w->plan->driver == NULL && !w->remains) || child_clean_up_is_over(w))
            break;
        if (w->output.next_check_ms != 0 && clock_boot_ms() >= w->output.next_check_ms)
            child_check_log_rate(w);
        if (fds[0].revents != 0)
            listen_to_monitor(w, true);
        child_advance_suspension(w);
    }
}

/* Run STOP after a service that did not stop gracefully, to undo what it has left in the machine.
 * The service's processes are gone, so STOP finds the same situation as after a service that has
 * exited on its own. If STOP has run before, it may have relied on the service to clean up, or was
 * killed with it. Lease expiry kills this STOP, too. */
static void undo(struct child *w)
{
    bool in_order = w->stop_ran && !w->killing;
    bool has_run = w->main_group != 0 || w->plan->only_undo;

    w->stopping = true;
    w->remains = false;
    while (listen_to_monitor(w, false)) /* The lease may have expired during the killing. */
        continue;
    if (in_order || w->at_once || !has_run || w->undo_limit_ms == 0 ||
        w->plan->commands[GUARDIAN_STOP] == NULL || child_lease_deadline_passed(w))
        return;
    w->killing = false;
    w->undo_ms = clock_boot_ms() + w->undo_limit_ms;
    child_run_helper_command(w, GUARDIAN_STOP);
    serve(w);
    child_kill_everything(w);
}

/* Return whether the monitor is alive. It may have died before prctl() asked for the signal. Inside
 * a namespace the monitor has no process id, so a guardian in a namespace checks whether the
 * monitor's end of the link is closed. */
static bool monitor_lives(const struct child *w, pid_t monitor)
{
    struct pollfd link = {.fd = w->link};

    if (w->space == NULL)
        return getppid() == monitor;
    return poll(&link, 1, 0) == 0;
}

/* True if the monitor has sent an order. Before the service has begun, every order means not to
 * start it. */
static bool is_cancelled(const struct child *w)
{
    struct pollfd order = {.fd = w->link, .events = POLLIN};

    return poll(&order, 1, 0) != 0;
}

/* Prepare signals, timer and namespace. False, with errno, if that fails: then no service may
 * start, because the guardian could not stop it. */
static bool prepare(struct child *w)
{
    w->signals = signals_open();
    if (w->deadline != NULL)
        w->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (w->signals < 0 || (w->deadline != NULL && w->timer < 0))
        return false;
    if (w->plan->notify && !child_open_sd_notify_socket(w))
        return false;
    return w->space == NULL || pid_namespace_enter(w->space) == 0;
}

/* Open the log and start the service, or report to the monitor why that is not possible. */
static void begin(struct child *w)
{
    w->log = child_open_log(w->plan);
    bool has_log = w->log >= 0;
    if (!has_log) {
        child_send_event(w, GUARDIAN_NOT_STARTED, STAGE_LOG, errno);
        w->log = open("/dev/null", O_WRONLY | O_CLOEXEC);
    }
    child_watch_log(w);
    if (!w->plan->only_undo)
        notify_suspended_instance(w->plan->identity);
    if (w->plan->only_undo) {
        w->at_once = !prepare(w);
        child_check_log_rate(w);
    } else if (has_log && child_lease_has_expired(w)) {
        child_send_event(w, GUARDIAN_NOT_STARTED, STAGE_FORK, ECANCELED);
    } else if (has_log && !is_cancelled(w)) {
        if (prepare(w))
            child_start_main(w);
        else
            child_send_event(w, GUARDIAN_NOT_STARTED, STAGE_FORK, errno);
    }
}

static void close_inherited(const struct guardian_plan *plan, const struct guardian_birth *b)
{
    int keep[] = {
        -1,
        -1,
        b->link_fd,
        b->lock_fd,
        b->logs_fd,
        b->deadline != NULL ? b->deadline->alarm : -1,
        plan->driver != NULL ? plan->driver->link_fd : -1,
        plan->driver != NULL ? plan->driver->holds_fd : -1,
    };

    _Static_assert(PID_NAMESPACE_FDS == 2, "the first places are the namespace's");
    if (b->space != NULL)
        pid_namespace_fds(b->space, keep);
    self_close_fds_except(keep, sizeof keep / sizeof keep[0]);
}

_Noreturn void guardian_live(const struct guardian_plan *plan, const struct guardian_birth *b)
{
    struct child w = {.plan = plan,
                      .deadline = b->deadline,
                      .space = b->space,
                      .link = b->link_fd,
                      .log = -1,
                      .timer = -1,
                      .undo_limit_ms = plan->undo_ms,
                      .tasks_max = b->tasks_max,
                      .notify.socket = -1,
                      .suspension.successor = -1,
                      .output.watcher = b->logs_fd,
                      .exec = -1};

    close_inherited(plan, b);
    setsid();
    self_set_process_title("hf-guardian", plan->name);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (!monitor_lives(&w, b->monitor))
        _exit(1);
    if (plan->driver != NULL && plan->only_undo) /* Before the log is opened: that may block. */
        holds_run_all_cleanups(plan->driver->holds_fd, false);
    begin(&w);
    realtime_follow();
    if (w.main != 0)
        serve(&w);
    if (w.releases)
        child_leave_service_running(&w);
    else
        child_kill_everything(&w);
    /* The group may run elsewhere by now, where STOP could harm it. */
    w.at_once |= child_is_suspended(&w) && child_lease_has_expired(&w);
    w.suspension = (struct child_suspension){.successor = w.suspension.successor};
    if (plan->driver != NULL)
        child_clean_up_after_driver(&w);
    else
        undo(&w);
    if (plan->note_path != NULL && w.is_undone && w.stop_ran)
        start_note_remove_stale(plan->note_path);
    if (plan->note_path != NULL && w.is_undone)
        start_note_remove(plan->note_path);
    if (plan->driver == NULL || holds_are_empty(plan->driver->holds_fd))
        credentials_remove(plan->secrets_dir);
    child_remove_cgroups(&w);
    close_new_instance_listener(plan->identity, w.suspension.successor);
    child_send_event(&w, GUARDIAN_GONE, 0, 0);
    /* A guardian's exit takes nearly as much CPU time as its service's. When the lease expires,
     * let the other guardians kill their services first, and then exit on any free CPU. */
    if (w.at_once && plan->budget_ms == 0) {
        realtime_leave();
        sched_yield();
    }
    _exit(0);
}
