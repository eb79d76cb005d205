#include "resources/types/vm/record/media.h"

#include <errno.h>
#include <unistd.h>

const char *media_path(const struct xml *device)
{
    return xml_is(device, "device", "cdrom") ? xml_get(xml_find(device, "source"), "file") : "";
}

bool media_is_missing(const struct xml *device)
{
    const char *path = media_path(device);

    return path[0] != '\0' && access(path, F_OK) != 0 && errno == ENOENT;
}

void media_eject(struct xml *drive)
{
    xml_remove_all(drive, "source");
    xml_remove_all(drive, "backingStore");
}
