#include "resources/monitor/link/log_reopen.h"

#include <signal.h>

#include "resources/monitor/link/monitor_link.h"

void monitor_reopen_log(struct monitor *m)
{
    const struct rpc_conn *c = monitor_conn(m);
    /* Ask the kernel for the process id: a pid file may be old. */
    long pid = c != NULL ? rpc_conn_pid(c) : 0;

    if (pid > 1)
        kill((pid_t)pid, SIGHUP);
}
