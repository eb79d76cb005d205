#include "resources/driver/disk_fencing/unreserve.h"

#include "base/error.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/reservation.h"

enum driver_outcome unreserve(struct driver *d, dev_t device)
{
    if (d->guard != DISK_GUARD_RESERVATION)
        return DRIVER_DONE;
    for (const char **one = block_underlying_disks(block_directory(device, &d->call), &d->call);
         *one != NULL; one++) {
        struct disk_holder holder = {0};
        struct disk disk = {0};

        driver_progress(INT32_MAX, "the removal of the reservation");
        enum disk_result result = disk_open(&disk, block_device_path(*one, &d->call));
        if (result == DISK_OK)
            result = disk_read_reservation(&disk, &holder);
        if (result == DISK_OK && disk_key_tag(holder.key) == d->disk.key_tag)
            result = disk_release(&disk, holder.key);
        if (result != DISK_OK)
            driver_fail(ERROR_IO_DEVICE, "cannot remove the reservation: %s", disk.error);
        disk_close(&disk);
        if (result != DISK_OK)
            return DRIVER_FAILED;
    }
    return DRIVER_DONE;
}
