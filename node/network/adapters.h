/* Watches the network adapters of this machine and their addresses, over netlink.
 *
 * It scans once at the start, and then only when the kernel says that something has changed: a
 * moment later, and by default once a second at most. Another thread does the scanning, since the
 * kernel may hold its lock on the network configuration for seconds. Loop thread. */
#ifndef HOLDFAST_NODE_NETWORK_ADAPTERS_H
#define HOLDFAST_NODE_NETWORK_ADAPTERS_H

#include <uv.h>

#include "node/network/adapter_choice.h"

struct adapters;

struct adapter_scan_result {
    struct adapter_survey survey;
    struct interface_choice choice; /* The addresses that count as cluster interfaces. */
};

/* `own_address` is the node's cluster address, HOST:PORT. `scanned` is called after each scan. */
struct adapters *adapters_open(uv_loop_t *loop, const char *own_address,
                               void (*scanned)(void *data), void *data);
void adapters_close(struct adapters *a);
void adapters_free(struct adapters *a); /* Call after the event loop has exited. */
/* Set how long after a change the scan begins, since changes come in bursts. */
void adapters_set_settle_time(struct adapters *a, unsigned ms);
/* Get the last scan's result, borrowed until the next `scanned`; NULL before the first scan. */
const struct adapter_scan_result *adapters_last_scan(const struct adapters *a);

#endif
