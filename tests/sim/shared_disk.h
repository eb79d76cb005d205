/* Shared disks, which are also an oracle, and a model of the driver that mounts them.
 *
 * The disk of the resource dN.d takes no reservations if N is 0, has one path if N is 1, and two if
 * N is 2. */
#ifndef HOLDFAST_SIM_SHARED_DISK_H
#define HOLDFAST_SIM_SHARED_DISK_H

#include "resources/driver/handler/handler.h"
#include "resources/os/reservations/transport.h"
#include "tests/sim/sim.h"

#define DISK_TYPE "Physical Disk"
enum { DISK_PLAIN, DISK_ONE_PATH, DISK_TWO_PATHS, SHARED_DISKS };

/* shared_disk.c */
struct disk_user {
    unsigned disk;
    struct machine *machine;
    uint64_t token;
    uint64_t cached; /* The number of writes that its cache knows of. */
};
void shared_disks_init(void);
enum disk_result shared_disk_send(const struct disk_user *u, unsigned path,
                                  const struct disk_command *command);
void shared_disk_read(struct disk_user *u);
/* Returns false if the disk refuses the write. Fails the history if the write destroys data. */
bool shared_disk_write(struct disk_user *u);

/* disk_driver.c. A mount works on its own, whatever the monitor does, until mount_end(). */
struct mount;
enum mount_state { MOUNT_TAKING, MOUNT_WRITING, MOUNT_FAILED };
/* Choose the guard and begin to mount. Call this and mount_poll() inside the monitor. */
struct mount *mount_begin(const struct handler_context *context);
/* Pass the guard on to the monitor. */
enum mount_state mount_poll(struct mount *m, const struct handler_context *context);
void mount_end(struct mount *m);

#endif
