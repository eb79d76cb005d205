/* The data folder of a node that joins: whether a daemon or a monitor runs in it, and how its
 * content is set aside. node/host/data_dir.h says what is in it. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/os/init_marker.h"
#include "base/os/reset_mark.h"
#include "clients/cli/output/output.h"
#include "clients/cli/setup/join.h"
#include "clients/common/request.h"

enum { MONITOR_MS = 20000, POLL_MS = 50 }; /* MONITOR_MS: to terminate, after the lease. */

static const char *path_in(const struct join *j, const char *name)
{
    return arena_printf(&j->cli->arena, "%s/%s", j->data, name);
}

/* ------------------------------------------------------------------- looking */

static bool exists(const struct join *j, const char *name)
{
    char path[PATH_MAX]; /* Not in the arena: join_wait() looks many times a second. */

    snprintf(path, sizeof path, "%s/%s", j->data, name);
    return access(path, F_OK) == 0;
}

void join_read_folder(struct join *j)
{
    char line[64];
    bool has_identity = file_read_line(path_in(j, "identity"), line, sizeof line);

    j->disk = has_identity ? arena_strndup(&j->cli->arena, line, strlen(line)) : NULL;
    /* If there is only an identity, the node has not joined a cluster yet. */
    j->begun = exists(j, "member") || exists(j, "raft/metadata1") || exists(j, "raft/metadata2") ||
               exists(j, "diverged");
    j->rejoins = exists(j, "rejoin");
}

static bool is_locked(const struct join *j, const char *name)
{
    int fd = open(path_in(j, name), O_RDWR | O_CLOEXEC);
    bool locked = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0;

    if (fd >= 0)
        close(fd);
    return locked;
}

bool join_is_running(const struct join *j)
{
    return j->lock < 0 && is_locked(j, "lock");
}

/* Returns whether process `pid` sees the same configuration file as this process: in a container
 * the same path may lead to the file of another node. */
static bool shares_config(const struct join *j, const char *pid)
{
    const char *path = arena_printf(&j->cli->arena, "/proc/%s/root%s", pid, j->config);
    struct stat own, other;

    if (j->config[0] != '/' || stat(j->config, &own) != 0 || stat(path, &other) != 0)
        return true;
    return own.st_dev == other.st_dev && own.st_ino == other.st_ino;
}

/* Returns whether process `pid` was started as `holdfastd ... FILE`, with this configuration
 * file. */
static bool runs_with(const struct join *j, const char *pid)
{
    const char *path = arena_printf(&j->cli->arena, "/proc/%s/cmdline", pid);
    char words[8192];
    ssize_t len = file_read_prefix(path, words, sizeof words);
    bool found = false;

    const char *slash = strrchr(words, '/');
    if (strcmp(slash != NULL ? slash + 1 : words, "holdfastd") != 0)
        return false;
    for (size_t at = strlen(words) + 1; (ssize_t)at < len; at += strlen(words + at) + 1) {
        const char *equals = strncmp(words + at, "--config=", 9) == 0 ? words + at + 9 : words + at;
        found |= strcmp(equals, j->config) == 0;
    }
    return found && shares_config(j, pid);
}

pid_t join_supervisor(const struct join *j)
{
    DIR *proc = opendir("/proc");
    struct dirent *entry;
    pid_t pid = 0;

    while (proc != NULL && pid == 0 && (entry = readdir(proc)) != NULL)
        if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9' && runs_with(j, entry->d_name))
            pid = (pid_t)atol(entry->d_name);
    if (proc != NULL)
        closedir(proc);
    return pid;
}

/* ------------------------------------------------------------------- locking */

static int cannot(struct join *j, const char *what, const char *path)
{
    int error = errno;

    cli_report(
        j->cli, j->about, error_from_errno(error),
        arena_printf(&j->cli->arena, "cannot %s %s: %s", what, path, strerror(error)),
        error == EACCES || error == EPERM ? "run the command as root, or as the user of holdfastd"
        : error == ENOENT                 ? "create the parent directory first"
        : error == EBUSY || error == EXDEV
            ? "the directory is a mount point: move its contents away manually, and try again"
            : NULL);
    return CLI_FAILED;
}

/* Take lock file `name` in the same way as the daemon and the monitor do. Each of them holds its
 * lock for as long as it runs in the folder. */
static int take_lock(struct join *j, const char *name, uint64_t until_ms, int *ret_fd)
{
    const char *path = path_in(j, name);
    /* The monitor's lock may be free while the kernel is still ending the services: see
     * base/os/init_marker.h. */
    bool of_monitor = strcmp(name, "monitor.lock") == 0;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        return cannot(j, "open", path);
    while (flock(fd, LOCK_EX | LOCK_NB) != 0 ||
           (of_monitor && init_namespace_has_processes(j->data))) {
        if (clock_boot_ms() >= until_ms) {
            close(fd);
            cli_report(j->cli, j->about, ERROR_BUSY,
                       arena_printf(&j->cli->arena,
                                    "%s is locked: processes of this node still run", path),
                       "stop holdfastd first: systemctl stop holdfastd, docker stop, or SIGTERM");
            return CLI_FAILED;
        }
        sleep_ms(POLL_MS);
    }
    *ret_fd = fd;
    return CLI_DONE;
}

/* Refuse if a service with SelfFencing may still run: only a reset of this machine is sure to end
 * such a service. All other services have ended, since this command holds the monitor's lock. */
