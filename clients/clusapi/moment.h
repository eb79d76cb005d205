/* The short time for which the functions without Ex wait for an operation to finish. Many programs
 * take any result but 0 for a failure, or go on as if the operation had finished. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_MOMENT_H
#define HOLDFAST_CLIENTS_CLUSAPI_MOMENT_H

#include <stdbool.h>
#include <stdint.h>

struct moment {
    uint64_t until_ms;
    unsigned pause_ms;
};

struct moment moment_begin(void);
/* Pause before the next poll of the object. Returns false if the moment is over. */
bool moment_pause(struct moment *m);

#endif
