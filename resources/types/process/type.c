/* Describes the type "process". */
#include <signal.h>

#include "resources/schema/describe.h"
#include "resources/types/process/given.h"

static const struct measure_word kill_or_stop[] = {{"kill", 0}, {"stop", 1}, {NULL, 0}};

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
        .required = true,
        .default_text = "",
        .description = "what to run, by /bin/sh -c; it must stay in the foreground",
        .fault = given_shell_command_fault,
    },
    TEXT("CurrentDirectory", "/", "working directory", .fault = given_literal_path_fault),
    {
        .name = "Environment",
        .kind = TYPE_MULTI_SZ,
        .assignments = true,
        .default_text = "",
        .description = "more environment, each NAME=VALUE",
    },
    TEXT("ReadyCommand", "", "online once this exits with 0; empty: as soon as it runs",
         .fault = given_shell_command_fault),
    {
        .name = "ReadyInterval",
        .kind = TYPE_DWORD,
        .min = 10,
        .max = 3600000,
        .default_dword = 200,
        .default_text = "200",
        MS,
        .description = "milliseconds between two runs of ReadyCommand",
    },
    TEXT("StopCommand", "",
         "run to stop it, and after a failure to undo what is left of it; empty: SIGTERM to its "
         "process group",
         .fault = given_shell_command_fault),
    {
        .name = "StopTimeout",
        .kind = TYPE_DWORD,
        .max = UINT32_MAX,
        .default_dword = 10000,
        .default_text = "10000",
        MS,
        .description = "milliseconds that it has to stop, then all of it is killed",
    },
    TEXT("CheckCommand", "", "run at each is-alive check: exits with 0 while all is well",
         .fault = given_shell_command_fault),
    TEXT("User", "", "account to run as; empty: the monitor's own", .fault = given_account_fault),
    SWITCH("HostProcesses", 0,
           "1: sees and signals all processes of the machine, and may outlive "
           "Holdfast if all of that is killed at once",
           .level = 3),
    TEXT("Group", "", "group to run in; empty: that of User", .level = 3,
         .fault = given_account_fault),
    TEXTS("EnvironmentFiles",
          "files with lines NAME=VALUE; one with - before its path may be missing", .level = 3,
          .fault = given_environment_file_fault),
    CREDENTIALS_WITH(.level = 3),
    SWITCH("OneShot", 0, "1: online once CommandLine has exited with 0; StopCommand undoes it",
           .level = 3),
    NUMBER("StopSignal", 15, 64, "signal that stops it, instead of SIGTERM", .min = 1,
           .measure = {.words = signals}, .level = 3),
    TEXT("ReadyTcp", "", "online once this takes connections: PORT or HOST:PORT", .level = 3,
         .fault = given_tcp_probe_fault),
    TEXT("ReadyHttp", "", "online once this http:// URL answers with a status from 200 to 399",
         .level = 3, .fault = given_http_probe_fault),
    SWITCH("ReadyNotify", 0, "1: online once it has sent READY=1 by sd_notify", .level = 3),
    TEXT("CheckTcp", "", "like ReadyTcp, at each is-alive check", .level = 3,
         .fault = given_tcp_probe_fault),
    TEXT("CheckHttp", "", "like ReadyHttp, at each is-alive check", .level = 3,
         .fault = given_http_probe_fault),
    NUMBER("ProbeTimeout", 5000, UINT32_MAX, "time for one try by TCP or HTTP", MS, .min = 1,
           .level = 3),
    NUMBER("WatchdogTimeout", 0, UINT32_MAX,
           "fails if it sends no WATCHDOG=1 by sd_notify for this long",
           .measure = {.unit = UNIT_MS, .words = never}, .level = 3),
    TEXTS("Limits", "limits of each process, as prlimit names them: nofile=65536, core=0:unlimited",
          .assignments = true, .level = 3, .fault = given_rlimit_fault),
    NUMBER("MemoryMax", 0, UINT32_MAX, "MiB of memory for all its processes",
           .measure = {.words = unlimited}, .level = 3),
    NUMBER("CpuMax", 0, 1000000, "percent of one processor for all its processes",
           .measure = {.words = unlimited}, .level = 3),
    NUMBER("TasksMax", 0, UINT32_MAX,
           "processes and threads that it can have; auto: it fails with a quarter of the machine's",
           .measure = {.words = tasks}, .level = 3),
    NUMBER("OutputMax", 8, 65536, "MiB a second that it may keep writing to its log; else it fails",
           .measure = {.words = unlimited}, .level = 3),
    TEXT("ControlCommand", "", "run for each control code: reads its data, and prints the answer",
         .level = 3, .fault = given_shell_command_fault),
};

const struct type process_type = {
    .name = "Generic Application",
    .alias = "process",
    .description = "runs a command line and ends with it",
    .level = 1,
    .looks_alive_ms = 5000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .instruction_max = 1,
    .instruction = {.words = kill_or_stop},
    .ready_property = "ReadyCommand ReadyTcp ReadyHttp ReadyNotify OneShot",
};
