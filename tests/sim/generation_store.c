/* node/quorum/membership/generation_file.h on a simulated machine.
 *
 * What would be in the file DATA/marks is `machine->disk->marks`: plain data, of which a copy is
 * a backup. To set a directory back, copy it together with the rest of struct disk, while no daemon
 * runs on the machine, and set `copied` if the files were restored one by one (as tar does)
 * rather than as an image. Such a node is refused by the others: its daemon then calls
 * data_dir_condemn() and exits with EXIT_UNUSABLE. */
#include "node/quorum/membership/generation_file.h"

#include "base/error.h"
#include "tests/sim/disk.h"

static struct kept_marks *kept(const struct generation_store *s)
{
    return &((struct disk *)s)->marks;
}

uint32_t generation_store_open(const char *data_dir, uint32_t self, struct generation_store **ret,
                               char **ret_why)
{
    (void)data_dir;
    (void)self;
    (void)ret_why;
    *ret = (struct generation_store *)sim.current->machine->disk;
    return 0;
}

void generation_store_close(struct generation_store *s)
{
    (void)s;
}

bool generation_store_get(const struct generation_store *s, uint32_t id,
                          struct generation_record *ret)
{
    if (id >= NODE_IDS_MAX || kept(s)->records[id].generation.count == 0)
        return false;
    *ret = kept(s)->records[id];
    return true;
}

void generation_store_put(struct generation_store *s, uint32_t id, uint64_t disk,
                          const struct generation *generation)
{
    kept(s)->records[id].disk = disk;
    kept(s)->records[id].generation = *generation;
}

void generation_store_set_position(struct generation_store *s, uint32_t id,
                                   const struct log_position *position)
{
    struct log_position *r = &kept(s)->records[id].position;

    if (position->term > r->term || (position->term == r->term && position->index > r->index))
        *r = *position;
}

uint64_t generation_store_get_bootstrap_id(const struct generation_store *s)
{
    return kept(s)->origin;
}

void generation_store_set_bootstrap_id(struct generation_store *s, uint64_t origin)
{
    kept(s)->origin = origin;
}

uint32_t generation_store_sync(struct generation_store *s)
{
    return disk_status((struct disk *)s) == 0 ? 0 : ERROR_OPEN_FAILED;
}

bool generation_file_was_copied(const struct generation_store *s)
{
    return kept(s)->copied;
}

void generation_store_recreate_soon(struct generation_store *s)
{
    (void)s;
}

void generation_store_clear_copied_flag(struct generation_store *s)
{
    kept(s)->copied = false;
}
