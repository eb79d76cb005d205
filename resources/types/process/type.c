/* Describes the type "process". */
#include "resources/types/describe.h"

static const struct measure_word kill_or_stop[] = {{"kill", 0}, {"stop", 1}, {NULL, 0}};

static const struct type_property properties[] = {
    {
        .name = "CommandLine",
        .kind = TYPE_SZ,
        .required = true,
        .default_text = "",
        .description = "what to run, by /bin/sh -c; it must stay in the foreground",
    },
    TEXT("CurrentDirectory", "/", "working directory"),
    {
        .name = "Environment",
        .kind = TYPE_MULTI_SZ,
        .assignments = true,
        .default_text = "",
        .description = "more environment, each NAME=VALUE",
    },
    TEXT("ReadyCommand", "", "online once this exits with 0; empty: as soon as it runs"),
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
         "process group"),
    {
        .name = "StopTimeout",
        .kind = TYPE_DWORD,
        .max = UINT32_MAX,
        .default_dword = 10000,
        .default_text = "10000",
        MS,
        .description = "milliseconds that it has to stop, then all of it is killed",
    },
    TEXT("CheckCommand", "", "run at each is-alive check: exits with 0 while all is well"),
    TEXT("User", "", "account to run as; empty: the monitor's own"),
    SWITCH("HostProcesses", 0,
           "1: sees and signals all processes of the machine, and may outlive "
           "Holdfast if all of that is killed at once"),
};

const struct type process_type = {
    .name = "Generic Application",
    .alias = "process",
    .description = "runs a command line and ends with it",
    .looks_alive_ms = 5000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .instruction_max = 1,
    .instruction = {.words = kill_or_stop},
    .ready_property = "ReadyCommand",
};
