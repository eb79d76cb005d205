#include "resources/guardian/exec.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/capability.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/script_flaw.h"
#include "resources/guardian/cleanup/start_note.h"
#include "resources/guardian/protocol.h"
#include "resources/guardian/stale_stop.h"
#include "resources/os/cgroup.h"
#include "resources/os/environment_file.h"
#include "resources/os/host_name.h"
#include "resources/os/logs/rename.h"
#include "resources/os/logs/secrets.h"
#include "resources/os/probe.h"
#include "resources/os/process_setup.h"
#include "resources/os/realtime.h"
#include "resources/os/secret_files.h"
#include "resources/schema/control.h"
#include "resources/schema/rlimits.h"

static _Noreturn void report_failure_and_exit(const struct exec_order *o,
                                              const struct guardian_message *m)
{
    char text[512];

    if (o->report >= 0 && write(o->report, m, sizeof *m) > 0)
        _exit(127);
    /* Only the main command has a pipe for errors: the other commands write to the log. */
    guardian_describe_start_error(o->plan, m, text, sizeof text);
    dprintf(2, "holdfast: %s\n", text);
    _exit(127);
}

static _Noreturn void report_errno_and_exit(const struct exec_order *o, enum guardian_stage stage,
                                            unsigned item)
{
    const struct guardian_message m = {
        .news = GUARDIAN_NOT_STARTED, .value = (int32_t)stage, .detail = errno, .item = item};

    report_failure_and_exit(o, &m);
}

/* Reset signals as a shell would have them: exec() keeps ignored signals ignored. */
static void child_reset_signals(void)
{
    sigset_t none;

    for (int s = 1; s < NSIG; s++)
        signal(s, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

/* Drop the capabilities that a monitor process without root has for locked memory and real-time
 * priority. Other ambient capabilities stay: an administrator meant the services to have them. */
static void child_drop_capabilities(void)
{
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, CAP_IPC_LOCK, 0, 0);
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, CAP_SYS_NICE, 0, 0);
}

/* Replace the whole environment. Call this before getpwnam(), which may read the environment. */
static void child_set_environment(const char *const *environment)
{
    clearenv();
    for (; *environment != NULL; environment++)
        putenv((char *)(uintptr_t)*environment);
}

/* Set HOLDFAST_PID for the other commands to the service's main process, unless it has exited. */
static void child_export_main_pid(pid_t main)
{
    static char entry[32];

    snprintf(entry, sizeof entry, "HOLDFAST_PID=%d", (int)main);
    if (main != 0)
        putenv(entry);
}

static void child_set_up_control_command(const struct guardian_control *c)
{
    static char code[40], function[40], time[48];
    uint64_t now_ms = clock_boot_ms();

    dup2(c->input, 0);
    dup2(c->output, 1);
    snprintf(code, sizeof code, "HOLDFAST_CONTROL_CODE=0x%08" PRIX32, c->code);
    snprintf(function, sizeof function, "HOLDFAST_CONTROL_FUNCTION=%" PRIu32,
             control_code_function_number(c->code));
    snprintf(time, sizeof time, "HOLDFAST_TIMEOUT_MS=%" PRIu64,
             c->until_ms > now_ms ? c->until_ms - now_ms : 1);
    putenv(code);
    putenv(function);
    putenv(time);
}

static void child_run_driver(const struct exec_order *o)
{
    static const char *const verbs[GUARDIAN_COMMAND_COUNT] = {
        [GUARDIAN_MAIN] = "serve", [GUARDIAN_STOP] = "clean-up", [GUARDIAN_CONTROL] = "control"};
    const char *program = o->plan->commands[o->command];
    struct exec_order moved = *o;
    /* Copy the descriptors to higher numbers first, so that dup2() overwrites none of them. */
    int link = fcntl(o->plan->driver->link_fd, F_DUPFD_CLOEXEC, GUARDIAN_DRIVER_HOLDS + 1);
    int holds = fcntl(o->plan->driver->holds_fd, F_DUPFD_CLOEXEC, GUARDIAN_DRIVER_HOLDS + 1);

    moved.report = fcntl(o->report, F_DUPFD_CLOEXEC, GUARDIAN_DRIVER_HOLDS + 1);
    dup2(link, GUARDIAN_DRIVER_LINK);
    dup2(holds, GUARDIAN_DRIVER_HOLDS);
    execl(program, program, verbs[o->command], o->plan->name, (char *)NULL);
    report_errno_and_exit(&moved, STAGE_SHELL, 0);
}

