/* Gives uthash's tables their full size from the beginning. A file that wants such tables must
 * include this header last.
 *
 * A table that grows writes to all its objects. While a forked process writes a snapshot, the first
 * write to each page copies the page: with 65,536 objects, growing would stop the loop for 0.1 s. A
 * table of full size takes 256 KiB. With the maximum number of objects in a cluster, each chain has
 * four objects. */
#ifndef HOLDFAST_GROUPMGR_FULL_TABLE_H
#define HOLDFAST_GROUPMGR_FULL_TABLE_H

#include <uthash.h>

#ifndef FULL_TABLE_LOG2 /* Tests use smaller tables: they make thousands of clusters. */
#define FULL_TABLE_LOG2 14U
#endif

#undef HASH_INITIAL_NUM_BUCKETS
#undef HASH_INITIAL_NUM_BUCKETS_LOG2
#undef HASH_BKT_CAPACITY_THRESH
#define HASH_INITIAL_NUM_BUCKETS (1U << FULL_TABLE_LOG2)
#define HASH_INITIAL_NUM_BUCKETS_LOG2 FULL_TABLE_LOG2
#define HASH_BKT_CAPACITY_THRESH 64U

#endif
