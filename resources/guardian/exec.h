/* Turns a new child of a guardian into one of the service's commands: its session, user,
 * environment and descriptors, then exec(). */
#ifndef HOLDFAST_RESOURCES_EXEC_H
#define HOLDFAST_RESOURCES_EXEC_H

#include "resources/guardian/guardian.h"

struct guardian_request;

struct exec_order {
    const struct guardian_plan *plan;
    enum guardian_command command;
    const struct guardian_control *control; /* The request of a control command, else NULL. */
    const struct guardian_request *check;   /* The request of a health check, else NULL. */
    int check_fd;                           /* Descriptor of the file with the check's settings. */
    int log;                                /* Becomes standard output and standard error. */
    int report;         /* Pipe for the message of a failure; -1: write that to the log. */
    int link;           /* Socket to the monitor process, for warnings and failed probes. */
    const char *cgroup; /* Path of the service's cgroup; NULL: none. */
    const struct cgroup_limits *limits;
    const char *notify_socket; /* The value for $NOTIFY_SOCKET; NULL: none. */
    pid_t guardian;
    pid_t main; /* The service's main process; 0: there is none. */
};

/* Exec the command, right after the fork. Exits with 127 if that fails, with 1 if a probe fails. */
_Noreturn void exec_command(struct exec_order *o);
/* The process name of a check until its exec(), and the variable that marks it afterwards. */
#define EXEC_CHECK_NAME "hf-check"
#define EXEC_CHECK_VARIABLE "HOLDFAST_CHECK=1"
/* The variables that describe the user. Remove the inherited ones before a change of user. */
#define EXEC_USER_VARIABLES "HOME", "USER", "LOGNAME"

/* Become `user`, with its groups, and with those EXEC_USER_VARIABLES that are not set. The user may
 * then open the log as /dev/stderr. Returns false with errno. Call it only after a fork: name
 * services may take long. */
bool exec_become_user(const char *user);
/* Like exec_become_user(); `group`, unless it is NULL, replaces the user's primary group. */
bool exec_become_user_and_group(const char *user, const gid_t *group);
/* Become the user of a check. If `service_user`, which may be "", is another one, its
 * EXEC_USER_VARIABLES are replaced, and it can still open the log afterwards. */
bool exec_become_check_user(const char *user, const char *service_user);
/* Look up a group, after a fork; false with errno, ENOENT if there is none. */
bool exec_find_group(const char *group, gid_t *ret);

#endif
