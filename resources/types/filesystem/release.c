#include "resources/types/filesystem/release.h"

#include <poll.h>
#include <signal.h>

#include "base/error.h"
#include "resources/guardian/cleanup/mount.h"
#include "resources/types/filesystem/mounting.h"

enum { RELEASE_WAIT_MS = 10000 }; /* Time for killed processes to exit and release the mount. */

void sleep_with_backoff(int *pause_ms)
{
    poll(NULL, 0, *pause_ms);
    *pause_ms += *pause_ms < PAUSE_MS_MAX ? *pause_ms / 4 : 0;
}

static enum driver_outcome fail_as_busy(struct driver *d, const struct hold *hold,
                                        const struct mount_users *users)
{
    return driver_fail(ERROR_BUSY,
                       "%s cannot be unmounted: %s; release the file system, or reboot the node",
                       hold->path, mount_users_describe_busy(users, &d->call));
}

enum driver_outcome release_mount(struct driver *d, const struct hold *hold, uint32_t grace_ms)
{
    struct mount_users users = hold_mount_signal_users(hold, SIGTERM);
    uint64_t end_ms = driver_clock_ms() + grace_ms;
    int pause_ms = PAUSE_MS;

    if (users.count > 0) {
        driver_progress(grace_ms, "processes that use %s, such as %d", hold->path, (int)users.one);
        driver_log("sent SIGTERM to the processes that use %s (%zu in all, such as PID %d)",
                   hold->path, users.count, (int)users.one);
    }
    while (users.count > 0 && driver_clock_ms() < end_ms) {
        sleep_with_backoff(&pause_ms);
        users = hold_mount_signal_users(hold, 0);
    }
    driver_progress(UNLIMITED_MS, "the unmount of %s", hold->path);
    if (users.count > 0)
        users = hold_mount_signal_users(hold, SIGKILL);
    hold_mount_flush(hold);
    end_ms = driver_clock_ms() + RELEASE_WAIT_MS;
    for (pause_ms = PAUSE_MS; users.count > 0 || !hold_mount_unmount(hold);) {
        if (driver_clock_ms() >= end_ms) {
            hold_mount_flush(hold); /* The guardian shuts the file system down next. */
            return fail_as_busy(d, hold, &users);
        }
        if (pause_ms > PAUSE_MS && hold_mount_kill_users_and_unmount(hold))
            break;
        sleep_with_backoff(&pause_ms);
        users = hold_mount_signal_users(hold, SIGKILL);
    }
    return DRIVER_DONE;
}
