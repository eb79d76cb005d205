/* Turns a new child of a guardian into one of the service's commands: its session, user,
 * environment and descriptors, then exec(). */
#ifndef HOLDFAST_RESOURCES_EXEC_H
#define HOLDFAST_RESOURCES_EXEC_H

#include "resources/guardian/guardian.h"

struct guardian_request;

struct exec_order {
    const struct guardian_plan *plan;
    enum guardian_command command;
    const struct guardian_control *control; /* For CONTROL; otherwise NULL. */
    const struct guardian_request *check;   /* For a check; otherwise NULL. */
    int check_fd;                           /* The file that has come with `check`. */
    int log;            /* Becomes standard output and standard error. */
    int report;         /* Pipe that gets the message of a failure; -1: write it to the log. */
    int link;           /* Gets warnings, and the result of a probe that does not pass. */
    const char *cgroup; /* NULL: none. */
    const struct cgroup_limits *limits;
    const char *notify_socket; /* NULL: none. */
    pid_t guardian;
    pid_t main; /* The service's main process; 0: there is none. */
};

/* Call it right after the fork. Exits with 127 if the command cannot be run, and with 1 if
 * one of its probes fails. */
_Noreturn void exec_command(struct exec_order *o);
/* A check has this name until it runs its command, which has the variable. */
#define EXEC_CHECK_NAME "hf-check"
#define EXEC_CHECK_VARIABLE "HOLDFAST_CHECK=1"
/* The variables that describe the user. Remove the inherited ones before a change of user. */
#define EXEC_USER_VARIABLES "HOME", "USER", "LOGNAME"

/* Become `user`, with its groups, and with those EXEC_USER_VARIABLES that are not set. The user may
 * then open the log as /dev/stderr. Returns false with errno. Call it only after a fork: name
 * services may take long. */
bool exec_become_user(const char *user);
/* Like exec_become_user(); `group`, unless it is NULL, replaces the user's first one. */
bool exec_become_user_and_group(const char *user, const gid_t *group);
/* Look up a group, after a fork; false with errno, ENOENT if there is none. */
bool exec_find_group(const char *group, gid_t *ret);

#endif
