/* The driver of "Virtual Machine", and how it monitors a guest that is online. The guest is alive
 * while its process is: a libvirtd that hangs or restarts is no failure. See guest.h. */
#include "base/error.h"
#include "resources/types/vm/absence.h"
#include "resources/types/vm/checks/summary.h"
#include "resources/types/vm/freezing.h"
#include "resources/types/vm/gate/gate.h"
#include "resources/types/vm/guest.h"
#include "resources/types/vm/jobs.h"
#include "resources/types/vm/record/recorder.h"
#include "resources/types/vm/watch.h"

/* Get the process's guest state, initialized on first use. Call this once per driver call. */
static struct guest *get_or_init_guest(struct driver *d)
{
    static struct guest guest;

    if (guest.driver == NULL)
        guest_init(&guest, d);
    else
        guest.has_answered = true;
    return &guest;
}

static void report_pause_state(enum pause_state pause_state)
{
    if (pause_state == PAUSE_MANUAL)
        driver_report_notice(
            TOPIC_STALLED, NOTICE_WARNING,
            "the guest is paused; virsh resume resumes it, as does a move or a restart");
    else if (pause_state == PAUSE_ASLEEP)
        driver_report_notice(
            TOPIC_STALLED, NOTICE_WARNING,
            "the guest is asleep (suspended to memory); virsh dompmwakeup wakes it");
    else if (pause_state != PAUSE_UNKNOWN)
        driver_drop_notice(TOPIC_STALLED);
}

static enum driver_outcome vm_poll(struct driver *d)
{
    static enum health reported = HEALTH_UNKNOWN;
    struct guest *g = get_or_init_guest(d);
    enum health health;

    gate_permit_starts(g);
    jobs_clear_wakeup();
    recorder_clear_wakeup();
    watch_clear_wakeup();
    if (qemu_has_exited(&g->qemu, 0)) {
        enum driver_outcome outcome = absence_poll(g);

        guest_release_handles(g);
        if (outcome != DRIVER_DONE || qemu_has_exited(&g->qemu, 0))
            return outcome;
    } else if (absence_is_recorded(g)) {
        absence_end(g);
    }
    jobs_lock_resource_if_busy(g);
    health = watch_get_health();
    report_pause_state(watch_get_pause_state());
    recorder_start(g);
    recorder_report_notices(g);
    if (health == HEALTH_PANICKED)
        return driver_fail(ERROR_RESOURCE_FAILED, "the guest has panicked; see its console");
    if (health == reported)
        return DRIVER_DONE;
    reported = health;
    if (health == HEALTH_SILENT)
        driver_report_embedded_failure(true,
                                       "the guest agent has not answered within HeartbeatTimeout");
    else if (health == HEALTH_NO_DISK)
        driver_report_embedded_failure(
            true, "the guest is paused after a disk error; fix the storage, then run virsh resume");
    else
        driver_report_embedded_failure(false, "the guest has recovered");
    return DRIVER_DONE;
}

static enum driver_outcome vm_could_start(struct driver *d)
{
    struct guest *g = get_or_init_guest(d);
    enum driver_outcome outcome = guest_could_start(g);

    guest_release_handles(g);
    return outcome;
}

static enum driver_outcome vm_probe(struct driver *d, enum presence *ret)
{
    return guest_probe(get_or_init_guest(d), ret);
}

/* Skip the user's health checks while the guest is paused, or another program has stopped it: their
 * failure would destroy it. */
static enum driver_outcome vm_check(struct driver *d, bool thorough)
{
    enum driver_outcome outcome = vm_poll(d);
    enum pause_state pause_state = watch_get_pause_state();

    (void)thorough;
    if (qemu_has_exited(&get_or_init_guest(d)->qemu, 0) ||
        (pause_state != PAUSE_NONE && pause_state != PAUSE_UNKNOWN))
        driver_report_readiness_unknown();
    return outcome;
}

static enum driver_outcome vm_online(struct driver *d)
{
    struct guest *g = get_or_init_guest(d);
    enum driver_outcome outcome = guest_start(g);

    if (outcome == DRIVER_DONE) /* An adopted guest may have a libvirt job already. */
        jobs_lock_resource_if_busy(g);
    if (outcome == DRIVER_DONE)
        gate_remove_ticket(g);
    absence_reset(g);
    driver_log_answer();
    guest_release_handles(g);
    return outcome;
}

static enum driver_outcome vm_offline(struct driver *d)
{
    struct guest *g = get_or_init_guest(d);
    enum driver_outcome outcome = guest_stop(g);

    if (outcome == DRIVER_STAYS_ONLINE)
        jobs_lock_resource_if_busy(g);
    else
        absence_confirm_stop(g);
    if (outcome == DRIVER_STAYS_ONLINE)
        gate_remove_ticket(g);
    guest_release_cgroup(g);
    driver_log_answer();
    guest_release_handles(g);
    return outcome;
}

static void vm_clean_up(struct driver *d)
{
    if (!holds_find(d->holds, HOLD_UNDO, NULL))
        return;
    struct guest *g = get_or_init_guest(d);

    if (absence_is_recorded(g))
        absence_clean_up(g);
    else
        guest_undo_start(g);
}

static int vm_command(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "summarize") == 0)
        return summary_run_command();
    return gate_run_command(argc, argv);
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = vm_online,
        .find = vm_poll,
        .offline = vm_offline,
        .check = vm_check,
        .wake = vm_poll,
        .clean_up = vm_clean_up,
        .could_start = vm_could_start,
        .probe = vm_probe,
        .release = driver_release_noop,
        .command = vm_command,
    };

    return driver_main(argc, argv, &ops);
}
