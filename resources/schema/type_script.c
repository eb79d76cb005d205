/* Describes the type "Generic Script". */
#include "resources/schema/describe.h"
#include "resources/schema/given_process.h"

static const struct type_property properties[] = {
    TEXT("ScriptFilepath", "",
         "program that is called with online, offline, terminate, looks-alive or is-alive",
         .required = true, .fault = given_check_literal_path, ROOT_USES(PROGRAM)),
    TEXTS("Environment", "extra environment variables, each NAME=VALUE", .assignments = true,
          ROOT_USES(ENVIRONMENT)),
    CREDENTIALS,
    TEXT("User", "", "user to run as; empty: the monitor's user", .fault = given_check_account,
         ROOT_USES(CONTEXT)),
    NUMBER("StartTimeout", 60000, UINT32_MAX, "timeout of the online action", MS, .min = 1),
    NUMBER("CheckTimeout", 10000, UINT32_MAX, "timeout of looks-alive and is-alive", MS, .min = 1),
    NUMBER("StopTimeout", 10000, UINT32_MAX, "timeout of the offline and terminate actions", MS,
           .min = 1),
    SWITCH("Controls", 0, "1: the program is also called with control, for control codes"),
    CHECKS,
    CONFIG_TEST(),
    SERVICE_FENCING(),
    HOST_NAME(),
};

static uint32_t default_terminate_budget_ms(const struct type *t, const struct value *set)
{
    return type_get_dword(t, set, "StopTimeout");
}

const struct type script_type = {
    .name = "Generic Script",
    .alias = "script",
    .description = "calls your script to start, check and stop a service",
    .looks_alive_ms = 5000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .is_rechecked = true,
    .instruction_max = UINT32_MAX,
    .instruction_is_text = true,
    .driver = "script",
    .control_property = "Controls",
    .ending_ms = 10000,
    .ending_ms_for = default_terminate_budget_ms,
};
