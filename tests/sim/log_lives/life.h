/* One life of a log: a process that opens it as a node does, writes, cuts and compacts it at
 * random, and ends gracefully, by itself, or by SIGKILL. */
#ifndef HOLDFAST_TESTS_SIM_LOG_LIVES_LIFE_H
#define HOLDFAST_TESTS_SIM_LOG_LIVES_LIFE_H

#include "tests/sim/log_lives/known.h"

enum {
    LIFE_ENDED = 0,   /* A graceful exit. */
    LIFE_GAVE_UP = 1, /* A fault made the node end itself. */
    LIFE_WRONG = 2,   /* A promise was broken; standard error says which. */
};

struct life {
    const char *dir;
    struct known *known;
    unsigned seed;
    unsigned faults;       /* So many calls of a thousand fail. */
    bool deletes;          /* Files are deleted under the log. Then it ends gracefully. */
    unsigned segment_size; /* A multiple of a block. */
    unsigned ms;           /* How long it lasts, at most. */
};

/* Never returns: the process ends with one of the above, or by SIGKILL. */
void life_run(const struct life *life) __attribute__((noreturn));

#endif
