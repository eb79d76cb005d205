#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "resources/guardian/protocol.h"
#include "resources/os/host_name.h"
#include "resources/schema/rlimits.h"

static void describe_cgroup_error(const struct guardian_message *m, char *text, size_t size)
{
    static const char *const properties[LIMIT_COUNT] = {"MemoryMax", "TasksMax", "CpuMax"};
    const char *controller = cgroup_limit_controller((enum cgroup_limit)m->item);

    if (m->detail == ENOTSUP)
        snprintf(text, size,
                 "%s needs the cgroup controller %s, which is not delegated to this node's "
                 "monitor: run holdfastd as root with Delegate=yes, or unset the property",
                 properties[m->item], controller);
    else
        snprintf(text, size, "%s cannot be set with the cgroup controller %s: %s",
                 properties[m->item], controller, strerror(m->detail));
}

void guardian_describe_start_error(const struct guardian_plan *plan,
                                   const struct guardian_message *m, char *text, size_t size)
{
    const char *why = strerror(m->detail);
    int stage = m->value;

    if (stage == STAGE_DIRECTORY)
        snprintf(text, size, "the working directory %.300s cannot be entered: %s", plan->directory,
                 why);
    else if (stage == STAGE_USER && m->detail == ENOENT)
        snprintf(text, size, "this node has no user %.300s", plan->user);
    else if (stage == STAGE_USER)
        snprintf(text, size, "the service cannot run as user %.300s: %s", plan->user, why);
    else if (stage == STAGE_GROUP && m->detail == ENOENT)
        snprintf(text, size, "this node has no group %.300s", plan->group);
    else if (stage == STAGE_GROUP)
        snprintf(text, size, "the service cannot run in group %.300s: %s", plan->group, why);
    else if (stage == STAGE_SHELL)
        snprintf(text, size, "%.300s cannot be run: %s",
                 plan->driver != NULL ? plan->commands[GUARDIAN_MAIN] : "/bin/sh", why);
    else if (stage == STAGE_LOG)
        snprintf(text, size, "the service's log file cannot be opened%s%.300s: %s",
                 plan->log_dir != NULL ? " in " : "", plan->log_dir != NULL ? plan->log_dir : "",
                 why);
    else if (stage == STAGE_RLIMIT)
        snprintf(text, size, "the limit %.100s cannot be set: %s%s", plan->rlimits[m->item].text,
                 why, m->detail == EPERM ? "; raise the hard limit of holdfastd" : "");
    else if (stage == STAGE_ENVIRONMENT || stage == STAGE_SECRETS)
        snprintf(text, size, "%s", m->text);
    else if (stage == STAGE_HOST_NAME)
        snprintf(text, size, "%s", host_name_describe_error(m->detail));
    else if (stage == STAGE_CGROUP)
        describe_cgroup_error(m, text, size);
    else
        snprintf(text, size, "cannot create a process: %s", why);
}
