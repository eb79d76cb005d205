/* Shorthands for the descriptions of types (types.h). Private to the files that describe a type. */
#ifndef HOLDFAST_RESOURCES_DESCRIBE_H
#define HOLDFAST_RESOURCES_DESCRIBE_H

#include "base/array.h"
#include "base/format/probe_parse.h"
#include "resources/schema/given_process.h"
#include "resources/schema/types.h"

/* The words of an instruction that chooses between a kill and a graceful stop. */
extern const struct measure_word kill_or_stop[];
const char *given_check_host_name(const char *text, struct arena *a);
const char *given_check_service_fencing(const char *text, struct arena *a);

/* Each macro takes more members of struct type_property as its last arguments, such as MS or
 * `.required = true`. */
#define TEXT(name_, default_, description_, ...) \
    {.name = name_,                              \
     .kind = TYPE_SZ,                            \
     .default_text = default_,                   \
     .description = description_,                \
     __VA_ARGS__}
#define TEXTS(name_, description_, ...) \
    {.name = name_,                     \
     .kind = TYPE_MULTI_SZ,             \
     .default_text = "",                \
     .description = description_,       \
     __VA_ARGS__}
/* `default_` is a literal number. */
#define NUMBER(name_, default_, max_, description_, ...) \
    {.name = name_,                                      \
     .kind = TYPE_DWORD,                                 \
     .max = max_,                                        \
     .default_dword = default_,                          \
     .default_text = #default_,                          \
     .description = description_,                        \
     __VA_ARGS__}
#define SWITCH(name_, default_, description_, ...) \
    NUMBER(name_, default_, 1, description_, .measure = {.words = measure_switch}, __VA_ARGS__)
#define SECRETS(description_, ...)                                                          \
    TEXTS("Secrets", description_, .secret = true, .assignments = true, ROOT_USES(SECRETS), \
          __VA_ARGS__)
#define CREDENTIALS \
    SECRETS("secret files in $CREDENTIALS_DIRECTORY, each NAME=VALUE or NAME=file:/PATH")
#define MS .measure = {.unit = UNIT_MS}
/* Each text property has one of these two: see enum root_use. */
#define ROOT_USES(how_) .root_use = ROOT_USE_##how_
#define NO_FILE ROOT_USES(NONE)

/* The health and readiness check properties, which the monitor process evaluates. */
#define CHECKS CHECK_PROBES(), CHECK_RETRIES
#define CHECK_PROBES(...)                                                                        \
    TEXT("CheckTcp", "", "healthy while this TCP port accepts connections: PORT or HOST:PORT",   \
         .fault = validate_tcp_probe, NO_FILE, __VA_ARGS__),                                     \
        TEXT("CheckHttp", "", "healthy while this http:// URL answers with 200 to 399",          \
             .fault = validate_http_probe, NO_FILE, __VA_ARGS__),                                \
        TEXT("CheckCommand", "", "healthy while this command exits with 0",                      \
             .fault = given_check_shell_command, ROOT_USES(CHECK), __VA_ARGS__),                 \
        TEXT("ReadyTcp", "", "online once this TCP port accepts connections: PORT or HOST:PORT", \
             .fault = validate_tcp_probe, NO_FILE, __VA_ARGS__),                                 \
        TEXT("ReadyHttp", "", "online once this http:// URL answers with 200 to 399",            \
             .fault = validate_http_probe, NO_FILE, __VA_ARGS__),                                \
        TEXT("ReadyCommand", "", "online once this command exits with 0",                        \
             .fault = given_check_shell_command, ROOT_USES(CHECK), __VA_ARGS__),                 \
        TEXT("CheckUser", "", "user who runs both commands; empty: User, or else root",          \
             .fault = given_check_account, ROOT_USES(CONTEXT), __VA_ARGS__),                     \
        NUMBER("ReadyInterval", 200, 3600000, "pause after a failed readiness check", MS,        \
               .min = 10, __VA_ARGS__),                                                          \
        NUMBER("ProbeTimeout", 5000, UINT32_MAX, "timeout of each TCP or HTTP probe", MS,        \
               .min = 1, __VA_ARGS__)
/* Only standby checks read this property. The monitor process never gets it. */
#define CONFIG_TEST(...)                                                                      \
    TEXT("ConfigTestCommand", "", "takeover check: passes on a node where this exits with 0", \
         .fault = given_check_shell_command, ROOT_USES(COMMAND), __VA_ARGS__)
/* The setting for a service's guard: groupmgr/state/resources/guard.h. */
#define SERVICE_FENCING(...)                                                                       \
    TEXT(                                                                                          \
        "DiskFencing", "auto",                                                                     \
        "guard if the lease is not enough: auto, watchdog or none; wait: always wait for fencing", \
        .fault = given_check_service_fencing, .level = 8, NO_FILE, __VA_ARGS__)
#define HOST_NAME(...)                                                                      \
    TEXT("HostName", "", "host name that the service sees on every node; empty: no change", \
         .fault = given_check_host_name, .level = 8, NO_FILE, __VA_ARGS__)
#define CHECK_RETRIES                                                                           \
    NUMBER("CheckFailures", 3, 1000, "consecutive failed health checks that fail the resource", \
           .min = 1),                                                                           \
        NUMBER("RecheckInterval", 1000, UINT32_MAX,                                             \
               "pause after a failed health check; at most IsAlivePollInterval", MS, .min = 10)

#endif
