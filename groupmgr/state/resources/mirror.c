#include "groupmgr/state/resources/mirror.h"

#include <stdio.h>
#include <string.h>

#include "base/mirror_defaults.h"
#include "base/text.h"
#include "groupmgr/state/resources/guard.h"
#include "groupmgr/state/resources/promotion.h"

#define DEVICE_PREFIX "/dev/drbd"

bool resource_is_mirror(const struct resource *r)
{
    return r != nullptr && name_equal(r->type, MIRROR_TYPE);
}

bool resource_promotes_mirror(const struct resource *r)
{
    return r->id != 0 && resource_is_mirror(resource_promoted_by(r));
}

uint32_t mirror_number(const struct resource *r, const char *name, uint32_t otherwise)
{
    for (unsigned i = 0; i < r->property_count; i++)
        if (name_equal(r->properties[i].name, name) && r->properties[i].type == PROPERTY_DWORD)
            return r->properties[i].dword;
    return otherwise;
}

static bool promotes_device(const struct resource *p, const void *device)
{
    char path[sizeof DEVICE_PREFIX "4294967295"];

    if (!resource_promotes_mirror(p))
        return false;
    snprintf(path, sizeof path, DEVICE_PREFIX "%u",
             mirror_number(resource_promoted_by(p), "Minor", MIRROR_DEFAULT_MINOR));
    return strcmp(path, device) == 0;
}

bool resource_is_on_mirror(const struct resource *r)
{
    const char *device = resource_text_property(r, "Device");

    return text_starts_with(device, DEVICE_PREFIX) &&
           resource_has_provider_with(r, promotes_device, device);
}
