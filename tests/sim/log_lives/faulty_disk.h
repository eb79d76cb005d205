/* A disk on which calls fail now and then with which libraft closes, cuts and removes segments: it
 * has no room, or an error. libraft reports none of these failures. */
#ifndef HOLDFAST_TESTS_SIM_LOG_LIVES_FAULTY_DISK_H
#define HOLDFAST_TESTS_SIM_LOG_LIVES_FAULTY_DISK_H

#include <stdint.h>

/* From now on let so many of a thousand such calls fail, and count them in `count`. */
void disk_begin_faults(unsigned permille, unsigned seed, uint64_t *count);

#endif
