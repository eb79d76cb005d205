/* Keeps the programs that this process runs from reaching other hosts, while they still reach the
 * services of this one. A network namespace cannot do that. So a seccomp filter hands their
 * connect() and sending calls to a thread of this process, which refuses other hosts' addresses.
 *
 * The filter outlives the thread, and the kernel then fails each such call. So a program that has
 * left the process group cannot go on with its work after this process was killed. */
#ifndef HOLDFAST_RESOURCES_DRIVER_SYSCALL_GUARD_H
#define HOLDFAST_RESOURCES_DRIVER_SYSCALL_GUARD_H

#include <sys/types.h>

struct guard_rules {
    bool refuses_hosts;
    bool guards_changes; /* Signals and the removal of files need this process to be alive. */
    bool hides_cluster;  /* kill() fails for the processes of resources/os/cluster_processes.h. */
    bool watches_pid_files;
    pid_t monitor;
};

struct guarded_calls {
    bool has_refused_host;
    bool has_opened_stale_pid_file; /* With `watches_pid_files`: see stale_pid_file.h. */
    char unit[256]; /* The systemd service of the first other process that got a signal, or "". */
};

/* Guard the calling thread and its future children, and describe their calls in `ret`, which must
 * last as long as the process. Call it once. Needs CAP_SYS_ADMIN. Returns false with errno. */
bool syscall_guard_install(const struct guard_rules *rules, struct guarded_calls *ret);

#endif
