#include "resources/types/filesystem/size.h"

#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/error.h"

/* Offsets from the start of the device. libblkid reports these sizes only since version 2.39. */
enum {
    XFS_BLOCK_BYTES = 4,
    XFS_BLOCKS_HIGH = 8,
    XFS_BLOCKS_LOW = 12,
    EXT_BLOCKS_LOW = 0x404,
    EXT_BLOCK_SHIFT = 0x418,
    EXT_MAGIC = 0x438,
    EXT_FEATURES = 0x460,
    EXT_BLOCKS_HIGH = 0x550,
    HEAD_BYTES = 2048,
};
enum { EXT_FEATURE_64BIT = 0x80, EXT_BLOCK_SHIFT_MAX = 6 };

/* Get the file system size from the superblock in `head`; 0 unless it is ext or XFS. */
static uint64_t read_size_from_superblock(const uint8_t *head, const char *type)
{
    uint64_t shift = little_endian(head + EXT_BLOCK_SHIFT, 4);
    uint64_t blocks = little_endian(head + EXT_BLOCKS_LOW, 4);

    if (strcmp(type, "xfs") == 0 && memcmp(head, "XFSB", 4) == 0)
        return (big_endian(head + XFS_BLOCKS_HIGH, 4) << 32 |
                big_endian(head + XFS_BLOCKS_LOW, 4)) *
               big_endian(head + XFS_BLOCK_BYTES, 4);
    if (strncmp(type, "ext", 3) != 0 || memcmp(head + EXT_MAGIC, "\x53\xef", 2) != 0 ||
        shift > EXT_BLOCK_SHIFT_MAX)
        return 0;
    if ((little_endian(head + EXT_FEATURES, 4) & EXT_FEATURE_64BIT) != 0)
        blocks |= little_endian(head + EXT_BLOCKS_HIGH, 4) << 32;
    return blocks * 1024 << shift;
}

enum driver_outcome size_check_fits_device(struct driver *d, const struct source *s)
{
    int fd = open(s->name, O_RDONLY | O_CLOEXEC);
    uint8_t head[HEAD_BYTES];

    if (fd < 0)
        return DRIVER_DONE; /* The mount will report that the device cannot be opened. */
    uint64_t needed =
        read(fd, head, sizeof head) == HEAD_BYTES ? read_size_from_superblock(head, s->type) : 0;
    uint64_t present = (uint64_t)lseek(fd, 0, SEEK_END);
    close(fd);
    if (needed <= present)
        return DRIVER_DONE;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_IO_DEVICE,
        "the file system on %s has %" PRIu64 " KiB, but this node sees only %" PRIu64
        " KiB of the device: if it was grown on another node, rescan the disk here, "
        "run `cryptsetup resize` if it is encrypted, and do not run fsck",
        driver_text(d, "Device"), needed / 1024, present / 1024);
}
