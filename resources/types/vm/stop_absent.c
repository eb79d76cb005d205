/* Stops a resource whose guest another program has stopped, or is starting again (absence.h). */
#include <poll.h>

#include "base/error.h"
#include "resources/schema/given_vm.h"
#include "resources/types/vm/absence.h"
#include "resources/types/vm/gate/gate.h"
#include "resources/types/vm/jobs.h"
#include "resources/types/vm/managed_save.h"
#include "resources/types/vm/stop.h"
#include "resources/types/vm/whereabouts.h"

static bool stop_turns_guest_off(struct guest *g)
{
    const struct driver *d = g->driver;

    if (stop_has_instructions(d))
        return d->instruction->uint == ACTION_TURN_OFF;
    return latest_numeric_property(g, "OfflineAction") == ACTION_TURN_OFF &&
           !stop_prefers_migration(g);
}

static bool other_program_may_start_guest(const struct guest *g)
{
    enum start_phase phase = g->name != NULL ? jobs_read_start_phase(g) : START_UNKNOWN;

    return absence_is_recorded(g) || phase == START_UNDER_WAY ||
           (phase == START_POSSIBLE && qemu_has_exited(&g->qemu, 0));
}

/* Let libvirt finish a snapshot revert or a start, which cannot be aborted, and adopt the guest's
 * new process. Returns whether the guest runs. */
static bool await_foreign_start(struct guest *g)
{
    uint32_t limit_ms = stop_turns_guest_off(g) ? 0 : latest_numeric_property(g, "TransferTimeout");
    uint64_t since_ms = driver_clock_ms();
    enum whereabouts found;

    /* A stop may have replaced the driver that had the permit. */
    if (limit_ms != 0 && g->name != nullptr && guest_lock_name(g))
        gate_permit_starts(g);
    driver_progress(limit_ms, "libvirt to finish its start of the guest");
    while ((found = whereabouts_find(g, STEP_MS)) == GUEST_STARTING &&
           driver_clock_ms() - since_ms < limit_ms &&
           !unavoidable_stop_has_waited_enough(g->driver, driver_clock_ms() - since_ms))
        poll(NULL, 0, STEP_MS);
    return !qemu_has_exited(&g->qemu, 0) || (found == GUEST_PRESENT && absence_adopt_guest(g));
}

static enum driver_outcome report_stopped_by_other_program(struct guest *g)
{
    const struct driver *d = g->driver;
    bool keeps_memory = stop_has_instructions(d) && (d->instruction->uint == ACTION_SAVE ||
                                                     d->instruction->uint == ACTION_MIGRATE);

    if (g->name != nullptr && !stop_turns_guest_off(g) && managed_save_take_over(g))
        return driver_set_answer(
            DRIVER_DONE, stop_has_instructions(d) && !keeps_memory ? ERROR_INVALID_STATE : 0,
            "the guest was saved through libvirt; its next start resumes it");
    if (keeps_memory)
        return driver_deviate(ERROR_RESOURCE_NOT_ONLINE,
                              "the guest was not running any more, so its memory was not kept");
    if (!stop_turns_guest_off(g) && absence_is_due_to_save(g))
        return driver_deviate(
            ERROR_RESOURCE_NOT_ONLINE,
            "another program has saved the guest; its next start boots it without that memory");
    if (!stop_turns_guest_off(g) && whereabouts_find(g, STEP_MS * 10) != GUEST_GONE)
        return driver_deviate(
            ERROR_TIMEOUT, "the guest was turned off: libvirt has not finished its start in time");
    return driver_set_answer(DRIVER_DONE, 0, "the guest was not running any more");
}

bool stop_absent_guest(struct guest *g, enum driver_outcome *ret)
{
    if (!other_program_may_start_guest(g) || await_foreign_start(g))
        return false;
    *ret = report_stopped_by_other_program(g);
    return true;
}
