#include "resources/guardian/pid_namespace.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/sched.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/os/init_marker.h"
#include "base/os/process.h"
#include "resources/os/process_setup.h"
#include "resources/os/realtime.h"

/* <sys/mount.h> has these only from glibc 2.36 on, and <linux/mount.h> can clash with it. */
#ifndef OPEN_TREE_CLONE
#define OPEN_TREE_CLONE 1
#define OPEN_TREE_CLOEXEC O_CLOEXEC
#endif
#ifndef MOVE_MOUNT_F_EMPTY_PATH
#define MOVE_MOUNT_F_EMPTY_PATH 4
#endif

enum {
    RESERVED_PIDS = 300,     /* The process id at which Linux restarts after reaching pid_max. */
    PID_MAX_DEFAULT = 32768, /* Assumed pid_max if it cannot be read. */
    PID_TRIES = 1000,
    SUBMOUNTS_MAX = 32,
    /* When the monitor process dies, guardians stop their services and clean up. PID 1 of the
     * namespace gives them this long before it kills all processes. */
    GUARDIANS_MS = 100,
    POLL_MS = 5,
};

enum {
    INIT_PIPE, /* Pipe whose other end only PID 1 has open: it closes when PID 1 exits. */
    PIDS,      /* The PID namespace of the services. */
    OWN_PIDS,  /* The PID namespace of the monitor process. */
    MOUNTS,    /* The mount namespace of the services. */
    PROC,      /* The /proc of the monitor process, with the outer process ids. */
    FD_COUNT
};

struct pid_namespace {
    const char *dir;
    pid_t init; /* PID 1 of the namespace; 0 once reaped. */
    unsigned numbers;
    bool aimed; /* This process's forks currently go into the namespace. */
    int fds[FD_COUNT];
};

/* --------------------------------------------------------------- process ids */

/* Get this process's id outside the namespace. `proc` is the /proc of the outer namespace. */
static pid_t own_pid_outside_namespace(int proc)
{
    char text[24];
    ssize_t n = readlinkat(proc, "self", text, sizeof text - 1);

    if (n <= 0)
        return -1;
    text[n] = '\0';
    return atoi(text);
}

static bool is_pid_used_outside_namespace(int proc, pid_t pid)
{
    char name[24];

    snprintf(name, sizeof name, "%d", (int)pid);
    return faccessat(proc, name, F_OK, 0) == 0;
}

/* Like _Fork(), but with chosen process ids (0: any). As with _Fork(), the kernel writes the
 * child's thread id to the place where the C library keeps it. */
static pid_t fork_with_pids(uint64_t flags, pid_t inside, pid_t outside)
{
    const pid_t numbers[] = {inside, outside}; /* The innermost namespace first. */
    struct clone_args args = {.flags = flags, .exit_signal = SIGCHLD};
    int *thread = NULL;

    if (inside != 0) {
        args.set_tid = (uintptr_t)numbers;
        args.set_tid_size = 2;
    }
    if (prctl(PR_GET_TID_ADDRESS, &thread, 0, 0, 0) == 0 && thread != NULL) {
        args.flags |= CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID;
        args.child_tid = (uintptr_t)thread;
    }
    return (pid_t)syscall(SYS_clone3, &args, sizeof args);
}

/* Fork a child that has the same process id inside and outside the namespace. The id must be free
 * on both sides. Try ids that lie far apart: where many services run, neighbouring ids are mostly
 * taken, and each attempt takes time. */
static pid_t fork_with_same_pid(int proc, unsigned numbers)
{
    enum { PRIME = 7919 };
    pid_t self = own_pid_outside_namespace(proc);
    unsigned range = numbers - RESERVED_PIDS;

    for (unsigned i = 0; self > 0 && i < PID_TRIES; i++) {
        pid_t number = (pid_t)(RESERVED_PIDS + ((unsigned)self + i) * PRIME % range), pid;

        /* Checking whether the pid is free is cheaper than a fork that fails. */
        if (is_pid_used_outside_namespace(proc, number) || kill(number, 0) == 0)
            continue;
        pid = fork_with_pids(0, number, number);
        if (pid >= 0 || errno != EEXIST)
            return pid;
    }
    errno = EAGAIN;
    return -1;
}

