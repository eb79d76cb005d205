/* holdfast-monitor: runs the resources of one node. holdfastd starts it, and it goes on when
 * holdfastd ends. docs/types/README.md says what it runs. */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "resources/driver/handler/driven.h"
#include "resources/guardian/cleanup/start_note.h"
#include "resources/guardian/orphans.h"
#include "resources/inspect/discovery/protocol.h"
#include "resources/inspect/recorder/protocol.h"
#include "resources/inspect/survey.h"
#include "resources/inspect/usage.h"
#include "resources/monitor/host.h"
#include "resources/monitor/link/monitor_files.h"
#include "resources/os/process_setup.h"
#include "resources/os/realtime.h"
#include "resources/os/secret_files.h"
#include "resources/tracked_check.h"
#include "resources/types/process/one_shot.h"
#include "resources/types/process/standby.h"
#include "resources/types/unmanaged.h"

static const char usage[] =
    "usage: holdfast-monitor --dir DIR --node NAME [--log FILE] [--detach]\n"
    "                        [--self-fence auto|none|watchdog|reboot] [--watchdog DEVICE]\n"
    "                        [--log-format text|json|journal]\n"
    "\n"
    "Runs the resources of node NAME. Its socket, lock and pid file are in DIR.\n"
    "\n"
    "  --dir DIR     directory of this node's monitor; must exist\n"
    "  --node NAME   the node's name; services get it as HOLDFAST_NODE\n"
    "  --log FILE    append the log to FILE, not to standard error\n"
    "  --log-format FORMAT  lines of text, lines of JSON, or entries of the journal\n"
    "  --detach      run in the background; return as soon as it is ready\n"
    "  --self-fence HOW   how to reset this machine if a service outlives the lease\n"
    "  --watchdog DEVICE  default: /dev/watchdog, or with auto a free one\n"
    "  --help        this text\n";

struct options {
    const char *dir, *node, *log, *watchdog;
    char *socket;
    enum self_fence self_fence;
    enum log_format log_format;
    bool detach;
};

