/* Helpers of the fuzz targets. A target is tests/fuzz/NAME.c with its corpus in
 * tests/fuzz/corpus/NAME; the Makefile and tests/tools/fuzz find it by that directory.
 *
 * Targets must not start programs, resolve names or dial addresses from their input. */
#ifndef HOLDFAST_TESTS_FUZZ_H
#define HOLDFAST_TESTS_FUZZ_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* assert() would do, but must not depend on how the target is compiled. */
#define MUST(claim)                                                               \
    do {                                                                          \
        if (!(claim)) {                                                           \
            fprintf(stderr, "%s:%d: not true: %s\n", __FILE__, __LINE__, #claim); \
            abort();                                                              \
        }                                                                         \
    } while (0)

/* Drop the product's log, which would drown a finding. */
void fuzz_quiet(void);
/* Get an empty directory, in memory if possible. Each call empties it again, and the end of the
 * process removes it. */
const char *fuzz_folder(void);
/* Write the file `name` in that directory; the directory that it is in is made if need be. Returns
 * its path, which lives until the next call. */
const char *fuzz_file(const char *name, const void *data, size_t size);

#endif
