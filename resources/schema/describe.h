/* Shorthands for the descriptions of types (types.h). Private to the files that describe a type. */
#ifndef HOLDFAST_RESOURCES_DESCRIBE_H
#define HOLDFAST_RESOURCES_DESCRIBE_H

#include "resources/schema/types.h"

#define COUNT(array) ((unsigned)(sizeof(array) / sizeof((array)[0])))

/* Each takes more members of struct type_property at its end, such as MS or `.required = true`. */
#define TEXT(name_, default_, description_, ...)                                               \
    {                                                                                          \
        .name = name_, .kind = TYPE_SZ, .default_text = default_, .description = description_, \
        __VA_ARGS__                                                                            \
    }
#define TEXTS(name_, description_, ...)                                                        \
    {                                                                                          \
        .name = name_, .kind = TYPE_MULTI_SZ, .default_text = "", .description = description_, \
        __VA_ARGS__                                                                            \
    }
/* `default_` is a literal number. */
#define NUMBER(name_, default_, max_, description_, ...)                           \
    {                                                                              \
        .name = name_, .kind = TYPE_DWORD, .max = max_, .default_dword = default_, \
        .default_text = #default_, .description = description_, __VA_ARGS__        \
    }
#define SWITCH(name_, default_, description_, ...) \
    NUMBER(name_, default_, 1, description_, .measure = {.words = measure_switch}, __VA_ARGS__)
#define SECRETS(description_, ...) \
    TEXTS("Secrets", description_, .secret = true, .assignments = true, __VA_ARGS__)
#define CREDENTIALS_WITH(...)                                                             \
    SECRETS("secret files in $CREDENTIALS_DIRECTORY, each NAME=VALUE or NAME=file:/PATH", \
            __VA_ARGS__)
#define CREDENTIALS CREDENTIALS_WITH()
#define MS .measure = {.unit = UNIT_MS}
/* For each type whose check can fail although the resource runs. The monitor applies them. */
#define CHECK_PATIENCE                                                                            \
    NUMBER("CheckFailures", 3, 1000, "consecutive failed is-alive checks that fail the resource", \
           .min = 1, .level = 4),                                                                 \
        NUMBER("RecheckInterval", 1000, UINT32_MAX,                                               \
               "pause after a failed check; at most IsAlivePollInterval", MS, .min = 10,          \
               .level = 4)

#endif
