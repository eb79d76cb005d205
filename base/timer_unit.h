/* Timer resources: definitions shared by the state machine, the daemon and the systemd driver. */
#ifndef HOLDFAST_BASE_TIMER_UNIT_H
#define HOLDFAST_BASE_TIMER_UNIT_H

#include <stdbool.h>
#include <string.h>

enum { TIMER_UNIT_LEVEL = 5 };

/* A timer's last run is stored in the cluster attribute with this prefix and the resource id. */
#define LAST_RUN_ATTRIBUTE "last-run-"

static inline bool unit_is_timer(const char *name)
{
    const char *dot = strrchr(name, '.');

    return dot != NULL && strcmp(dot, ".timer") == 0;
}

#endif