static unsigned read_pid_max(void)
{
    uint64_t count = 0;

    (void)file_read_number("/proc/sys/kernel/pid_max", &count);
    return count > UINT64_C(2) * RESERVED_PIDS ? (unsigned)count : PID_MAX_DEFAULT;
}

/* --------------------------------------------------------------------- /proc */

struct submount {
    char path[128];
    int fd;
};

struct proc_mount {
    struct submount below[SUBMOUNTS_MAX]; /* Mounts within /proc: nfsd, binfmt_misc. */
    unsigned count;
    char options[64]; /* Mount options of /proc that control visibility: hidepid, gid. */
};

/* Lines of mountinfo: "id parent device root POINT options [shared:n]... - type source OPTIONS". */
static void collect_proc_mount(struct proc_mount *m, char *line)
{
    char point[128], *after = strstr(line, " - "), *option;

    if (after == NULL || sscanf(line, "%*s %*s %*s %*s %127s", point) != 1)
        return;
    if (strcmp(point, "/proc") == 0) {
        m->options[0] = '\0';
        after[strcspn(after, "\n")] = '\0';
        for (option = strtok(strrchr(after, ' '), " ,"); option; option = strtok(NULL, ",")) {
            if (strncmp(option, "hidepid=", 8) == 0 || strncmp(option, "gid=", 4) == 0)
                snprintf(m->options + strlen(m->options), sizeof m->options - strlen(m->options),
                         "%s%s", m->options[0] == '\0' ? "" : ",", option);
        }
        return;
    }
    if (strncmp(point, "/proc/", 6) != 0 || m->count == SUBMOUNTS_MAX)
        return;
    snprintf(m->below[m->count].path, sizeof m->below[m->count].path, "%s", point);
    m->below[m->count].fd =
        (int)syscall(SYS_open_tree, AT_FDCWD, point,
                     OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_NO_AUTOMOUNT | AT_SYMLINK_NOFOLLOW);
    m->count += m->below[m->count].fd >= 0;
}

/* Call `visit` for each line of /proc/self/mountinfo. Returns 0 or an errno. */
static int for_each_mount(void (*visit)(struct proc_mount *m, char *line), struct proc_mount *m)
{
    FILE *f = fopen("/proc/self/mountinfo", "re");
    char *line = NULL;
    size_t size = 0;

    if (f == NULL)
        return errno;
    while (getline(&line, &size, f) > 0)
        visit(m, line);
    free(line);
    fclose(f);
    return 0;
}

/* Mount a new /proc over the present one, in this mount namespace alone. File systems mounted
 * within it are put back. Returns 0 or an errno. */
static int mount_proc(void)
{
    struct proc_mount m = {.count = 0};
    int error = for_each_mount(collect_proc_mount, &m);

    if (error != 0)
        return error;
    if (mount(NULL, "/proc", NULL, MS_PRIVATE, NULL) != 0 ||
        mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, m.options) != 0)
        return errno;
    for (unsigned i = 0; i < m.count; i++) {
        syscall(SYS_move_mount, m.below[i].fd, "", AT_FDCWD, m.below[i].path,
                MOVE_MOUNT_F_EMPTY_PATH);
        /* A cloned submount is a peer of the machine's mount. The next one may go on top of it, and
         * would then appear on the machine, too: each restart would multiply those mounts. */
        mount(NULL, m.below[i].path, NULL, MS_SLAVE, NULL);
        close(m.below[i].fd);
    }
    return 0;
}

static void note_if_root_is_shared(struct proc_mount *m, char *line)
{
    char point[8];

    if (sscanf(line, "%*s %*s %*s %*s %7s", point) == 1 && strcmp(point, "/") == 0)
        m->count = strstr(line, " shared:") != NULL;
}

/* Get whether the machine's mounts are shared. Returns 0 or an errno. */
static int read_root_propagation(bool *ret_shared)
{
    struct proc_mount m = {.count = 0};
    int error = for_each_mount(note_if_root_is_shared, &m);

    *ret_shared = m.count != 0;
    return error;
}

