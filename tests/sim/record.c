/* node/quorum/witness/pair/record.h on a simulated disk. A write takes effect at once, and returns
 * after the time of an fsync, so a crash may come between the two. */
#include "node/quorum/witness/pair/record.h"

#include "base/error.h"
#include "tests/sim/disk.h"
#include "tests/sim/pair.h"

enum { HUNG_LOOK_MS = 50 };

static struct disk *own_disk(void)
{
    return sim.current->machine->disk;
}

uint32_t record_file_read(const char *data_dir, struct record_file *ret)
{
    (void)data_dir;
    if (own_disk()->record.setting.kind == TIEBREAKER_NONE)
        return ERROR_FILE_NOT_FOUND;
    *ret = own_disk()->record;
    return 0;
}

static uint32_t write_record(const struct record_file *file, bool needs_space)
{
    struct disk *d = own_disk();

    if (d->mood == DISK_HUNG && thread_repeats_after(HUNG_LOOK_MS * MS))
        return ERROR_IO_DEVICE;
    if (needs_space && d->mood == DISK_FULL)
        return ERROR_DISK_FULL;
    thread_returns_after(disk_draw_sync_us(d) * 1000);
    /* A write that fails may have reached the disk all the same. */
    if (disk_status(d) == 0 || rng_chance(&d->machine->rng, 300)) {
        d->record = *file;
        oracle_judge_record(sim.current->machine);
    }
    return disk_status(d) == 0 ? 0 : ERROR_IO_DEVICE;
}

uint32_t record_file_create(const char *data_dir, const struct record_file *file)
{
    (void)data_dir;
    return write_record(file, true);
}

uint32_t record_file_update(const char *data_dir, const struct record_file *file)
{
    (void)data_dir;
    return write_record(file, false);
}

uint32_t record_file_remove(const char *data_dir)
{
    (void)data_dir;
    return write_record(&(struct record_file){0}, false);
}
