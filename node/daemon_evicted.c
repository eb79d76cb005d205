/* Stops this node permanently when its peers refuse it: it was evicted, or its data directory was
 * rolled back. */
#include <stdio.h>
#include <stdlib.h>

#include "base/log/log.h"
#include "node/checks/unmanaged/guest_gate.h"
#include "node/daemon_private.h"
#include "node/quorum/membership/rejoin_advice.h"

/* Stop this node permanently: nothing may run here any more. Peers need not be notified. */
static void stop_permanently(struct daemon *d, const char *message)
{
    char *text = add_advice_for_lost_data(message, d->config);

    log_error("daemon", "this node has stopped serving, and the data in %s must not be used: %s",
              d->config->data_dir, text);
    fprintf(stderr, "holdfastd: %s must not be used: %s\n", d->config->data_dir, text);
    free(text);
    data_dir_condemn(d->data_dir, message);
    d->exit_status = EXIT_UNUSABLE;
    pulse_stop(d->pulse);
    d->incarnation = 0;
    executor_set_incarnation(d->executor, 0);
    executor_terminate_all(d->executor);
    d->stop = stop_begin(d);
}

void daemon_on_evicted(const char *message, void *data)
{
    struct daemon *d = data;

    guest_gate_on_evicted(d->guest_gate);
    if (d->stop != NULL || d->state == DAEMON_OPENING)
        return;
    stop_permanently(d, message);
}

void daemon_on_data_dir_rollback(const char *message, void *data)
{
    struct daemon *d = data;

    if (d->stop == NULL)
        stop_permanently(d, message);
}