static int check_reset(struct join *j)
{
    if (!reset_mark_is_set(j->data))
        return CLI_DONE;
    cli_report(
        j->cli, j->about, ERROR_BUSY,
        arena_printf(
            &j->cli->arena,
            "%s is set: a service may still be running, and only a reboot is sure to stop it",
            path_in(j, "monitor.reset")),
        "reboot this machine first");
    return CLI_FAILED;
}

/* Before anything is moved, refuse if `raft` is a mount, which cannot be moved. */
static int check_mounts(struct join *j)
{
    struct stat folder, raft;

    if (stat(j->data, &folder) != 0 || stat(path_in(j, "raft"), &raft) != 0 ||
        folder.st_dev == raft.st_dev)
        return CLI_DONE;
    errno = EXDEV;
    return cannot(j, "set aside", path_in(j, "raft"));
}

int join_make_folder(struct join *j)
{
    if (mkdir(j->data, 0700) != 0 && errno != EEXIST)
        return cannot(j, "create directory", j->data);
    return CLI_DONE;
}

int join_lock_folder(struct join *j)
{
    uint64_t wait_ms = MONITOR_MS + (j->member != NULL ? value_number(j->member, "lease_ms") : 0);
    int status = join_make_folder(j);

    if (status == CLI_DONE)
        status = take_lock(j, "lock", 0, &j->lock);
    if (status == CLI_DONE)
        status = take_lock(j, "monitor.lock", clock_boot_ms() + wait_ms, &j->monitor_lock);
    if (status == CLI_DONE)
        status = check_reset(j);
    if (status == CLI_DONE)
        status = check_mounts(j);
    if (status != CLI_DONE)
        join_unlock_folder(j);
    return status;
}

void join_unlock_folder(struct join *j)
{
    if (j->monitor_lock >= 0)
        close(j->monitor_lock);
    if (j->lock >= 0)
        close(j->lock);
    j->lock = j->monitor_lock = -1;
}

/* ---------------------------------------------------------------- setting aside */

static int write_mark(struct join *j, const char *name, const char *text)
{
    const char *path = path_in(j, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    int status = CLI_DONE;

    if (fd < 0 || write(fd, text, strlen(text)) != (ssize_t)strlen(text) || fsync(fd) != 0)
        status = cannot(j, "write", path);
    if (fd >= 0)
        close(fd);
    return status;
}

/* Make a folder for the old content, which is never deleted. It is within the data folder, so that
 * the content can be moved even if the data folder is a mount. */
static int make_aside(struct join *j)
{
    struct arena *a = &j->cli->arena;
    time_t now = (time_t)(clock_wall_ms() / 1000);
    struct tm utc;
    char stamp[32];

    gmtime_r(&now, &utc);
    strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &utc);
    j->set_aside = arena_printf(a, "%s/old-%s", j->data, stamp);
    for (unsigned n = 2; mkdir(j->set_aside, 0700) != 0; n++) {
        if (errno != EEXIST || n > 1000)
            return cannot(j, "create directory", j->set_aside);
        j->set_aside = arena_printf(a, "%s/old-%s-%u", j->data, stamp, n);
    }
    return CLI_DONE;
}

static int move(struct join *j, const char *name)
{
    const char *to = arena_printf(&j->cli->arena, "%s/%s", j->set_aside, name);

    if (rename(path_in(j, name), to) != 0 && errno != ENOENT)
        return cannot(j, "set aside", path_in(j, name));
    return CLI_DONE;
}

int join_let_found(struct join *j)
{
    const char *text = cli_has(j->cli, OPTION_OPEN) ? "a cluster is to begin here\n"
                                                    : "secured: a cluster is to begin here\n";
    int status = join_make_folder(j);

    return status == CLI_DONE ? write_mark(j, "found", text) : status;
}

void join_forbid_found(const struct join *j)
{
    unlink(path_in(j, "found"));
}

/* The logs stay, to tell what happened. The lock files stay, since daemon and monitor lock them by
 * their path. `epoch` and `recover` must be moved away. A node ends for good when it hears from a
 * node of a later epoch. So if the new member took its epoch from an old file, it could end all
 * other nodes. */
int join_set_aside(struct join *j)
{
    static const char *const parts[] = {"raft",    "member",    "identity",     "epoch",  "recover",
                                        "peers",   "resources", "monitor.sock", "marks",  "keys",
                                        "secured", "witness",   "self",         "mirrors"};
    int status;

    if (j->disk == NULL && !j->begun && !exists(j, "raft") && !exists(j, "epoch") &&
        !exists(j, "recover") && !exists(j, "keys") && !exists(j, "secured"))
        return write_mark(j, "rejoin", "this node is to join anew\n");
    status = write_mark(j, "diverged",
                        "`holdfast node join --replace` is under way, or was broken "
                        "off: repeat it\n");
    if (status == CLI_DONE)
        status = make_aside(j);
    (void)file_sync(j->data);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0] && status == CLI_DONE; i++)
        status = move(j, parts[i]);
    (void)file_sync(j->data);
    if (status == CLI_DONE && !j->founds)
        status = write_mark(j, "rejoin", "this node is to join anew\n");
    if (status == CLI_DONE)
        status = move(j, "diverged");
    (void)file_sync(j->data);
    return status;
}
