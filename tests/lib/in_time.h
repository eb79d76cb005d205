/* Limits on measured times in unit tests. They hold only on a quiet machine, so they
 * apply only with HOLDFAST_TEST_QUIET, which the release check sets. A test must also fail without
 * them: assert the cause, or make the wrong wait longer than the test's timeout. */
#ifndef HOLDFAST_TESTS_LIB_IN_TIME_H
#define HOLDFAST_TESTS_LIB_IN_TIME_H

#include <stdint.h>
#include <stdlib.h>

#include "base/clock.h"

/* Return whether other programs may be taking the processors from this test. */
static inline bool machine_may_be_busy(void)
{
    const char *quiet = getenv("HOLDFAST_TEST_QUIET");

    return quiet == NULL || quiet[0] == '\0';
}

/* Return false if the machine is quiet, and `limit_ms` or more have passed since `began_ms`, a time
 * of clock_boot_ms(). */
static inline bool in_time(uint64_t began_ms, uint64_t limit_ms)
{
    return machine_may_be_busy() || clock_boot_ms() - began_ms < limit_ms;
}

#endif