/* If guardian and monitor process are both killed, the kernel still kills this child. */
static void child_die_with_guardian(const struct exec_order *o)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != o->guardian)
        _exit(127);
}

static void child_run_probe(const struct exec_order *o, const char *text, bool is_http)
{
    struct guardian_message m = {
        .news = GUARDIAN_CHECKED, .detail = (int32_t)o->check->number, .item = o->command};
    struct arena a = {0};
    struct probe probe;

    if (text[0] == '\0')
        return;
    int result =
        (is_http ? probe_parse_http : probe_parse_tcp)(text, &a, &probe) == NULL
            ? (int)probe_run(&probe, o->check->limit_ms, o->check->pid, m.text, sizeof m.text)
            : PROBE_CANNOT_RUN;
    if (result == PROBE_PASSED)
        return;
    m.value = result << 8;
    send(o->link, &m, sizeof m, MSG_DONTWAIT | MSG_NOSIGNAL);
    _exit(result);
}

/* Run the TCP and HTTP probes of a check, and get the settings for its command. Probes are no part
 * of the service: the service's limits must not make them fail. If the check has a user of its own,
 * *ret_service_user becomes that of the service, or "" if it has none. */
static const struct guardian_plan *child_run_probes(const struct exec_order *o,
                                                    const char **ret_service_user)
{
    static struct guardian_plan plan;

    prctl(PR_SET_NAME, EXEC_CHECK_NAME);
    const char *tcp =
        mmap(NULL, (size_t)lseek(o->check_fd, 0, SEEK_END), PROT_READ, MAP_PRIVATE, o->check_fd, 0);

    if (tcp == MAP_FAILED)
        _exit(127);
    const char *http = tcp + strlen(tcp) + 1, *command = http + strlen(http) + 1;
    child_die_with_guardian(o);
    child_run_probe(o, tcp, false);
    child_run_probe(o, http, true);
    if (command[0] == '\0')
        _exit(0);
    plan = *o->plan;
    plan.commands[o->command] = command;
    if (plan.driver != NULL) {
        plan.driver = NULL;
        plan.user = plan.check_user;
        plan.environment = plan.check_environment;
    }
    const char *user = command + strlen(command) + 1;
    if (user[0] != '\0') {
        *ret_service_user = plan.user != NULL ? plan.user : "";
        plan.user = user;
        plan.group = NULL;
    }
    return &plan;
}

