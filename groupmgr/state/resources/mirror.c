#include "groupmgr/state/resources/mirror.h"

#include <stdio.h>
#include <string.h>

#include "base/mirror_defaults.h"
#include "base/text.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/guard.h"
#include "groupmgr/state/resources/promotion.h"

#define DEVICE_PREFIX "/dev/drbd"

bool resource_is_mirror(const struct resource *r)
{
    return r != nullptr && name_equal(r->type, MIRROR_TYPE);
}

bool mirror_needs_witness(const struct cluster *c, unsigned leaving)
{
    return c->node_count - leaving == 2 && cluster_resources_of_type(c, MIRROR_TYPE).count > 0;
}

static bool promotes_device(const struct resource *provider, const void *device)
{
    const struct resource *r = provider_promoted_resource(provider);
    char path[sizeof DEVICE_PREFIX "4294967295"];
    uint32_t minor = MIRROR_DEFAULT_MINOR;

    if (!resource_is_mirror(r))
        return false;
    for (unsigned i = 0; i < r->property_count; i++)
        if (name_equal(r->properties[i].name, "Minor") && r->properties[i].type == PROPERTY_DWORD)
            minor = r->properties[i].dword;
    snprintf(path, sizeof path, DEVICE_PREFIX "%u", minor);
    return strcmp(path, device) == 0;
}

bool resource_is_on_mirror(const struct resource *r)
{
    const char *device = resource_text_property(r, "Device");

    return text_starts_with(device, DEVICE_PREFIX) &&
           resource_has_provider_with(r, promotes_device, device);
}
