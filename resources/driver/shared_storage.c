#include "resources/driver/shared_storage.h"

#include "resources/holds/mount_table.h"

struct suspendability shared_storage_rate(pid_t pid, struct arena *a)
{
    const char *point = mount_table_shared_storage(pid, a);

    if (point == NULL)
        return (struct suspendability){SUSPEND_BY_DEFAULT, NULL};
    return (struct suspendability){
        SUSPEND_ON_REQUEST,
        arena_printf(a, "it may have locks and unwritten data on the shared file system %s",
                     point)};
}
