/* A short wait: the time for which the functions without Ex wait for an operation to finish. Many
 * programs take any result but 0 for a failure, or go on as if the operation had finished. Any
 * thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_SHORT_WAIT_H
#define HOLDFAST_CLIENTS_CLUSAPI_SHORT_WAIT_H

#include <stdbool.h>
#include <stdint.h>

struct short_wait {
    uint64_t until_ms;
    unsigned pause_ms;
};

struct short_wait short_wait_begin(void);
/* Pause before the next poll of the object. Returns false if the wait is over. */
bool short_wait_pause(struct short_wait *m);

#endif