/* --------------------------------------------------------------------- PID 1 */

/* The step at which the start of PID 1 failed; the monitor process logs it. */
enum stage { STAGE_READY, STAGE_CLONE, STAGE_PROC, STAGE_PIDS, STAGE_ROOT };

struct init_report {
    int stage, error;
};

/* Let the kernel give new processes ids far from those that the machine uses now. Fails on kernels
 * that cannot do that, which is harmless. */
static void choose_pid_range(int proc, unsigned numbers)
{
    FILE *f = fopen("/proc/sys/kernel/ns_last_pid", "we");

    if (f == NULL)
        return;
    fprintf(f, "%u",
            RESERVED_PIDS + ((unsigned)own_pid_outside_namespace(proc) + numbers / 2) %
                                (numbers - RESERVED_PIDS));
    fclose(f);
}

/* Test what guardians will do: fork with a chosen id, and enter the mount namespace. Entering a
 * mount namespace switches to the namespace's root directory, which must be the monitor's. */
static struct init_report test_namespace(int proc, unsigned numbers)
{
    struct stat before, after;
    int status, mounts;
    pid_t pid = fork_with_same_pid(proc, numbers);

    if (pid < 0)
        return (struct init_report){STAGE_PIDS, errno};
    if (pid == 0) {
        mounts = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
        _exit(stat("/", &before) == 0 && setns(mounts, CLONE_NEWNS) == 0 &&
                      stat("/", &after) == 0 && before.st_dev == after.st_dev &&
                      before.st_ino == after.st_ino
                  ? 0
                  : 1);
    }
    if (waitpid(pid, &status, 0) != pid || status != 0)
        return (struct init_report){STAGE_ROOT, 0};
    return (struct init_report){STAGE_READY, 0};
}

static void reap_all(void)
{
    while (waitpid(-1, NULL, WNOHANG | __WALL) > 0)
        continue;
}

static bool is_process_dead(const char *pid)
{
    struct process_stat stat;

    return !process_stat((pid_t)strtol(pid, NULL, 10), &stat) || stat.is_zombie;
}

/* Return whether processes other than PID 1 live. Dead guardians do not count: they are children of
 * the monitor, and if the monitor is dead they may never be reaped. */
static bool has_other_processes(void)
{
    const struct dirent *entry;
    bool found = false;
    DIR *proc;

    if (kill(-1, 0) != 0)
        return false;
    proc = opendir("/proc");
    if (proc == NULL)
        return true;
    while (!found && (entry = readdir(proc)) != NULL)
        found = isdigit((unsigned char)entry->d_name[0]) && strcmp(entry->d_name, "1") != 0 &&
                !is_process_dead(entry->d_name);
    closedir(proc);
    return found;
}

static _Noreturn void kill_all_and_exit(const sigset_t *signals)
{
    const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};

    for (unsigned ms = 0; has_other_processes(); ms += POLL_MS) {
        if (ms >= GUARDIANS_MS)
            kill(-1, SIGKILL);
        sigtimedwait(signals, NULL, &pause);
        reap_all();
    }
    _exit(0);
}

/* Main function of the namespace's PID 1, which keeps the lock and INIT_PIPE open. The kernel sends
 * it SIGTERM when the monitor process dies. */
static _Noreturn void run_as_pid_1(int report, int proc, unsigned numbers)
{
    struct init_report result = {STAGE_READY, 0};
    sigset_t signals;
    int got = 0;

    setsid();
    self_set_process_title("hf-init", NULL);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGTERM);
    result.error = mount_proc();
    if (result.error != 0)
        result.stage = STAGE_PROC;
    else
        result = test_namespace(proc, numbers);
    if (result.stage == STAGE_READY)
        choose_pid_range(proc, numbers);
    /* The monitor process waits for this message. If writing fails, that process has died, perhaps
     * before PR_SET_PDEATHSIG took effect. */
    if (write(report, &result, sizeof result) != sizeof result || result.stage != STAGE_READY)
        _exit(1);
    close(report);
    close(proc);
    realtime_follow();
    while (got != SIGTERM) {
        got = sigwaitinfo(&signals, NULL);
        reap_all();
    }
    kill_all_and_exit(&signals);
}

