/* Decodes the replies of disks, which may contain anything. Each function returns false if the
 * reply is malformed or incomplete. Pure. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_REPLIES_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_REPLIES_H

#include <stddef.h>

#include "resources/os/reservations/commands.h"

struct scsi_sense {
    uint8_t key, code, qualifier;
};

struct scsi_capabilities {
    bool persists;
    unsigned types; /* Bit N: reservation type N is supported, or may be. */
};

bool scsi_decode_sense(const uint8_t *data, size_t len, struct scsi_sense *ret);
bool scsi_decode_holder(const uint8_t *data, size_t len, struct disk_holder *ret);
bool scsi_decode_keys(const uint8_t *data, size_t len, struct disk_keys *keys);
bool scsi_decode_capabilities(const uint8_t *data, size_t len, struct scsi_capabilities *ret);
/* Choose the best name of the logical unit from the VPD page 0x83. */
bool scsi_decode_id(const uint8_t *data, size_t len, char ret[DISK_ID_BYTES]);
/* Decode a Reservation Report. The holder's type keeps NVMe's number. */
bool nvme_decode_report(const uint8_t *data, size_t len, bool extended, struct disk_holder *holder,
                        struct disk_keys *keys);

#endif
