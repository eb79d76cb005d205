/* Checks of invariants that must not stop a cluster in production.
 *
 * assert() stays on in release builds: a node that is mistaken stops, and the others take over.
 * That is wrong for code that every node runs on the same input, such as a replicated command, or a
 * call that a client retries on each node: all replicas would stop, and again after a restart. Such
 * code uses INVARIANT(), which the debug build, the fuzzers and the simulation check. Other builds
 * compile the condition and do not evaluate it, so it may be expensive but must have no effect. */
#ifndef HOLDFAST_BASE_INVARIANT_H
#define HOLDFAST_BASE_INVARIANT_H

#include <assert.h>

#if defined(CHECK_INVARIANTS) || defined(__clang_analyzer__)
#define INVARIANT(condition) assert(condition)
#else
#define INVARIANT(condition) ((void)(0 && (condition)))
#endif

#endif
