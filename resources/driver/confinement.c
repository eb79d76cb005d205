#include "resources/driver/confinement.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/array.h"
#include "base/os/spawn.h"
#include "base/os/tree.h"
#include "resources/driver/claim.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/os/cluster_processes.h"

#define SCRATCH "/dev/shm"
#define JOURNAL "/run/systemd/journal"

/* Memory that the child shares with its parent. */
struct outcome {
    int error;
    struct guarded_calls calls;
    alignas(max_align_t) char result[];
};

/* --------------------------------------------------------------------- mounts */

static bool is_system_path(const char *path)
{
    static const char *const directories[] = {"/dev", "/etc", "/proc", "/run", "/sys", "/usr"};

    for (size_t i = 0; i < COUNT(directories); i++)
        if (path_is_within(path, directories[i]))
            return true;
    return false;
}

/* The host may give a container's volume to other nodes, too. */
static bool is_volume_of_host(const struct mount_table *t, const struct mount_entry *m)
{
    return mount_is_from_outside(t, m) && !is_system_path(m->point);
}

static bool may_be_shared(const struct mount_table *t, const struct mount_entry *m)
{
    struct mount_entry writable = *m;

    writable.read_only = false; /* A read-only mount shows the owner's files as well. */
    return strcmp(m->point, "/") != 0 &&
           (mount_is_shared_storage(&writable) || is_volume_of_host(t, m) ||
            (strcmp(m->type, "autofs") == 0 && !is_system_path(m->point)));
}

static bool mount_empty_directory(const char *point)
{
    return mount("tmpfs", point, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755,size=16m") == 0;
}

/* Also detach the file systems of this node's resources: the namespace must not keep one mounted
 * while its group moves. Other unmounts propagate to it. */
static bool hide_shared_storage(struct arena *a)
{
    struct mount_table t;

    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", a, &t))
        return false;
    for (size_t i = t.count; i-- > 0;) {
        const char *point = t.entries[i].point;

        if (!may_be_shared(&t, &t.entries[i]) &&
            !claim_is_locked(arena_printf(a, CLAIM_MOUNT, point)))
            continue;
        /* EINVAL and ENOENT: the mount is below another one, or has gone. */
        if (umount2(point, MNT_DETACH | UMOUNT_NOFOLLOW) != 0 && errno != EINVAL && errno != ENOENT)
            return false;
        mount_empty_directory(point); /* A write must not reach the disk below. */
    }
    return true;
}

/* Keep the journal's sockets, since `logger` fails without them. */
static bool hide_run_directory(struct arena *a)
{
    int journal = open(JOURNAL, O_PATH | O_DIRECTORY | O_CLOEXEC);
    bool is_hidden = mount_empty_directory("/run");

    if (is_hidden && mkdir("/run/lock", 0777) == 0 && journal >= 0 &&
        mkdir("/run/systemd", 0755) == 0 && mkdir(JOURNAL, 0755) == 0)
        mount(arena_printf(a, "/proc/self/fd/%d", journal), JOURNAL, NULL, MS_BIND, NULL);
    if (journal >= 0)
        close(journal);
    return is_hidden;
}

/* The directory stays read-only if the kernel has no overlayfs. */
static void discard_writes_to(const char *directory, size_t number, struct arena *a)
{
    const char *upper = arena_printf(a, SCRATCH "/.upper%zu", number);
    const char *work = arena_printf(a, SCRATCH "/.work%zu", number);
    struct stat real;

    if (directory != NULL && stat(directory, &real) == 0 && mkdir(upper, 0) == 0 &&
        mkdir(work, 0) == 0 && chown(upper, real.st_uid, real.st_gid) == 0 &&
        chmod(upper, real.st_mode & ALLPERMS) == 0)
        mount("overlay", directory, "overlay", 0,
              arena_printf(a, "lowerdir=%s,upperdir=%s,workdir=%s", directory, upper, work));
}

/* A check that cannot find its process may remove the PID file of a service that runs. */
static bool protect_files(bool hides_state, struct arena *a)
{
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY};
    char *own = ensure_holds_directory();
    /* Only the first two are outside /run. */
    const char *const scratch[] = {"/tmp", "/var/log", "/run/lock", "/run/resource-agents", own};
    bool is_done =
        syscall(SYS_mount_setattr, AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof read_only) == 0;

    if (is_done && mount_empty_directory(SCRATCH))
        for (size_t i = 0; i < (hides_state ? 2 : COUNT(scratch)); i++)
            discard_writes_to(scratch[i], i, a);
    free(own);
    return is_done && (!hides_state || hide_run_directory(a));
}

