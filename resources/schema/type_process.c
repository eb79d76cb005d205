/* Describes the type "process". */
#include <signal.h>

#include "resources/schema/describe.h"
#include "resources/schema/given_process.h"

static const struct measure_word never[] = {{"never", 0}, {NULL, 0}};
static const struct measure_word unlimited[] = {{"unlimited", 0}, {NULL, 0}};
static const struct measure_word tasks[] = {{"auto", 0}, {"unlimited", UINT32_MAX}, {NULL, 0}};
static const struct measure_word signals[] = {
    {"SIGHUP", SIGHUP},   {"SIGINT", SIGINT},     {"SIGQUIT", SIGQUIT},
    {"SIGKILL", SIGKILL}, {"SIGUSR1", SIGUSR1},   {"SIGUSR2", SIGUSR2},
    {"SIGTERM", SIGTERM}, {"SIGWINCH", SIGWINCH}, {NULL, 0},
};

static const struct type_property properties[] = {
    {
        .name = "CommandLine",
        .kind = TYPE_SZ,
        ROOT_USES(COMMAND),
        .required = true,
        .default_text = "",
        .description = "command to run with /bin/sh -c; it must stay in the foreground",
        .fault = given_check_shell_command,
    },
    TEXT("CurrentDirectory", "/", "working directory", .fault = given_check_literal_path,
         ROOT_USES(CONTEXT)),
    {
        .name = "Environment",
        .kind = TYPE_MULTI_SZ,
        ROOT_USES(ENVIRONMENT),
        .assignments = true,
        .default_text = "",
        .description = "extra environment variables, each NAME=VALUE",
    },
    TEXT("StopCommand", "",
         "command that stops the service, and cleans up after a failure; empty: SIGTERM to its "
         "process group",
         .fault = given_check_shell_command, ROOT_USES(COMMAND)),
    {
        .name = "StopTimeout",
        .kind = TYPE_DWORD,
        .max = UINT32_MAX,
        .default_dword = 10000,
        .default_text = "10000",
        MS,
        .description = "milliseconds to wait for a graceful stop before all processes are killed",
    },
    TEXT("User", "", "user to run as; empty: the monitor's user", .fault = given_check_account,
         ROOT_USES(CONTEXT)),
    SWITCH("HostProcesses", 0,
           "1: use the host's PID namespace; the service may survive if all Holdfast processes are "
           "killed at once"),
    TEXT("Group", "", "Unix group to run as; empty: the primary group of User",
         .fault = given_check_account, NO_FILE),
    TEXTS("EnvironmentFiles",
          "files of NAME=VALUE lines; a - before the path makes a file optional",
          .fault = given_check_environment_file, ROOT_USES(ENVIRONMENT_FILE)),
    CREDENTIALS,
    SWITCH("OneShot", 0, "1: online once CommandLine has exited with 0; StopCommand undoes it"),
    NUMBER("StopSignal", 15, 64, "signal that stops the service, instead of SIGTERM", .min = 1,
           .measure = {.words = signals}),
    SWITCH("ReadyNotify", 0, "1: online once the service has sent READY=1 by sd_notify"),
    NUMBER("WatchdogTimeout", 0, UINT32_MAX,
           "the service fails if it sends no WATCHDOG=1 by sd_notify for this long",
           .measure = {.unit = UNIT_MS, .words = never}),
    TEXTS("Limits", "limits of each process, as prlimit names them: nofile=65536, core=0:unlimited",
          .assignments = true, .fault = given_check_rlimit, NO_FILE),
    NUMBER("MemoryMax", 0, UINT32_MAX, "memory limit of the service in MiB",
           .measure = {.words = unlimited}),
    NUMBER("CpuMax", 0, 1000000, "CPU limit of the service, in percent of one CPU",
           .measure = {.words = unlimited}),
    NUMBER("TasksMax", 0, UINT32_MAX,
           "maximum processes and threads; auto: the service fails at a quarter of the machine's "
           "limit",
           .measure = {.words = tasks}),
    NUMBER("OutputMax", 8, 65536,
           "limit on sustained log output in MiB/s; the service fails above it",
           .measure = {.words = unlimited}),
    TEXT("ControlCommand", "",
         "command that handles control codes: reads the input data, and prints the answer",
         .fault = given_check_shell_command, ROOT_USES(COMMAND)),
    CHECKS,
    CONFIG_TEST(),
    SERVICE_FENCING(),
    HOST_NAME(),
};

static struct suspendability get_process_suspendability(const struct type *t,
                                                        const struct value *set, uint32_t budget_ms)
{
    if (type_get_dword(t, set, "OneShot") != 0)
        return (struct suspendability){SUSPEND_NEVER,
                                       "OneShot is set, so there is no process to freeze"};
    /* With a TerminateBudget of 0, lease expiry skips StopCommand anyway. */
    return type_suspends_unless_budget_set(t, set, budget_ms);
}

const struct type process_type = {
    .name = "Generic Application",
    .alias = "process",
    .description = "runs a command as a supervised foreground process",
    .looks_alive_ms = 5000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .suspension = get_process_suspendability,
    .instruction_max = 1,
    .instruction = {.words = kill_or_stop},
    .ready_property = "ReadyNotify OneShot",
};
