/* A fuzz target for the replies of SCSI and NVMe disks. Each decoder gets the whole input. */
#include <string.h>

#include "resources/os/reservations/replies.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct scsi_sense sense;
    struct scsi_capabilities capabilities;
    struct disk_holder holder;
    struct disk_keys keys;
    char id[DISK_ID_BYTES];

    scsi_decode_capabilities(data, size, &capabilities);
    if (scsi_decode_sense(data, size, &sense))
        MUST(sense.key < 16);
    if (scsi_decode_holder(data, size, &holder))
        MUST((holder.type == 0) == (memcmp(data + 4, "\0\0\0", 4) == 0));
    if (scsi_decode_keys(data, size, &keys))
        MUST(keys.count <= DISK_KEYS_MAX && keys.count < size / 8);
    if (scsi_decode_id(data, size, id))
        MUST(strlen(id) > 4 && strspn(id + 4, "0123456789abcdef") == strlen(id + 4));
    for (int extended = 0; extended <= 1; extended++)
        if (nvme_decode_report(data, size, extended, &holder, &keys))
            MUST(holder.key == 0 || (holder.type != 0 && disk_keys_contain(&keys, holder.key)));
    return 0;
}
