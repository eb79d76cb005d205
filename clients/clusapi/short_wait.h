/* The short time for which functions without Ex, such as OnlineClusterGroup, wait for their
 * operation: many programs treat any nonzero result as a failure, or assume that the operation has
 * finished. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_SHORT_WAIT_H
#define HOLDFAST_CLIENTS_CLUSAPI_SHORT_WAIT_H

#include <stdint.h>

struct short_wait {
    uint64_t until_ms;
    unsigned pause_ms;
};

struct short_wait short_wait_begin(void);
/* Pause before the next poll of the object. Returns false if the wait is over. */
bool short_wait_backoff(struct short_wait *m);

#endif
