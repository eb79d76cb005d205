#include "node/services/first_start.h"

#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "groupmgr/state/resources/disk_fencing.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/schema/types.h"

bool first_start_may_need_guard(const struct resource *r)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const struct type *t = type_find(r->type);

    if (strcmp(r->type, "Generic Script") == 0 || text_starts_with(r->type, "ocf:"))
        return true;
    return t != nullptr && !resource_has_disk(r) &&
           type_find_property(t, "DiskFencing") != nullptr &&
           mount_table_find_shared_storage(getpid(), &a) != nullptr;
}
