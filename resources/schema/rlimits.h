/* Parses the resource limits of setrlimit(2) from a property. Pure. */
#ifndef HOLDFAST_RESOURCES_RLIMITS_H
#define HOLDFAST_RESOURCES_RLIMITS_H

#include <sys/resource.h>

struct rlimit_setting {
    const char *text; /* The limit as the user wrote it. */
    __rlimit_resource_t resource;
    struct rlimit limit;
};

/* Read NAME=VALUE or NAME=SOFT:HARD. NAME is as prlimit(1) has it, such as "nofile". A value is
 * "unlimited", "infinity", or a number, perhaps with K, M or G (of 1024). Returns NULL, or what is
 * wrong. `ret` borrows `text`. */
const char *rlimit_parse(const char *text, struct rlimit_setting *ret);

#endif
