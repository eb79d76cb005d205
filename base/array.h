/* Counts and sorts the items of arrays. */
#ifndef HOLDFAST_BASE_ARRAY_H
#define HOLDFAST_BASE_ARRAY_H

#include <stdint.h>
#include <string.h>

/* The number of items of an array, which must not be a pointer. */
#define COUNT(array) ((unsigned)(sizeof(array) / sizeof((array)[0])))

/* For qsort() and bsearch() in an array of pointers to strings. */
static inline int compare_strings(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* For qsort() and bsearch() in an array of uint64_t. */
static inline int compare_u64(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

#endif
