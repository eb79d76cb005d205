/* Outgoing alerts (docs/reference/attention.md) notify programs when a problem arises or clears. A
 * thread of its own does all of it, so a program that hangs holds up neither a web user nor the
 * daemon.
 *
 *     cluster.attention --+--> schedule.h --> message.h --> notifiers.h
 *     sent.h -----------+                       +--> sent.h */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_ALERTS_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_ALERTS_H

#include <stdint.h>

#include "clients/web/core/web.h"

/* Start the alert thread. `web` is borrowed until alerts_free(), which kills a running program. */
struct alerts *alerts_new(const struct web *web);
void alerts_free(struct alerts *a);

/* Count the successful or the failed runs of alert programs on this node. Any thread. */
uint64_t alerts_count_program_runs(const struct alerts *a, bool delivered);

/* Give a test message to each program, and log the outcomes. Returns whether there are programs,
 * and all have succeeded. */
bool alerts_test(const struct web *web);

#endif
