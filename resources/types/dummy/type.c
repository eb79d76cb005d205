/* Describes the type "dummy". */
#include "resources/schema/describe.h"

#define MS_OR_NEVER .measure = {.unit = UNIT_MS, .words = never}

static const struct measure_word never[] = {{"never", 0}, {NULL, 0}};

static const struct type_property properties[] = {
    NUMBER("OnlineDelay", 0, UINT32_MAX, "milliseconds that coming online takes", MS),
    NUMBER("OfflineDelay", 0, UINT32_MAX, "milliseconds that going offline takes", MS),
    NUMBER("FailOnline", 0, UINT32_MAX,
           "error code with which coming online fails; 0 does not fail"),
    NUMBER("FailOffline", 0, UINT32_MAX,
           "error code with which going offline fails; 0 does not fail"),
    NUMBER("StayOnline", 0, UINT32_MAX,
           "error code with which it stays online when it is to go offline; 0 does not stay",
           .level = 3),
    NUMBER("EndAfter", 0, UINT32_MAX,
           "milliseconds after which, once online, it stops by itself in good order; 0 never",
           MS_OR_NEVER, .level = 3),
    NUMBER("TerminateDelay", 0, UINT32_MAX, "milliseconds that being terminated takes", MS,
           .level = 3),
    NUMBER("FailAfter", 0, UINT32_MAX, "milliseconds after which, once online, it fails; 0 never",
           MS_OR_NEVER),
    NUMBER("SickAfter", 0, UINT32_MAX,
           "milliseconds after which, once online, it no longer looks alive; 0 never", MS_OR_NEVER),
    {
        .name = "CannotOnlineOn",
        .kind = TYPE_MULTI_SZ,
        .default_text = "",
        .description = "nodes on which it reports that it cannot come online; *: all nodes",
    },
    NUMBER("GuestFailAfter", 0, UINT32_MAX,
           "milliseconds after which, once online, something within it fails; 0 never",
           MS_OR_NEVER),
    NUMBER("GuestRecoverAfter", 0, UINT32_MAX,
           "milliseconds after which the part that failed recovers; 0 never", MS_OR_NEVER),
    SWITCH("HangOnline", 0, "1: coming online never ends"),
    SWITCH("HangOffline", 0, "1: going offline never ends"),
    SWITCH("Silent", 0, "1: no sign of progress while pending"),
    SWITCH("Locked", 0, "1: raises locked mode when online"),
    TEXT("RecordFile", "",
         "file to which each offline instruction is appended as a line; empty: "
         "NAME.instructions in the monitor's folder"),
};

const struct type dummy_type = {
    .name = "Dummy",
    .alias = "dummy",
    .description = "runs nothing; comes online, fails and hangs as told, for tests",
    .level = 1,
    .looks_alive_ms = 5000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .instruction_max = UINT32_MAX,
    .instruction_is_text = true,
};
