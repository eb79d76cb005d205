/* Watches the network adapters of this machine and their addresses, over netlink.
 *
 * It scans once at the start, and then only when the kernel says that something has changed: a
 * moment later, and once a second at most. Another thread does the scanning, since the kernel may
 * hold its lock on the network configuration for seconds. Loop thread. */
#ifndef HOLDFAST_NODE_INVENTORY_ADAPTERS_H
#define HOLDFAST_NODE_INVENTORY_ADAPTERS_H

#include <uv.h>

#include "node/inventory/adapter_choice.h"

struct adapters;

/* The result of the last scan. */
struct adapter_news {
    struct adapter_survey survey;
    struct interface_choice choice; /* adapters_choose() of the survey. */
};

/* `own_address` is the node's cluster address, HOST:PORT. `looked` is called after each scan. */
struct adapters *adapters_open(uv_loop_t *loop, const char *own_address, void (*looked)(void *data),
                               void *data);
void adapters_close(struct adapters *a);
void adapters_free(struct adapters *a); /* Once the loop has run. */
/* Get the news, borrowed until the next `looked`; NULL before the first scan. */
const struct adapter_news *adapters_news(const struct adapters *a);

#endif