/* Returns -1 to go on, or the exit status. */
static int parse_options(int argc, char **argv, struct options *ret)
{
    static const struct option longs[] = {
        {"dir", required_argument, NULL, 'd'},
        {"node", required_argument, NULL, 'n'},
        {"log", required_argument, NULL, 'l'},
        {"log-format", required_argument, NULL, 'F'},
        {"detach", no_argument, NULL, 'D'},
        {"self-fence", required_argument, NULL, 's'},
        {"watchdog", required_argument, NULL, 'w'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    int c;

    while ((c = getopt_long(argc, argv, "", longs, NULL)) != -1) {
        switch (c) {
        case 'd':
            ret->dir = optarg;
            break;
        case 'n':
            ret->node = optarg;
            break;
        case 'l':
            ret->log = optarg;
            break;
        case 'w':
            ret->watchdog = optarg;
            break;
        case 's':
            if (self_fence_parse(optarg, &ret->self_fence))
                break;
            fputs(usage, stderr);
            return 2;
        case 'F':
            if (log_format_parse(optarg, &ret->log_format))
                break;
            fputs(usage, stderr);
            return 2;
        case 'D':
            ret->detach = true;
            break;
        case 'h':
            fputs(usage, stdout);
            return 0;
        default:
            fputs(usage, stderr);
            return 2;
        }
    }
    if (ret->dir == NULL || ret->node == NULL || optind != argc) {
        fputs(usage, stderr);
        return 2;
    }
    return -1;
}

/* Close the daemon's files and remove systemd's variables, so that resources do not inherit them.
 * Ignore signals that come from a terminal or a broken pipe. */
static void shed_inheritance(void)
{
    static const char *const mine[] = {"NOTIFY_SOCKET",  "LISTEN_FDS",    "LISTEN_PID",
                                       "LISTEN_FDNAMES", "WATCHDOG_USEC", "WATCHDOG_PID"};

    close_range(3, ~0u, 0);
    for (size_t i = 0; i < sizeof mine / sizeof mine[0]; i++)
        unsetenv(mine[i]);
    signal(SIGINT, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
}

/* Return whether the last monitor of this folder was killed: a monitor that exits cleanly removes
 * its pid file, and leaves nothing running. */
static bool follows_crash(const char *dir)
{
    char *path = xasprintf("%s/monitor.pid", dir);
    bool found = access(path, F_OK) == 0;

    free(path);
    return found;
}

static void end_leftovers(const char *dir)
{
    unsigned count = orphans_kill(dir);

    if (count > 0)
        log_warn("monitor",
                 "killed %u service process%s left running by a previous monitor process", count,
                 count == 1 ? "" : "es");
}

/* Go to the background. The child becomes the monitor. The parent waits until the child writes a
 * byte to say that it serves, and then exits. Returns the child's descriptor for that byte. */
static int detach(void)
{
    int ready[2];
    char byte;
    pid_t pid;

    if (pipe2(ready, O_CLOEXEC) != 0 || (pid = fork()) < 0) {
        fprintf(stderr, "holdfast-monitor: cannot detach: %s\n", strerror(errno));
        exit(1);
    }
    if (pid > 0) {
        close(ready[1]);
        /* Run no exit handlers: only the child must run them. */
        _exit(read(ready[0], &byte, 1) == 1 ? 0 : 1);
    }
    close(ready[0]);
    setsid();
    return ready[1];
}

/* Return the path of DIR/monitor.log if standard error is that file, otherwise NULL. A monitor that
 * the daemon starts has that file as standard error. */
static char *own_log(const char *dir)
{
    char *path = xasprintf("%s/monitor.log", dir);
    struct stat file, output;

    if (stat(path, &file) == 0 && fstat(STDERR_FILENO, &output) == 0 &&
        file.st_dev == output.st_dev && file.st_ino == output.st_ino)
        return path;
    free(path);
    return NULL;
}

/* SIGHUP: the log was renamed, so open it again. */
static void on_hangup(uv_signal_t *, int)
{
    log_reopen();
}

static int serve(const struct options *o, struct monitor_files *files, int ready_fd)
{
    struct host_config config = {.dir = o->dir,
                                 .socket = o->socket,
                                 .node = o->node,
                                 .lock_fd = files->lock_fd,
                                 .after_crash = follows_crash(o->dir),
                                 .self_fence = o->self_fence,
                                 .watchdog = o->watchdog};
    char message[512];
    struct host *host;
    uv_signal_t hangup;
    uv_loop_t loop;

    self_protect_from_oom();
    self_raise_file_limit();
    realtime_enter();
    if (config.after_crash)
        end_leftovers(o->dir);
    clean_up_after_previous_monitor(o->dir, files->lock_fd);
    credentials_remove_all(o->dir);
    uv_loop_init(&loop);
    if (host_open(&loop, &config, &host, message, sizeof message) != 0) {
        log_error("monitor", "%s", message);
        uv_loop_close(&loop);
        return 1;
    }
    uv_signal_init(&loop, &hangup);
    uv_signal_start(&hangup, on_hangup, SIGHUP);
    uv_unref((uv_handle_t *)&hangup); /* The signal handle does not keep the loop running. */
    monitor_files_open(files, &loop);
    log_info("monitor", "monitor started, serving node %s in %s, process %d", o->node, o->dir,
             (int)getpid());
    if (ready_fd >= 0) {
        if (write(ready_fd, "", 1) != 1)
            log_warn("monitor",
                     "cannot report readiness: the monitor's parent is no longer waiting");
        close(ready_fd);
    }
    host_run(host);
    realtime_end();
    monitor_files_close(files);
    uv_close((uv_handle_t *)&hangup, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    signal(SIGHUP, SIG_IGN);
    uv_loop_close(&loop);
    return 0;
}

int main(int argc, char **argv)
{
    struct options o = {.self_fence = SELF_FENCE_AUTO};
    static struct monitor_files files; /* The lock lasts until the process ends. */
    int rc, ready_fd = -1;
    uint32_t code;
    char *dir, *own = NULL;

    if (argc == 2 && strcmp(argv[1], "could-start") == 0)
        return process_could_start();
    if (argc == 2 && strcmp(argv[1], "describe-files") == 0) /* monitor_age.c looks for it. */
        return describe_files_main();
    if (argc == 2 && strcmp(argv[1], "compare-files") == 0)
        return compare_files_main();
    if (argc == 2 && strcmp(argv[1], DISCOVERY_VERB) == 0)
        return discovery_main();
    if (argc == 2 && strcmp(argv[1], USAGE_VERB) == 0)
        return usage_main();
    if (argc == 2 && strcmp(argv[1], "find-unmanaged") == 0)
        return find_unmanaged_main();
    if (argc == 3 && strcmp(argv[1], START_NOTE_COMMAND) == 0)
        return one_shot_stop_after_boot(argv[2]);
    if (argc == 2 + TRACKED_CHECK_ARGUMENTS && strcmp(argv[1], "track") == 0)
        return tracked_check_main(argv + 2);
    self_remember_arguments(argc, argv);
    if (argc == 3 && strcmp(argv[1], RECORDER_VERB) == 0)
        return recorder_main(argv[2]);
    rc = parse_options(argc, argv, &o);
    if (rc >= 0)
        return rc;
    dir = realpath(o.dir, NULL);
    if (dir == NULL) {
        fprintf(stderr, "holdfast-monitor: directory %s: %s\n", o.dir, strerror(errno));
        return 1;
    }
    /* Use the path as given: with symbolic links resolved it may be too long for a socket. */
    o.socket = xasprintf("%s/monitor.sock", o.dir[0] == '/' ? o.dir : dir);
    o.dir = dir;
    shed_inheritance();
    if (o.detach)
        ready_fd = detach();
    rc = 1;
    if (o.log == NULL)
        o.log = own = own_log(dir);
    log_set_format(o.log_format);
    code = log_open(o.log, o.node, LOG_INFO_);
    if (code != 0) {
        fprintf(stderr, "holdfast-monitor: cannot open the log %s: %s\n", o.log, error_text(code));
        goto free_dir;
    }
    log_apart();
    if (!monitor_files_lock(&files, dir)) {
        log_error("monitor", "cannot lock %s/monitor.lock: %s", dir,
                  errno == EWOULDBLOCK ? "another monitor, or a service that it started, still runs"
                                       : strerror(errno));
        goto free_dir;
    }
    if (chdir("/") != 0)
        log_warn("monitor", "cannot change the working directory to /: %s", strerror(errno));
    rc = serve(&o, &files, ready_fd);

free_dir:
    free(own);
    free(o.socket);
    free(dir);
    return rc;
}