/* ------------------------------------------------------------------- opening */

static uint32_t describe_init_failure(const struct init_report *w, char *why, size_t size)
{
    static const char root[] =
        "run holdfastd as root, and set the User property for unprivileged services";
    static const struct {
        const char *tried, *remedy;
    } stages[] = {
        [STAGE_CLONE] = {"create a PID namespace", root},
        [STAGE_PROC] = {"mount /proc for a PID namespace", root},
        [STAGE_PIDS] = {"choose process ids", "Linux 5.5 and root are needed"},
    };

    if (w->stage == STAGE_ROOT) {
        snprintf(why, size, "holdfastd runs in a chroot: start it outside the chroot");
        return ERROR_NOT_SUPPORTED;
    }
    /* E2BIG: this Linux is too old to fork with a chosen process id. */
    if (w->error == EPERM || w->error == EACCES || w->error == E2BIG)
        snprintf(why, size, "holdfastd is not allowed to %s (%s): %s", stages[w->stage].tried,
                 strerror(w->error), stages[w->stage].remedy);
    else if (w->error == ENOSPC)
        snprintf(why, size,
                 "this machine has reached its limit of namespaces: raise user.max_pid_namespaces "
                 "and user.max_mnt_namespaces with sysctl");
    else
        snprintf(why, size, "holdfastd cannot %s: %s", stages[w->stage].tried, strerror(w->error));
    return error_from_errno(w->error);
}

static pid_t fork_init(int lock_fd, int init_pipe, int report, int proc, unsigned numbers)
{
    const int keep[] = {lock_fd, init_pipe, report, proc};
    sigset_t all, before;
    pid_t pid;

    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &before);
    pid = fork_with_pids(CLONE_NEWPID | CLONE_NEWNS, 0, 0);
    if (pid == 0) {
        self_close_fds_except(keep, COUNT(keep));
        run_as_pid_1(report, proc, numbers);
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
    return pid;
}

static int open_init_namespace(const struct pid_namespace *ns, const char *name)
{
    char path[48];

    snprintf(path, sizeof path, "%d/ns/%s", (int)ns->init, name);
    return openat(ns->fds[PROC], path, O_RDONLY | O_CLOEXEC);
}

/* Start the namespace's PID 1. Blocks for a few milliseconds, which is harmless: the monitor
 * process serves no daemon yet, or has lost all its services. */
static struct init_report start_init(struct pid_namespace *ns, int lock_fd)
{
    struct init_report result = {STAGE_CLONE, 0};
    int init_pipe[2], report[2];

    if (pipe2(init_pipe, O_CLOEXEC | O_NONBLOCK) != 0)
        return (struct init_report){STAGE_CLONE, errno};
    ns->fds[INIT_PIPE] = init_pipe[0];
    if (pipe2(report, O_CLOEXEC) != 0) {
        result.error = errno;
        close(init_pipe[1]);
        return result;
    }
    ns->init = fork_init(lock_fd, init_pipe[1], report[1], ns->fds[PROC], ns->numbers);
    result.error = errno;
    close(init_pipe[1]);
    close(report[1]);
    if (ns->init < 0)
        ns->init = 0;
    else if (read(report[0], &result, sizeof result) != sizeof result)
        result = (struct init_report){STAGE_CLONE, ECHILD};
    close(report[0]);
    return result;
}

/* Check whether this machine allows a PID namespace for services. Returns 0, or an error code with
 * cause and remedy in `why`. */
