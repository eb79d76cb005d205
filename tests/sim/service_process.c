/* Simulated resources have no processes, so no caller is recognized as a service. The simulated
 * clients pass the API by, and say themselves that they are one. */
#include "node/services/executor/service_process.h"

#include "resources/guardian/guardian.h"

pid_t executor_get_service_root_pid(const struct executor *x, uint64_t resource)
{
    (void)x;
    (void)resource;
    return 0;
}

bool service_has_process(const struct service_question *q)
{
    (void)q;
    return false;
}

pid_t guardian_pid(const struct guardian *g)
{
    (void)g;
    return 0;
}

/* No simulated handler has a guardian, so the monitor never gets here. */
bool guardian_check(struct guardian *g, enum guardian_command command,
                    const struct guardian_check *check, pid_t pid, guardian_checked done,
                    void *data)
{
    (void)g, (void)command, (void)check, (void)pid, (void)done, (void)data;
    return false;
}

void guardian_kill_check(struct guardian *g, enum guardian_command command)
{
    (void)g, (void)command;
}
