/* Declarations shared by the SCSI and NVMe transports. `fd` is one open path of the disk `d`. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_PRIVATE_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_PRIVATE_H

#include "resources/os/reservations/transport.h"

/* The same timeout as for the kernel's own commands. After a timeout the kernel may reset the disk,
 * which a shorter timeout would provoke while an array fails over. */
enum { DISK_TIMEOUT_MS = 30000 };

/* Set `d->error` from the errno of a failed ioctl. `what` names the command for the message. */
enum disk_result disk_fail_ioctl(struct disk *d, const char *what, int error);

/* Set `d->id` and `d->persists`, and check that the disk supports the needed reservation type. */
enum disk_result scsi_probe(struct disk *d, int fd);
enum disk_result scsi_send(struct disk *d, int fd, const struct disk_command *command);
/* Like scsi_probe(), but do not set `d->id`: an NVMe disk's WWID is read from sysfs. */
enum disk_result nvme_probe(struct disk *d, int fd);
enum disk_result nvme_send(struct disk *d, int fd, const struct disk_command *command);

#endif
