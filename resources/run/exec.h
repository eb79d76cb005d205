/* Turns a new child of a guardian into one of the service's commands: its session, user,
 * environment and descriptors, then exec(). */
#ifndef HOLDFAST_RESOURCES_EXEC_H
#define HOLDFAST_RESOURCES_EXEC_H

#include "resources/run/guardian.h"

struct exec_order {
    const struct guardian_plan *plan;
    enum guardian_command command;
    int log;    /* Becomes standard output and standard error. */
    int report; /* Pipe that gets stage and errno of a failure; -1: write them to the log. */
    bool in_cgroup;
    pid_t guardian;
    pid_t main; /* The service's main process; 0: there is none. */
};

/* Call it right after the fork. Exits with 127 if the command cannot be run. */
_Noreturn void exec_command(const struct exec_order *o);
/* Become `user`, with its groups, HOME, USER and LOGNAME; false with errno. Call it only after a
 * fork: name services may take long. */
bool exec_become_user(const char *user);

#endif
