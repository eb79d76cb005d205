/* The guardian process: from fork() to its message that nothing is left. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "resources/run/cgroup.h"
#include "resources/run/exec.h"
#include "resources/run/guardian_link.h"
#include "resources/run/holds.h"
#include "resources/run/lease_end.h"
#include "resources/run/log_name.h"
#include "resources/run/log_owner.h"
#include "resources/run/pid_namespace.h"
#include "resources/run/realtime.h"
#include "resources/run/self.h"
#include "resources/run/tree.h"

enum {
    /* How long killed processes may take to die before the guardian looks for them again. */
    KILL_ROUND_MS = 20,
    KILL_ROUND_MS_MAX = 500,
    /* As long as processes keep dying, the guardian only waits. After this many such rounds it
     * looks for processes anyway: while a service keeps forking, its processes keep dying, too. */
    KILL_ROUNDS_BLIND = 8,
    /* When the lease ends, the guardian acts this much later than the monitor, which can report
     * more. This is well below the smallest guard_ms, so the guardian, too, acts before the lease
     * ends for the other nodes. */
    LEASE_GRACE_MS = 8,
    /* The guardian wakes up this long before the deadline, to check whether the deadline was moved
     * to an earlier time. That happens when more services run (lease.h). */
    LEASE_LOOK_MS = 250,
    WAIT_MS_MAX = 3600000, /* Longest wait in one poll(); longer ones continue. */
    /* If the monitor has not begun to stop a driven resource this long after the end of the lease,
     * it is frozen. The guardian then acts, so that the budget is left for the clean-up. */
    DRIVER_GRACE_MS = 100,
    CLEAN_UP_MS = 2000, /* Time for a driver's clean-up that no hold asks for. */
};

struct warden {
    const struct guardian_plan *plan;
    const struct lease_end *deadline;  /* NULL: none. */
    const struct pid_namespace *space; /* The namespace that the guardian runs in; NULL: none. */
    int link, signals, log;
    int timer; /* -1: none. */
    uint64_t armed_ms;
    int exec;   /* Pipe that tells whether the main process became the shell; -1: that is known. */
    pid_t main; /* 0 once it has ended. */
    pid_t main_group;
    pid_t beside[GUARDIAN_COMMAND_COUNT]; /* READY, STOP and CHECK; 0: not running. */
    bool in_cgroup;
    bool stopping;   /* When the main process ends, the others may go on for a while. */
    bool terminated; /* SIGTERM was sent to the main process's group, or is due. */
    bool killing;
    bool stop_ran;          /* STOP was started at least once. */
    bool at_once;           /* There is no time to run STOP after the kill. */
    uint32_t undo_limit_ms; /* The longest time that STOP may run after the kill. */
    uint64_t undo_ms;       /* Not 0: everything was killed, and STOP may run until this time. */
};

