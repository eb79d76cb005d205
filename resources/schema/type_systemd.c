/* Describes the type "Generic Service". */
#include "resources/schema/describe.h"
#include "resources/schema/given_systemd.h"

static const struct type_property properties[] = {
    TEXT("ServiceName", "", "the service or timer, such as nginx or backup.timer", .required = true,
         .fault = given_check_unit_name, ROOT_USES(UNIT)),
    NUMBER("StartTimeout", 100000, UINT32_MAX,
           "timeout for starting the unit; unless set, as long as systemd's start job", MS,
           .min = 1),
    NUMBER("StopTimeout", 100000, UINT32_MAX,
           "timeout for stopping the unit; then all its processes are killed", MS, .min = 1),
    CREDENTIALS,
    CHECKS,
    CONFIG_TEST(),
    SERVICE_FENCING(),
    HOST_NAME(),
};

const struct type systemd_type = {
    .name = "Generic Service",
    .alias = "systemd",
    .description = "starts and stops a systemd service or timer",
    .looks_alive_ms = 5000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .instruction_max = 1,
    .instruction = {.words = kill_or_stop},
    .is_killed_by_monitor = true,
    .suspension = type_suspends_unless_budget_set,
    .driver = "systemd",
    .shorthand = "systemd:",
    .shorthand_property = "ServiceName",
};
