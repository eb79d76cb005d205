#include "resources/schema/disk_order.h"

void disk_fencing_request_write(const struct disk_order *disk, struct sink *s)
{
    sink_str(s, "disk");
    sink_map(s, 3);
    sink_kv_uint(s, "fencing", disk->fencing);
    sink_kv_bool(s, "must_reserve", disk->must_reserve);
    sink_kv_uint(s, "key_tag", disk->key_tag);
}

bool disk_fencing_request_read(const struct value *order, struct disk_order *ret)
{
    const struct value *disk = value_get(order, "disk");
    uint32_t fencing = DISK_FENCING_NONE, tag = 0;
    bool must_reserve = false;

    if (disk != NULL &&
        (!value_get_u32(disk, "fencing", &fencing) || fencing >= DISK_FENCING_COUNT ||
         !value_get_bool(disk, "must_reserve", &must_reserve) ||
         !value_get_u32(disk, "key_tag", &tag) || tag > UINT16_MAX))
        return false;
    *ret = (struct disk_order){(enum disk_fencing)fencing, must_reserve, (uint16_t)tag};
    return true;
}