static uint32_t check_namespace_support(char *why, size_t size)
{
    bool shared = false;
    int error;

    if (prctl(PR_CAPBSET_READ, CAP_SYS_ADMIN) == 0) {
        snprintf(why, size,
                 "services get no PID namespace in a container without CAP_SYS_ADMIN: add that "
                 "capability, or make the container exit when holdfastd exits, as tini does");
        return ERROR_NOT_SUPPORTED;
    }
    error = read_root_propagation(&shared);
    if (error != 0) {
        snprintf(why, size, "/proc/self/mountinfo cannot be read: %s", strerror(error));
        return error_from_errno(error);
    }
    if (shared)
        return 0;
    if (geteuid() != 0) {
        snprintf(why, size,
                 "services get no PID namespace, because holdfastd does not run as root and / is "
                 "not a shared mount: run "
                 "`mount --make-rshared /`, run holdfastd as root, and set the User property for "
                 "unprivileged services");
        return ERROR_NOT_SUPPORTED;
    }
    /* The host would not see the mounts that services make in their namespace. */
    snprintf(why, size,
             "services get no PID namespace, because / is not a shared mount: run "
             "`mount --make-rshared /` at boot, before holdfastd starts");
    return ERROR_NOT_SUPPORTED;
}

uint32_t pid_namespace_open(const char *dir, int lock_fd, struct pid_namespace **ret, char *why,
                            size_t size)
{
    struct pid_namespace *ns;
    struct init_report result;
    uint32_t code = check_namespace_support(why, size);

    if (code != 0)
        return code;
    ns = xmalloc(sizeof *ns);
    *ns =
        (struct pid_namespace){.dir = dir, .numbers = read_pid_max(), .fds = {-1, -1, -1, -1, -1}};
    ns->fds[PROC] = open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC);
    ns->fds[OWN_PIDS] = open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC);
    result = start_init(ns, lock_fd);
    if (result.stage != STAGE_READY) {
        code = describe_init_failure(&result, why, size);
        goto close;
    }
    ns->fds[PIDS] = open_init_namespace(ns, "pid");
    ns->fds[MOUNTS] = open_init_namespace(ns, "mnt");
    if (ns->fds[OWN_PIDS] < 0 || ns->fds[PIDS] < 0 || ns->fds[MOUNTS] < 0) {
        code = error_from_errno(errno);
        snprintf(why, size, "the services' PID namespace cannot be opened: %s", strerror(errno));
        goto close;
    }
    code = init_marker_record_pid(dir, ns->init);
    if (code == 0) {
        *ret = ns;
        return 0;
    }
    snprintf(why, size, "%s/monitor.init cannot be created: %s", dir, error_text(code));

close:
    pid_namespace_close(ns);
    return code;
}

void pid_namespace_close(struct pid_namespace *ns)
{
    if (ns == NULL)
        return;
    pid_namespace_set_for_forks(ns, false);
    if (ns->init != 0) {
        kill(ns->init, SIGKILL);
        while (waitpid(ns->init, NULL, __WALL) < 0 && errno == EINTR)
            continue;
    }
    init_marker_clear(ns->dir);
    for (size_t i = 0; i < COUNT(ns->fds); i++) {
        if (ns->fds[i] >= 0)
            close(ns->fds[i]);
    }
    free(ns);
}

/* ------------------------------------------------------------ for the monitor */

pid_t pid_namespace_init_pid(const struct pid_namespace *ns)
{
    return ns->init;
}

bool pid_namespace_is_dying(const struct pid_namespace *ns)
{
    char byte;

    return ns->init == 0 || read(ns->fds[INIT_PIPE], &byte, 1) == 0;
}

void pid_namespace_mark_init_reaped(struct pid_namespace *ns)
{
    ns->init = 0;
}

int pid_namespace_set_for_forks(struct pid_namespace *ns, bool inside)
{
    if (ns->aimed == inside)
        return 0;
    if (setns(ns->fds[inside ? PIDS : OWN_PIDS], CLONE_NEWPID) != 0)
        return errno;
    ns->aimed = inside;
    return 0;
}

/* ------------------------------------------------------------- for a guardian */

int pid_namespace_enter(const struct pid_namespace *ns)
{
    return setns(ns->fds[MOUNTS], CLONE_NEWNS);
}

pid_t pid_namespace_fork(const struct pid_namespace *ns)
{
    return fork_with_same_pid(ns->fds[PROC], ns->numbers);
}

void pid_namespace_fds(const struct pid_namespace *ns, int ret[PID_NAMESPACE_FDS])
{
    ret[0] = ns->fds[MOUNTS];
    ret[1] = ns->fds[PROC];
}
