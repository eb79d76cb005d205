/* Describes the resource types of OCF agents. Each agent's type adds the agent's parameters, and
 * has the agent's timeouts as defaults (describe.c). */
#include <stdlib.h>

#include "resources/schema/describe.h"
#include "resources/schema/given_ocf.h"

static const struct measure_word roles[] = {
    {"none", ROLE_NONE},
    {"promoted", ROLE_PROMOTED},
    {"unpromoted", ROLE_UNPROMOTED},
    {NULL, 0},
};

static const struct type_property properties[] = {
    NUMBER("StartTimeout", 20000, UINT32_MAX, "timeout of the start and promote actions", MS,
           .min = 1),
    NUMBER("StopTimeout", 20000, UINT32_MAX,
           "timeout of the stop action, including the demote of a Role", MS, .min = 1),
    NUMBER("MonitorTimeout", 20000, UINT32_MAX, "timeout of the monitor and validate-all actions",
           MS, .min = 1),
    NUMBER("DemoteTimeout", 20000, UINT32_MAX, "timeout of the demote action of a copy", MS,
           .min = 1),
    NUMBER("NotifyTimeout", 20000, UINT32_MAX, "timeout of the notify action of a copy", MS,
           .min = 1),
    NUMBER("CheckLevel", 0, 100, "depth of monitor in the thorough health check (OCF_CHECK_LEVEL)"),
    SWITCH("Validate", 1, "run validate-all before each start"),
    NUMBER("Role", 0, ROLE_UNPROMOTED, "fixed role of a promotable agent outside a group set",
           .measure = {.words = roles}),
    SWITCH("WithoutNotify", 0, "allow a Role although the agent expects clone notifications"),
    TEXTS("Environment", "extra environment variables for the agent, each NAME=VALUE",
          .assignments = true, ROOT_USES(ENVIRONMENT)),
    CREDENTIALS,
    TEXTS("ControlActions", "actions that control codes run, each FUNCTION:ACTION, as in 1:reload",
          .fault = given_check_control_action, NO_FILE),
    CHECK_PROBES(.is_exact = true), /* Match case: agent parameters may have these names. */
    CHECK_RETRIES,
    CONFIG_TEST(.is_exact = true),
    SERVICE_FENCING(),
    HOST_NAME(.is_exact = true),
};

static uint32_t default_terminate_budget_ms(const struct type *t, const struct value *set)
{
    return type_get_dword(t, set, "StopTimeout");
}

static const char *ocf_root_dir(void)
{
    const char *root = getenv("OCF_ROOT");

    return root != NULL && root[0] != '\0' ? root : "/usr/lib/ocf";
}

const struct type ocf_type = {
    .name = "OCF Agent",
    .alias = "ocf",
    .description = "runs an OCF resource agent, named as ocf:PROVIDER:AGENT",
    .looks_alive_ms = 10000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .instruction_max = 1,
    .instruction = {.words = kill_or_stop},
    .is_killed_by_monitor = true,
    .is_rechecked = true,
    .driver = "ocf",
    .control_property = "ControlActions",
    .family = "ocf:",
    .members_dir = ocf_root_dir,
    .ending_ms = 20000,
    .ending_ms_for = default_terminate_budget_ms,
};