static bool enter_namespaces(const struct confinement *c, struct arena *a)
{
    bool hides_state = (c->flags & CONFINE_HIDE_STATE) != 0;

    if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0 ||
        !hide_shared_storage(a))
        return false;
    if (hides_state && c->own_mount[0] == '/' && c->own_mount[1] != '\0')
        umount2(c->own_mount, MNT_DETACH);
    if ((c->flags & CONFINE_READ_ONLY) != 0 && !protect_files(hides_state, a))
        return false;
    return (!hides_state || unshare(CLONE_NEWNET | CLONE_NEWIPC) == 0) &&
           ((c->flags & CONFINE_HIDE_PROCESSES) == 0 || unshare(CLONE_NEWPID) == 0);
}

/* ------------------------------------------------------------------ processes */

static bool hide_processes_of_cluster(pid_t monitor, struct arena *a)
{
    struct tree all = {0};
    bool is_done = true;

    tree_scan(&all);
    for (size_t i = 0; is_done && i < all.count; i++)
        if (cluster_runs_process(monitor, all.processes[i].pid))
            is_done = mount_empty_directory(arena_printf(a, "/proc/%d", all.processes[i].pid)) ||
                      errno == ENOENT || errno == ESRCH;
    tree_release(&all);
    return is_done;
}

/* Returns true in the child, and false in the parent once the child has exited. */
static bool fork_and_wait(struct outcome *o)
{
    const struct spawn_plan plan = {.parent_death_signal = SIGKILL, .limit_ms = SPAWN_FOREVER};
    struct spawn child;

    if (spawn_fork(&child, &plan))
        return true;
    if (spawn_wait(&child, SPAWN_FOREVER) && child.error != 0)
        o->error = child.error;
    return false;
}

static void run_in_child(const struct confinement *c, struct outcome *o)
{
    bool hides_processes = (c->flags & CONFINE_HIDE_PROCESSES) != 0;
    const struct guard_rules rules = {.refuses_hosts = (c->flags & CONFINE_TO_HOST) != 0,
                                      .guards_changes = (c->flags & CONFINE_READ_ONLY) == 0,
                                      .hides_cluster = (c->flags & CONFINE_HIDE_CLUSTER) != 0,
                                      .watches_pid_files =
                                          (c->flags & CONFINE_WATCH_PID_FILES) != 0,
                                      .monitor = cluster_monitor_pid(c->dir)};
    struct arena a = {0};

    if (!enter_namespaces(c, &a) ||
        (rules.hides_cluster && !hide_processes_of_cluster(rules.monitor, &a))) {
        o->error = errno;
        return;
    }
    if (hides_processes && !fork_and_wait(o))
        return;
    if ((hides_processes &&
         mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) != 0) ||
        ((rules.refuses_hosts || rules.hides_cluster) &&
         !syscall_guard_install(&rules, &o->calls))) {
        o->error = errno;
        return;
    }
    c->work(o->result, c->data);
    o->error = 0;
}

int confinement_run(const struct confinement *c, struct guarded_calls *ret)
{
    size_t bytes = sizeof(struct outcome) + c->result_bytes;
    struct outcome *o =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (o == MAP_FAILED)
        return errno;
    o->error = ECHILD;
    if (fork_and_wait(o)) {
        run_in_child(c, o);
        _exit(0);
    }
    int error = o->error;

    *ret = o->calls;
    memcpy(c->result, o->result, c->result_bytes);
    munmap(o, bytes);
    return error;
}
