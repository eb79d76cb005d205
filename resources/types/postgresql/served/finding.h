/* The result of observing one part of what a server serves. Pure. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_FINDING_H
#define HOLDFAST_RESOURCES_POSTGRESQL_FINDING_H

#include <stdint.h>

struct finding {
    bool is_known; /* The profile has all traits of the part. */
    const char
        *fault; /* Why the part does not work as configured, and what to do; NULL: it does. */
    const char *advice; /* A flaw that makes this copy no worse than the others; NULL: none. */
    bool needs_reload;  /* The server has yet to load what its files now hold. */
};

#endif
