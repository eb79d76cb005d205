/* Defines RUNNING_ON_VALGRIND, also where valgrind is not installed. */
#ifndef HOLDFAST_TESTS_LIB_UNDER_VALGRIND_H
#define HOLDFAST_TESTS_LIB_UNDER_VALGRIND_H

#if __has_include(<valgrind/valgrind.h>)
#include <valgrind/valgrind.h>
#else
#define RUNNING_ON_VALGRIND 0
#endif

#endif
