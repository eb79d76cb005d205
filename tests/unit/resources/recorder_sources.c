/* The file systems that the recorder may touch without the risk of hanging. */
#include <criterion/criterion.h>

#include "base/array.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/recorder/sources.h"

Test(recorder_sources, only_the_zfs_pool_of_the_root_is_local)
{
    struct mount_entry entries[] = {
        {.point = "/", .root = "/", .type = "zfs", .source = "rpool/ROOT/debian"},
        {.point = "/var", .root = "/", .type = "zfs", .source = "rpool/var"},
        {.point = "/tank", .root = "/", .type = "zfs", .source = "rpool2/data"}};
    const struct mount_table mounts = {.entries = entries, .count = COUNT(entries)};

    cr_expect(path_is_on_local_mounts(&mounts, "/var/lib/app"));
    cr_expect_not(path_is_on_local_mounts(&mounts, "/tank/app"));
}