static void child_send_warning(const struct exec_order *o, const char *text)
{
    struct guardian_message m = {.news = GUARDIAN_WARNS};

    snprintf(m.text, sizeof m.text, "%s", text);
    dprintf(2, "holdfast: %s\n", text);
    send(o->link, &m, sizeof m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* Only the start fails for a bad environment file. A file that is edited later must neither fail
 * the check of a healthy service, nor block the stop command, which may be the only way to stop
 * it. */
static void child_load_environment_files(const struct exec_order *o)
{
    const char *const *files = o->plan->environment_files;

    for (unsigned i = 0; files != NULL && files[i] != NULL; i++) {
        struct guardian_message m = {.news = GUARDIAN_NOT_STARTED, .value = STAGE_ENVIRONMENT};
        bool optional = files[i][0] == '-';
        bool loaded = environment_file_load(files[i] + optional, m.text, sizeof m.text);

        m.detail = errno;
        if (!loaded && optional && m.detail == ENOENT)
            continue;
        if (!loaded && o->command == GUARDIAN_MAIN)
            report_failure_and_exit(o, &m);
        if (m.text[0] != '\0' && (!loaded || o->command == GUARDIAN_MAIN))
            child_send_warning(o, m.text);
    }
}

static void warn_if_script_is_broken(const struct exec_order *o, const char *command)
{
    char path[200], text[GUARDIAN_TEXT_BYTES];

    command += strspn(command, " \t\n");
    if (strncmp(command, "exec ", strlen("exec ")) == 0)
        command += strlen("exec ");
    bool is_quoted = command[0] == '"' || command[0] == '\'';
    command += is_quoted;
    snprintf(path, sizeof path, "%.*s", (int)strcspn(command, is_quoted ? "\"'" : " \t\n;&|<>"),
             command);
    const char *flaw = script_flaw(path);
    if (flaw == NULL)
        return;
    snprintf(text, sizeof text, "%s %s", path, flaw);
    child_send_warning(o, text);
}

/* Return whether `command` redirects to `device` with a single ">". */
static bool command_truncates_device(const char *command, const char *device)
{
    for (const char *at = strchr(command, '>'); at != NULL; at = strchr(at, '>')) {
        size_t arrows = strspn(at, ">");

        at += arrows + strspn(at + arrows, " \t\"'");
        if (arrows == 1 && strncmp(at, device, strlen(device)) == 0)
            return true;
    }
    return false;
}

/* Check the scripts of all commands at the start: at the stop it is too late to fix StopCommand. */
static void warn_of_broken_commands(const struct exec_order *o)
{
    const struct guardian_plan *plan = o->plan;

    for (unsigned i = 0; o->command == GUARDIAN_MAIN && i < GUARDIAN_COMMAND_COUNT; i++) {
        const char *command =
            i < GUARDIAN_CHECK ? plan->commands[i] : plan->check_scripts[i - GUARDIAN_CHECK];

        if (command == NULL)
            continue;
        /* A control command may redirect to /dev/stdout: that is a pipe, not the log. */
        if (command_truncates_device(command, "/dev/stderr") ||
            (i != GUARDIAN_CONTROL && command_truncates_device(command, "/dev/stdout")))
            child_send_warning(o, "a command has >/dev/stdout or >/dev/stderr, which empties the "
                                  "resource's log; use >&1 or >&2");
        warn_if_script_is_broken(o, command);
    }
}

/* Only the main process reads the secrets, so all commands of a run find the same ones. A secret
 * file whose read hangs blocks only that process. */
static void child_provide_secrets(const struct exec_order *o)
{
    const struct guardian_plan *plan = o->plan;
    struct guardian_message m = {.news = GUARDIAN_NOT_STARTED, .value = STAGE_SECRETS};
    struct credentials_reader reader = {.user = plan->user};
    struct secrets s = {0};
    gid_t group;

    if (plan->secrets == NULL)
        return;
    setenv("CREDENTIALS_DIRECTORY", credentials_directory(plan->secrets_dir, &s.arena), 1);
    if (o->command != GUARDIAN_MAIN)
        return;
    if (plan->group != NULL && exec_find_group(plan->group, &group))
        reader.gid = &group;
    if (secrets_read_credentials(&s, plan->secrets) &&
        credentials_write(plan->secrets_dir, &s, &reader)) {
        /* Ignore errors: a full disk must not prevent the start, and then no output is logged. */
        if (plan->log_dir != NULL)
            log_secrets_record(log_find_for_resource(&s.arena, plan->log_dir, plan->name, plan->id),
                               &s);
        return;
    }
    m.detail = errno;
    snprintf(m.text, sizeof m.text, "%s", s.why);
    report_failure_and_exit(o, &m);
}

/* A service that the boot has revived lacks the group's storage, so STOP runs before the start. Its
 * failure may only mean that nothing was revived. */
static void child_note_start(const struct exec_order *o)
{
    const struct guardian_plan *plan = o->plan;
    struct arena a = {0};

    if (plan->note_path == NULL || o->command != GUARDIAN_MAIN)
        return;
    if (!start_note_write(plan->note_path, &plan->note))
        child_send_warning(o, arena_printf(&a, STALE_STOP_UNNOTED "%s", strerror(errno)));
    if (!start_note_await_stale(plan->note_path))
        return;
    const struct stale_stop stop = {
        .program = "/bin/sh",
        .argv = (const char *const[]){"sh", "-c", plan->commands[GUARDIAN_STOP], NULL},
        .user = plan->user,
        .group = plan->group,
        .directory = plan->directory,
        .timeout_ms = plan->undo_ms};
    const char *why = stale_stop_run(&stop, &a);

    if (why != NULL)
        dprintf(2, "holdfast: starting, although StopCommand %s after the node's crash\n", why);
    if (why == NULL || access(plan->note_path, F_OK) != 0)
        start_note_remove_stale(plan->note_path);
}

static void child_export_notify_socket(const struct exec_order *o)
{
    char usec[32];

    if (o->notify_socket == NULL || o->command != GUARDIAN_MAIN)
        return;
    setenv("NOTIFY_SOCKET", o->notify_socket, 1);
    snprintf(usec, sizeof usec, "%" PRIu64, (uint64_t)o->plan->watchdog_ms * 1000);
    if (o->plan->watchdog_ms != 0)
        setenv("WATCHDOG_USEC", usec, 1);
}

/* Call this before the change of user, since the new user may not raise a limit or enter a
 * cgroup. */
static void child_apply_limits(const struct exec_order *o)
{
    for (unsigned i = 0; i < LIMIT_COUNT; i++)
        if (!cgroup_limits_enter(o->limits, (enum cgroup_limit)i) && o->command != GUARDIAN_STOP)
            report_errno_and_exit(o, STAGE_CGROUP, i);
    for (unsigned i = 0; i < o->plan->rlimit_count; i++)
        if (setrlimit(o->plan->rlimits[i].resource, &o->plan->rlimits[i].limit) != 0)
            report_errno_and_exit(o, STAGE_RLIMIT, i);
}

/* `service_user` is NULL, except for a check with a user of its own. */
static void child_switch_user(const struct exec_order *o, const char *service_user)
{
    const struct guardian_plan *plan = o->plan;
    gid_t group = 0;

    if (plan->group != NULL && (!exec_find_group(plan->group, &group) || setgid(group) != 0))
        report_errno_and_exit(o, STAGE_GROUP, 0);
    if (plan->user == NULL)
        return;
    if (service_user != NULL
            ? !exec_become_check_user(plan->user, service_user)
            : !exec_become_user_and_group(plan->user, plan->group != NULL ? &group : NULL))
        report_errno_and_exit(o, STAGE_USER, 0);
}

_Noreturn void exec_command(struct exec_order *o)
{
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    const char *service_user = NULL;

    setsid();
    realtime_leave();
    self_restore_oom_score();
    self_restore_file_limit();
    if (null >= 0)
        dup2(null, 0);
    dup2(o->log, 1);
    dup2(o->log, 2);
    bool is_driver = o->plan->driver != nullptr && o->check == nullptr;
    if (!is_driver && !host_name_enter(o->plan->host_name))
        report_errno_and_exit(o, STAGE_HOST_NAME, 0);
    if (o->check != NULL)
        o->plan = child_run_probes(o, &service_user);
    const struct guardian_plan *plan = o->plan;
    if (o->cgroup != NULL)
        cgroup_enter(o->cgroup);
    umask(022);
    child_set_environment(plan->environment);
    child_export_main_pid(o->main);
    if (o->check != NULL)
        putenv((char *)(uintptr_t)EXEC_CHECK_VARIABLE);
    child_load_environment_files(o);
    if (o->control != NULL)
        child_set_up_control_command(o->control);
    child_provide_secrets(o);
    child_note_start(o);
    child_export_notify_socket(o);
    child_apply_limits(o);
    child_switch_user(o, service_user);
    if (chdir(plan->directory) != 0)
        report_errno_and_exit(o, STAGE_DIRECTORY, 0);
    child_die_with_guardian(o); /* A change of user resets PR_SET_PDEATHSIG. */
    close_range(3, ~0u, CLOSE_RANGE_CLOEXEC);
    child_reset_signals();
    child_drop_capabilities();
    if (plan->driver != NULL)
        child_run_driver(o);
    warn_of_broken_commands(o);
    execl("/bin/sh", "sh", "-c", plan->commands[o->command], (char *)NULL);
    report_errno_and_exit(o, STAGE_SHELL, 0);
}
