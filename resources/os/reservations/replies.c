#include "resources/os/reservations/replies.h"

#include <stdio.h>

#include "base/bytes.h"
#include "resources/os/reservations/transport.h"

bool scsi_decode_sense(const uint8_t *data, size_t len, struct scsi_sense *ret)
{
    if (len < 4 || (data[0] & 0x7c) != 0x70)
        return false;
    if ((data[0] & 2) != 0) /* The sense data is in descriptor format. */
        *ret = (struct scsi_sense){data[1] & 15, data[2], data[3]};
    else
        *ret = (struct scsi_sense){data[2] & 15, len > 12 ? data[12] : 0, len > 13 ? data[13] : 0};
    return true;
}

bool scsi_decode_holder(const uint8_t *data, size_t len, struct disk_holder *ret)
{
    if (len >= 8 && big_endian(data + 4, 4) == 0) {
        *ret = (struct disk_holder){0};
        return true;
    }
    if (len < 22 || big_endian(data + 4, 4) < 16 || (data[21] & 15) == 0)
        return false;
    *ret = (struct disk_holder){.type = data[21] & 15, .key = big_endian(data + 8, 8)};
    return true;
}

bool scsi_decode_keys(const uint8_t *data, size_t len, struct disk_keys *keys)
{
    if (len < 8)
        return false;
    uint64_t end = 8 + big_endian(data + 4, 4);
    if (end > len || end % 8 != 0)
        return false;
    keys->count = 0;
    for (size_t at = 8; at < end; at += 8)
        if (!disk_keys_add(keys, big_endian(data + at, 8)))
            return false;
    return true;
}

bool scsi_decode_capabilities(const uint8_t *data, size_t len, struct scsi_capabilities *ret)
{
    if (len < 6 || big_endian(data, 2) < 6)
        return false;
    ret->persists = (data[2] & 1) != 0;
    ret->types = (data[3] & 0x80) != 0 ? data[4] : ~0u;
    return true;
}

enum { ID_T10 = 1, ID_EUI, ID_NAA, ID_VALUE_MAX = (DISK_ID_BYTES - sizeof "naa.") / 2 };

/* Prefer NAA to EUI-64 to a vendor's name, and then the longer name. 0: the designator is useless,
 * for instance because it names a port. */
static unsigned rank_wwid_designator(const uint8_t *designator)
{
    unsigned kind = designator[1] & 0x3f, len = designator[3];

    return kind >= ID_T10 && kind <= ID_NAA && len > 0 && len <= ID_VALUE_MAX ? kind << 8 | len : 0;
}

bool scsi_decode_id(const uint8_t *data, size_t len, char ret[DISK_ID_BYTES])
{
    static const char *const prefixes[] = {[ID_T10] = "t10", [ID_EUI] = "eui", [ID_NAA] = "naa"};
    const uint8_t *best = NULL;

    if (len < 4 || data[1] != 0x83)
        return false;
    size_t end = 4 + (size_t)big_endian(data + 2, 2);
    if (end > len)
        end = len;
    /* Among designators of equal rank the last one wins, as in the kernel. */
    for (size_t at = 4; at + 4 <= end && at + 4 + data[at + 3] <= end; at += 4u + data[at + 3])
        if (rank_wwid_designator(data + at) >= (best != NULL ? rank_wwid_designator(best) : 1))
            best = data + at;
    if (best == NULL)
        return false;
    snprintf(ret, DISK_ID_BYTES, "%s.", prefixes[best[1] & 3]);
    for (size_t i = 0; i < best[3]; i++)
        snprintf(ret + 4 + 2 * i, 3, "%02x", best[4 + i]);
    return true;
}

bool nvme_decode_report(const uint8_t *data, size_t len, bool extended, struct disk_holder *holder,
                        struct disk_keys *keys)
{
    size_t size = extended ? 64 : 24; /* Bytes in the header, and in each registrant's entry. */

    if (len < size)
        return false;
    size_t count = data[5] | (size_t)data[6] << 8;
    if (count >= len / size)
        return false;
    *holder = (struct disk_holder){.type = data[4]};
    keys->count = 0;
    for (const uint8_t *one = data + size; count > 0; count--, one += size) {
        uint64_t key = __builtin_bswap64(big_endian(one + (extended ? 8 : 16), 8));

        if (!disk_keys_add(keys, key))
            return false;
        /* NVMe reservation types from 5 on are "all registrants", which have no single holder. */
        if ((one[2] & 1) != 0 && holder->type > 0 && holder->type < 5)
            holder->key = key;
    }
    return true;
}