static void tell(const struct warden *w, enum guardian_news news, int value, int detail)
{
    struct guardian_message m = {(int32_t)news, value, detail};

    /* A monitor that is stopped must not block the guardian. The socket holds far more than the few
     * messages of one guardian; one that does not fit is lost. */
    send(w->link, &m, sizeof m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* ---------------------------------------------------- becoming a guardian */

static int signals_open(void)
{
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    sigaddset(&set, SIGTERM);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* --------------------------------------------------------- starting processes */

/* Fork a process for `command`. Do not use fork(): it runs the handler that libuv registered with
 * pthread_atfork(), and that handler closes descriptors whose numbers are in use for other things
 * here. */
static pid_t spawn(const struct warden *w, enum guardian_command command, int report)
{
    const struct exec_order order = {.plan = w->plan,
                                     .command = command,
                                     .log = w->log,
                                     .report = report,
                                     .in_cgroup = w->in_cgroup,
                                     .guardian = getpid(),
                                     .main = w->main};
    /* Only the main process needs the same process id inside and outside the namespace. */
    pid_t pid =
        w->space != NULL && command == GUARDIAN_MAIN ? pid_namespace_fork(w->space) : _Fork();

    if (pid == 0)
        exec_command(&order);
    return pid;
}

static void start_main(struct warden *w)
{
    int report[2];

    if (w->plan->cgroup != NULL)
        w->in_cgroup = cgroup_make(w->plan->cgroup);
    if (pipe2(report, O_CLOEXEC) != 0) {
        tell(w, GUARDIAN_NOT_STARTED, STAGE_FORK, errno);
        w->killing = true;
        return;
    }
    w->main = spawn(w, GUARDIAN_MAIN, report[1]);
    close(report[1]);
    w->exec = report[0];
    if (w->main > 0) {
        w->main_group = w->main;
        return;
    }
    tell(w, GUARDIAN_NOT_STARTED, STAGE_FORK, errno);
    w->main = 0;
    close(w->exec);
    w->exec = -1;
    w->killing = true;
}

/* Read from the pipe whether the main process has become the shell, or why it could not. */
static void main_told(struct warden *w)
{
    int words[2];
    ssize_t n = read(w->exec, words, sizeof words);

    close(w->exec);
    w->exec = -1;
    if (n == 0) {
        tell(w, GUARDIAN_STARTED, w->main_group, 0);
        if (w->terminated)
            kill(-w->main_group, SIGTERM);
        return;
    }
    if (n != sizeof words) {
        words[0] = STAGE_FORK;
        words[1] = EIO;
    }
    tell(w, GUARDIAN_NOT_STARTED, words[0], words[1]);
    w->killing = w->at_once = true;
}

static void run_beside(struct warden *w, enum guardian_command command)
{
    pid_t pid;

    if (w->beside[command] != 0 || w->plan->commands[command] == NULL)
        return;
    w->stop_ran |= command == GUARDIAN_STOP;
    pid = spawn(w, command, -1);
    if (pid > 0)
        w->beside[command] = pid;
    else
        tell(w, GUARDIAN_RAN, 127 << 8, (int)command);
}

/* ---------------------------------------------------------- ending processes */

static void kill_beside(const struct warden *w, enum guardian_command command)
{
    if (w->beside[command] != 0) {
        kill(-w->beside[command], SIGKILL);
        kill(w->beside[command], SIGKILL); /* The process may not have made its group yet. */
    }
}

/* End what the main process left behind when it stopped in good order, but spare STOP. READY and
 * CHECK have nothing to look at any more, and may never end by themselves. Other processes get
 * SIGTERM, but never twice: many programs treat a second SIGTERM as a request to hurry. */
static void terminate_rest(const struct warden *w)
{
    struct tree tree = {0};

    kill_beside(w, GUARDIAN_READY);
    kill_beside(w, GUARDIAN_CHECK);
    tree_find(&tree, getpid(), NULL, 0);
    for (size_t i = 0; i < tree.count; i++) {
        const struct tree_process *p = &tree.processes[i];
        bool told = (w->terminated && p->group == w->main_group) ||
                    (w->beside[GUARDIAN_STOP] != 0 && p->group == w->beside[GUARDIAN_STOP]);
        if (p->below && !told)
            kill(p->pid, SIGTERM);
    }
    tree_release(&tree);
}

static void ended(struct warden *w, pid_t pid, int status)
{
    if (pid == w->main) {
        if (w->exec >= 0)
            main_told(w);
        w->main = 0;
        tell(w, GUARDIAN_EXITED, status, 0);
        if (w->plan->driver != NULL)
            return; /* The monitor decides whether another driver follows. */
        if (w->stopping && !w->killing)
            terminate_rest(w);
        else
            w->killing = true;
        return;
    }
    for (unsigned i = 0; i < GUARDIAN_COMMAND_COUNT; i++) {
        if (w->beside[i] == pid) {
            w->beside[i] = 0;
            tell(w, GUARDIAN_RAN, status, (int)i);
        }
    }
}

/* Reap children that have ended. False once there are none: the guardian is the reaper of all
 * descendants, so then there are no descendants either. */
static bool reap(struct warden *w)
{
    for (;;) {
        siginfo_t info = {0};
        int status;

        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0) {
            if (errno == EINTR)
                continue;
            return false;
        }
        if (info.si_pid == 0)
            return true;
        /* Until the main process is reaped, no other group can have its number. */
        if (info.si_pid == w->main && !w->stopping)
            kill(-w->main_group, SIGKILL);
        if (waitpid(info.si_pid, &status, __WALL) == info.si_pid)
            ended(w, info.si_pid, status);
    }
}

static bool wait_for_child(int timeout_ms)
{
    struct timespec limit = {timeout_ms / 1000, timeout_ms % 1000 * 1000000L};
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    return sigtimedwait(&set, NULL, &limit) > 0;
}

/* Kill the process groups that this guardian has started, and the cgroup, each with one call.
 * Nearly always, these are all processes of the service. */
static void kill_known(const struct warden *w)
{
    if (w->main != 0) {
        kill(-w->main_group, SIGKILL);
        kill(w->main, SIGKILL); /* The process may not have made its group yet. */
        realtime_hasten(w->main);
    }
    for (unsigned i = 0; i < GUARDIAN_COMMAND_COUNT; i++)
        kill_beside(w, (enum guardian_command)i);
    if (w->in_cgroup)
        cgroup_kill(w->plan->cgroup);
    /* Do not wait for the driver to die first: it may hang in the kernel. */
    if (w->plan->driver != NULL)
        holds_end(w->plan->driver->holds_fd, false);
}

/* Kill all descendants. The walk over /proc, which costs far more, finds what kill_known() does
 * not. */
static void kill_everything(struct warden *w)
{
    struct tree tree = {0};
    unsigned blind = 0;
    int wait_ms = KILL_ROUND_MS;
    /* If the main process was reaped, kill_known() spares its group, whose number may belong to
     * another group now. So look for processes at once. */
    bool look = w->main == 0;

    kill_known(w);
    while (reap(w)) {
        if (!look && wait_for_child(wait_ms) && ++blind < KILL_ROUNDS_BLIND)
            continue;
        look = false;
        blind = 0;
        tree_kill(&tree, getpid(), NULL, 0);
        if (w->in_cgroup)
            cgroup_kill(w->plan->cgroup);
        wait_ms = wait_ms * 2 > KILL_ROUND_MS_MAX ? KILL_ROUND_MS_MAX : wait_ms * 2;
    }
    tree_release(&tree);
}

/* ----------------------------------------------------------------- serving */

static void obey(struct warden *w, const struct guardian_request *r)
{
    switch (r->order) {
    case GUARDIAN_RUN:
        if (r->command > GUARDIAN_MAIN && r->command < GUARDIAN_COMMAND_COUNT)
            run_beside(w, (enum guardian_command)r->command);
        else if (w->plan->driver != NULL && w->main == 0)
            start_main(w);
        return;
    case GUARDIAN_KILL_DRIVER:
        if (w->main != 0)
            kill(w->main, SIGKILL);
        return;
    case GUARDIAN_STOP_SOFTLY:
        w->stopping = true;
        return;
    case GUARDIAN_TERMINATE:
        w->stopping = true;
        w->terminated = true;
        /* Before the main process runs the shell, it may have no group yet, and the signal would be
         * lost: main_told() sends it later. */
        if (w->main != 0 && w->exec < 0)
            kill(-w->main_group, SIGTERM);
        return;
    case GUARDIAN_KILL: /* While STOP runs after a kill, nothing else is left to kill. */
        w->killing |= w->undo_ms == 0;
        return;
    case GUARDIAN_SET_UNDO:
        w->undo_limit_ms = r->undo_ms;
        return;
    case GUARDIAN_KILL_AT_ONCE:
        w->killing = w->at_once = true;
        return;
    default:
        return;
    }
}

/* Handle one order of the monitor. Returns false if no order was waiting. */
static bool listen_to_monitor(struct warden *w)
{
    struct guardian_request r;
    ssize_t n = recv(w->link, &r, sizeof r, MSG_DONTWAIT);

    if (n == sizeof r)
        obey(w, &r);
    else if (n == 0 || (errno != EAGAIN && errno != EINTR))
        w->killing = w->at_once = true; /* The monitor is gone. */
    return n == sizeof r;
}

/* Handle signals: SIGTERM ends the service. The kernel sends SIGTERM when the monitor dies, but an
 * operator may send it, too. So the signal does not cancel STOP; only a closed link says that there
 * is no time for STOP. */
static void take_signals(struct warden *w)
{
    struct signalfd_siginfo info;

    while (read(w->signals, &info, sizeof info) == sizeof info) {
        if (info.ssi_signo == SIGTERM)
            w->killing |= w->undo_ms == 0;
    }
}

/* Get when the guardian must end everything without an order of the monitor; 0: never. A service
 * with a budget is not stopped in order then: that would be the task of the monitor, which is
 * frozen or not given the processor. */
static uint64_t own_deadline(const struct warden *w)
{
    uint64_t at_ms = w->deadline == NULL ? 0 : atomic_load(&w->deadline->at_ms);
    uint32_t budget_ms = w->plan->budget_ms;

    if (w->plan->driver != NULL && !w->stopping && budget_ms > DRIVER_GRACE_MS)
        budget_ms = DRIVER_GRACE_MS;
    return at_ms == 0 ? 0 : at_ms + budget_ms + LEASE_GRACE_MS;
}

/* Set the timer to the deadline. A renewal moves the deadline without a message. So once per lease
 * the timer fires for an outdated deadline, and is set again. The timer uses CLOCK_BOOTTIME, so it
 * fires at once when a suspended machine wakes up. It may also fire early (clock_timer_ms()), and
 * is then set again. */
static void arm_timer(struct warden *w)
{
    uint64_t at_ms = own_deadline(w);
    struct itimerspec at = {0};

    if (w->timer < 0 || at_ms == w->armed_ms)
        return;
    w->armed_ms = at_ms;
    if (at_ms != 0) {
        if (at_ms > clock_boot_ms() + LEASE_LOOK_MS)
            at_ms -= LEASE_LOOK_MS;
        at_ms = clock_timer_ms(at_ms);
        at.it_value.tv_sec = (time_t)(at_ms / 1000);
        at.it_value.tv_nsec = (long)(at_ms % 1000 * 1000000);
    }
    timerfd_settime(w->timer, TFD_TIMER_ABSTIME, &at, NULL);
}

static bool lease_is_over(const struct warden *w)
{
    uint64_t at_ms = own_deadline(w);

    return at_ms != 0 && clock_boot_ms() >= at_ms;
}

/* Get the time-out for poll(). */
static int wait_ms(const struct warden *w)
{
    uint64_t now_ms = clock_boot_ms();

    if (w->undo_ms == 0)
        return -1;
    if (w->undo_ms <= now_ms)
        return 0;
    return w->undo_ms - now_ms < WAIT_MS_MAX ? (int)(w->undo_ms - now_ms) : WAIT_MS_MAX;
}

/* Return whether the STOP that runs after a kill has ended or has had its time. */
static bool has_undone(const struct warden *w)
{
    return w->undo_ms != 0 && (w->beside[GUARDIAN_STOP] == 0 || clock_boot_ms() >= w->undo_ms);
}

static void serve(struct warden *w)
{
    while (!w->killing) {
        struct pollfd fds[] = {
            {.fd = w->link, .events = POLLIN},
            {.fd = w->signals, .events = POLLIN},
            {.fd = w->exec, .events = POLLIN},
            {.fd = w->timer, .events = POLLIN},
        };
        uint64_t times;

        arm_timer(w);
        if (poll(fds, 4, wait_ms(w)) < 0 && errno != EINTR)
            break;
        /* Check the lease before anything else: the guardian may have been frozen for longer than
         * the lease, and then its service must not run a moment longer. */
        if (lease_is_over(w)) {
            w->killing = w->at_once = true;
            kill_known(w); /* Kill first: once told, the monitor may take the CPU. */
            tell(w, GUARDIAN_EXPIRED, 0, 0);
            break;
        }
        if (fds[3].revents != 0 && read(w->timer, &times, sizeof times) == sizeof times)
            w->armed_ms = 0; /* The timer fired early, or for an outdated deadline. */
        take_signals(w);
        if (w->exec >= 0 && fds[2].revents != 0)
            main_told(w);
        if ((!reap(w) && w->plan->driver == NULL) || has_undone(w))
            break;
        if (fds[0].revents != 0)
            listen_to_monitor(w);
    }
}

/* Run STOP after a service that did not end in order, to undo what it has left in the machine. The
 * service's processes are gone, so STOP finds the same situation as after a service that has ended
 * by itself. If STOP has run before, it may have relied on the service to clean up, or was killed
 * with it. The end of the lease ends this STOP, too. */
static void undo(struct warden *w)
{
    bool in_order = w->stop_ran && !w->killing;
    bool has_run = w->main_group != 0 || w->plan->only_undo;

    while (listen_to_monitor(w)) /* The lease may have ended during the killing. */
        continue;
    if (in_order || w->at_once || !has_run || w->undo_limit_ms == 0 ||
        w->plan->commands[GUARDIAN_STOP] == NULL || lease_is_over(w))
        return;
    w->killing = false;
    w->undo_ms = clock_boot_ms() + w->undo_limit_ms;
    run_beside(w, GUARDIAN_STOP);
    serve(w);
    kill_everything(w);
}

/* End all that the driver holds, however long that takes. No driver may run. */
static void end_holds(const struct warden *w)
{
    for (int wait_ms = 1; !holds_end(w->plan->driver->holds_fd, true);) {
        poll(NULL, 0, wait_ms);
        wait_ms += wait_ms < KILL_ROUND_MS_MAX ? 1 + wait_ms / 4 : 0;
    }
}

/* Run the driver's clean-up once, for `limit_ms` at most. Neither the monitor nor the end of the
 * lease cuts it short: it only takes things away. */
static void clean_up(struct warden *w, uint32_t limit_ms)
{
    w->undo_ms = clock_boot_ms() + limit_ms;
    run_beside(w, GUARDIAN_STOP);
    while (reap(w) && !has_undone(w))
        wait_for_child(wait_ms(w));
    kill_everything(w);
    end_holds(w);
}

/* Like undo(), for a driven resource whose processes are gone. */
static void undo_driven(struct warden *w)
{
    const struct guardian_driver *driver = w->plan->driver;
    bool has_run = w->main_group != 0 || w->plan->only_undo;
    struct hold hold;

    end_holds(w);
    if (holds_find(driver->holds_fd, HOLD_UNDO, &hold))
        clean_up(w, hold.undo.limit_ms);
    else if (has_run && !w->at_once)
        clean_up(w, CLEAN_UP_MS);
    if (holds_are_empty(driver->holds_fd))
        unlink(driver->holds_path);
}

/* Return whether the monitor lives. It may have died before prctl() asked for the signal. Inside a
 * namespace the monitor has no process id, so a guardian in a namespace checks whether the
 * monitor's end of the link is closed. */
static bool monitor_lives(const struct warden *w, pid_t monitor)
{
    struct pollfd link = {.fd = w->link};

    if (w->space == NULL)
        return getppid() == monitor;
    return poll(&link, 1, 0) == 0;
}

/* Open the file for the service's output. Returns the descriptor, or -1 with errno. */
static int open_log(const struct guardian_plan *plan)
{
    const char *path = plan->log_path;
    struct arena a = {0};

    int folder = -1;
    if (plan->log_folder != NULL) {
        mkdir(plan->log_folder, 0750); /* If this fails, opening the file reports it. */
        folder = open(plan->log_folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        flock(folder, LOCK_EX); /* Lets only one service at a time choose a name. */
        path = log_name(&a, plan->log_folder, plan->name);
        log_take(path, plan->id);
    }
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    int errnum = errno;
    if (folder >= 0)
        close(folder);
    arena_release(&a);
    errno = errnum;
    return fd;
}

/* True if the lease has ended before the service began, because the disk held up the guardian. A
 * budget is for ending a service, not for starting one. */
static bool is_too_late(const struct warden *w)
{
    uint64_t at_ms = w->deadline != NULL ? atomic_load(&w->deadline->at_ms) : 0;

    return at_ms != 0 && clock_boot_ms() >= at_ms;
}

/* True if the monitor has sent an order. Before the service has begun, every order means not to
 * start it. */
static bool is_cancelled(const struct warden *w)
{
    struct pollfd order = {.fd = w->link, .events = POLLIN};

    return poll(&order, 1, 0) != 0;
}

/* Prepare signals, timer and namespace. False, with errno, if that fails: then no service may
 * start, because the guardian could not end it. */
static bool prepare(struct warden *w)
{
    w->signals = signals_open();
    if (w->deadline != NULL)
        w->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (w->signals < 0 || (w->deadline != NULL && w->timer < 0))
        return false;
    return w->space == NULL || pid_namespace_enter(w->space) == 0;
}

/* Open the log and start the service, or tell the monitor why that is not possible. */
static void begin(struct warden *w)
{
    w->log = open_log(w->plan);
    bool has_log = w->log >= 0;
    if (!has_log) {
        tell(w, GUARDIAN_NOT_STARTED, STAGE_LOG, errno);
        w->log = open("/dev/null", O_WRONLY | O_CLOEXEC);
    }
    if (w->plan->only_undo) {
        w->at_once = !prepare(w);
    } else if (has_log && is_too_late(w)) {
        tell(w, GUARDIAN_NOT_STARTED, STAGE_FORK, ECANCELED);
    } else if (has_log && !is_cancelled(w)) {
        if (prepare(w))
            start_main(w);
        else
            tell(w, GUARDIAN_NOT_STARTED, STAGE_FORK, errno);
    }
}

_Noreturn void guardian_live(const struct guardian_plan *plan, const struct guardian_birth *b)
{
    struct warden w = {.plan = plan,
                       .deadline = b->deadline,
                       .space = b->space,
                       .link = b->link_fd,
                       .log = -1,
                       .timer = -1,
                       .undo_limit_ms = plan->undo_ms,
                       .exec = -1};
    int keep[4 + PID_NAMESPACE_FDS] = {b->link_fd, b->lock_fd, -1, -1, -1, -1};

    if (plan->driver != NULL) {
        keep[2] = plan->driver->link_fd;
        keep[3] = plan->driver->holds_fd;
    }
    if (b->space != NULL)
        pid_namespace_fds(b->space, keep + 4);
    self_close_all_but(keep, sizeof keep / sizeof keep[0]);
    setsid();
    self_rename("hf-guardian", plan->name);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (!monitor_lives(&w, b->monitor))
        _exit(1);
    if (plan->driver != NULL && plan->only_undo) /* Before the log is opened: that may block. */
        holds_end(plan->driver->holds_fd, false);
    begin(&w);
    realtime_follow();
    if (w.main != 0)
        serve(&w);
    kill_everything(&w);
    if (plan->driver != NULL)
        undo_driven(&w);
    else
        undo(&w);
    if (w.in_cgroup && !cgroup_remove(plan->cgroup)) {
        /* The last processes to die may not have left the cgroup yet. */
        usleep(KILL_ROUND_MS * 1000);
        cgroup_remove(plan->cgroup);
    }
    tell(&w, GUARDIAN_GONE, 0, 0);
    _exit(0);
}
