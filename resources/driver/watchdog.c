/* Uses the node's watchdog as disk protection: driver_arm_watchdog(). */
#include <poll.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/os/reset_mark.h"
#include "resources/driver/driver.h"
#include "resources/driver/private.h"
#include "resources/driver/program.h"
#include "resources/os/machine_kind.h"
#include "resources/os/reservations/tool.h"
#include "resources/os/watchdog_list.h"

enum { RETRY_MS = 100, RETRIES_MS = 20000, MODPROBE_MS = 20000, DRY_RUN_MS = 5000 };

/* Load softdog only when a disk needs it. Loaded at boot, it would also appear on nodes that never
 * asked for it, and could take /dev/watchdog from the hardware. The options override modprobe.d. */
static bool load_softdog(bool dry_run)
{
    const char *const argv[] = {"/sbin/modprobe", dry_run ? "-qn" : "-v", "softdog",
                                "nowayout=0",     "soft_noboot=0",        NULL};
    struct program_result result;

    program_run(&(struct program){.argv = argv,
                                  .limit_ms = dry_run ? DRY_RUN_MS : MODPROBE_MS,
                                  .progress = dry_run ? NULL : "modprobe softdog"},
                &result);
    return result.error == 0 && result.status == 0;
}

static const char *describe_softdog_failure(struct driver *d, const char *why)
{
    return arena_printf(&d->call, "%s, and `modprobe softdog` fails", why);
}

/* Return whether RuntimeWatchdogSec= is set: systemd then grabs the first watchdog to appear. */
static bool systemd_awaits_watchdog(struct driver *d)
{
    const char *const argv[] = {"systemctl", "show", "--value", "-p", "RuntimeWatchdogUSec", NULL};
    struct tool_output r = tool_capture(argv, DRY_RUN_MS / 2, &d->call);

    return r.status == 0 && r.output[0] >= '1' && r.output[0] <= '9';
}

static const char *why_watchdog_would_not_arm(struct driver *d)
{
    const char *name = value_text_or(d->question, "self_fence", SIZE_MAX, "auto");
    const char *device = value_text_or(d->question, "watchdog", SIZE_MAX, NULL);
    enum self_fence how = SELF_FENCE_NONE;
    struct watchdog_list list;

    self_fence_parse(name, &how);
    watchdog_list("", how, device, reset_mark_is_set(d->dir), &list);
    bool needs_softdog = list.count > 0 ? list.entries[0].is_softdog : list.softdog_helps;
    if (needs_softdog && !list.has_hardware && systemd_awaits_watchdog(d))
        return "systemd would claim the softdog watchdog (remove RuntimeWatchdogSec= from "
               "system.conf)";
    if (list.count > 0)
        return NULL;
    if (list.softdog_helps)
        return load_softdog(true) ? NULL : describe_softdog_failure(d, list.why);
    return arena_printf(&d->call, "%s", list.why);
}

/* Retry, so that a late lease renewal or a slow disk does not leave the run without a watchdog. */
static void request_watchdog(struct driver_reply *ret)
{
    uint64_t until_ms = clock_boot_ms() + RETRIES_MS;

    driver_ask_monitor(DRIVER_WATCHDOG, ret);
    if (ret->code == ERROR_RETRY)
        driver_progress(RETRIES_MS, "the node's watchdog");
    while (ret->code == ERROR_RETRY && clock_boot_ms() < until_ms) {
        poll(NULL, 0, RETRY_MS);
        driver_ask_monitor(DRIVER_WATCHDOG, ret);
    }
}

const char *driver_arm_watchdog(struct driver *d)
{
    static const char *const unfit[] = {
        [MACHINE_UNKNOWN] = "may be a virtual machine",
        [MACHINE_VIRTUAL] = "is a virtual machine",
        [MACHINE_CONTAINER] = "runs in a container",
    };
    enum machine_kind kind = machine_kind("");
    struct driver_reply reply;

    if (d->disk.fencing == DISK_FENCING_AUTO && kind != MACHINE_PHYSICAL)
        return arena_printf(&d->call, "%s %s", d->node, unfit[kind]);
    if (d->question != NULL)
        return why_watchdog_would_not_arm(d);
    request_watchdog(&reply);
    if (reply.code == ERROR_NOT_FOUND) {
        if (!load_softdog(false))
            return describe_softdog_failure(d, reply.text);
        request_watchdog(&reply);
    }
    return reply.code == 0 ? NULL : arena_printf(&d->call, "%s", reply.text);
}
