/* The simulated machines have no files that could vanish: tests/sim/log_lives and
 * tests/system/cluster/test_vanished_files.py test the keepers. */
#include <stdlib.h>

#include "consensus/libraft/guard.h"
#include "consensus/storage/acked.h"
#include "consensus/storage/heap.h"
#include "node/dir_keeper.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name. */
void __wrap_guard_keep_files(struct guard *g, uv_loop_t *loop, size_t segment_bytes);
void __wrap_guard_keep_files(struct guard *g, uv_loop_t *loop, size_t segment_bytes)
{
    (void)g;
    (void)loop;
    (void)segment_bytes;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

void acked_restore(struct acked *a, const char *dir)
{
    (void)a;
    (void)dir;
    abort(); /* Only the keeper calls it. */
}

void heap_zero(bool zeroing)
{
    (void)zeroing;
}

struct dir_keeper *dir_keeper_open(uv_loop_t *loop, const char *dir, struct data_dir *folder,
                                   struct generation_store *marks, struct keyring *keyring)
{
    (void)loop;
    (void)dir;
    (void)folder;
    (void)marks;
    (void)keyring;
    return NULL;
}

void dir_keeper_close(struct dir_keeper *k)
{
    (void)k;
}

void dir_keeper_free(struct dir_keeper *k)
{
    (void)k;
}

/* Simulated disks store term and vote at once, and the simulation has no threads. */
void __wrap_guard_start_term_writer(struct guard *g);
void __wrap_guard_start_term_writer(struct guard *g)
{
    (void)g;
}
