#include "resources/driver/disk_fencing/disk_claim.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "resources/driver/claim.h"
#include "resources/os/reservations/block.h"

static const char *format_disk_lock_name(uint64_t device, uint64_t key, struct arena *a)
{
    return arena_printf(a, "disk %" PRIu64 " %" PRIu64, device, key);
}

dev_t disk_device_to_lock(dev_t device, struct arena *a)
{
    const char *directory = block_directory(device, a);

    return block_is_sole_user_of_disk(directory, a)
               ? block_device_number(*block_underlying_disks(directory, a), a)
               : device;
}

bool disk_claim_take(dev_t device, uint64_t key, struct arena *a)
{
    return claim_try_lock(format_disk_lock_name(disk_device_to_lock(device, a), key, a));
}

bool disk_claim_has_key(const char *directory, uint64_t key, struct arena *a)
{
    return key != 0 &&
           claim_is_locked(format_disk_lock_name(block_device_number(directory, a), key, a));
}

bool path_is_on_locked_disk(const char *path, struct arena *a)
{
    struct stat s;

    if (stat(path, &s) != 0 || !S_ISBLK(s.st_mode))
        return false;
    for (const char **one = block_underlying_disks(block_directory(s.st_rdev, a), a); *one != NULL;
         one++)
        if (claim_is_locked(format_disk_lock_name(block_device_number(*one, a), 0, a)))
            return true;
    return claim_is_locked(format_disk_lock_name(s.st_rdev, 0, a));
}
