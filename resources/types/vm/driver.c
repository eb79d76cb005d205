/* The driver of "Virtual Machine", and how it monitors a guest that is online. The guest is alive
 * while its process is: a libvirtd that hangs or restarts is no failure. See guest.h. */
#include <inttypes.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/freezing.h"
#include "resources/types/vm/guest.h"
#include "resources/types/vm/jobs.h"
#include "resources/types/vm/recorder.h"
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

/* Ask libvirt why the guest is off, after its event was missed. libvirt forgets a guest that has
 * no definition, and gives one reason for a panic and for the death of qemu. */
static enum stop_reason query_stop_reason(struct guest *g)
{
    virConnectPtr connection = connection_get(1000);
    char error[CONNECTION_ERROR_BYTES];
    int reason = VIR_DOMAIN_SHUTOFF_UNKNOWN;

    if (connection == NULL)
        return STOPPED_UNKNOWN;
    virConnectClose(connection);
    if (guest_resolve_name(g) != DRIVER_DONE || !guest_look_up(g, error) ||
        guest_state(g, &reason) != VIR_DOMAIN_SHUTOFF)
        reason = VIR_DOMAIN_SHUTOFF_UNKNOWN;
    guest_release_handles(g);
    if (reason == VIR_DOMAIN_SHUTOFF_SHUTDOWN)
        return STOPPED_SHUT_DOWN;
    return reason == VIR_DOMAIN_SHUTOFF_DESTROYED ? STOPPED_DESTROYED : STOPPED_UNKNOWN;
}

static enum driver_outcome report_qemu_death(const struct guest *g)
{
    int status;

    if (!qemu_wait_status(&g->qemu, &status))
        return driver_fail(ERROR_PROCESS_ABORTED,
                           "qemu has crashed or was killed; see libvirt's log of the guest");
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
        return driver_fail(ERROR_PROCESS_ABORTED,
                           "qemu was killed by SIGKILL; see whether the node ran out of memory");
    if (WIFSIGNALED(status))
        return driver_fail(ERROR_PROCESS_ABORTED,
                           "qemu has crashed with signal %d; see libvirt's log of the guest",
                           WTERMSIG(status));
    return driver_fail(ERROR_PROCESS_ABORTED,
                       "qemu exited with status %d; see libvirt's log of the guest",
                       WEXITSTATUS(status));
}

/* Get the marker file that says that the guest was migrated away in maintenance mode. A later
 * driver process needs it when the maintenance ends, after libvirt has forgotten the guest. */
static const char *migration_marker_path(struct driver *d)
{
    return arena_printf(&d->call, "%s/guest-%" PRIu64 ".migrated", d->dir, d->id);
}

static enum driver_outcome report_guest_stop(struct guest *g)
{
    static const char *const failures[] = {
        [STOPPED_SHUT_DOWN] = "the guest has shut itself down, and ShutdownAction is fail",
        [STOPPED_SIGNALLED] = "qemu was terminated by a signal from the host, such as SIGTERM",
        [STOPPED_DESTROYED] = "the guest was destroyed through libvirt, not by the cluster",
        [STOPPED_PANICKED] = "the guest has panicked; see its console",
        [STOPPED_SAVED] = "the guest was saved through libvirt, not by the cluster",
    };
    enum stop_reason stop_reason = watch_await_stop_reason();
    const char *unkept = recorder_store_final_state(g);

    if (unkept != NULL)
        driver_log("the guest has stopped; %s", unkept);
    if (stop_reason == STOPPED_MIGRATED && driver_in_maintenance())
        file_write(migration_marker_path(g->driver), "");
    if (stop_reason == STOPPED_UNKNOWN && access(migration_marker_path(g->driver), F_OK) == 0)
        stop_reason = STOPPED_MIGRATED;
    if (stop_reason == STOPPED_UNKNOWN)
        stop_reason = query_stop_reason(g);
    if (stop_reason == STOPPED_UNKNOWN || stop_reason == STOPPED_DIED)
        return report_qemu_death(g);
    /* A guest that somebody has migrated away runs elsewhere: a restart would double it. */
    if (stop_reason == STOPPED_MIGRATED)
        return driver_set_answer(
            DRIVER_ENDED, 0,
            "the guest was migrated through libvirt, not by the cluster; stop it on "
            "the other host before it comes online here");
    if (stop_reason == STOPPED_SHUT_DOWN && driver_number(g->driver, "ShutdownAction") == 0)
        return driver_set_answer(DRIVER_ENDED, 0, "the guest has shut itself down");
    return driver_fail(ERROR_RESOURCE_FAILED, "%s", failures[stop_reason]);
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

    jobs_lock_resource_if_busy(g);
    if (qemu_has_exited(&g->qemu, 0)) {
        guest_release_cgroup(g);
        if (driver_in_maintenance())
            guest_expect_manual_start(g);
        return report_guest_stop(g);
    }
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

static enum driver_outcome vm_resume_managing(struct driver *d)
{
    struct guest *g = get_or_init_guest(d);

    if (g->qemu.fd < 0 && guest_adopt_manual_start(g)) {
        unlink(migration_marker_path(d));
        driver_log("took over the guest, which was started manually");
    }
    guest_release_handles(g);
    return vm_poll(d);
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

/* Skip the user's health checks while the guest is paused: their failure would destroy it. */
static enum driver_outcome vm_check(struct driver *d, bool thorough)
{
    enum pause_state pause_state = watch_get_pause_state();

    (void)thorough;
    if (pause_state != PAUSE_NONE && pause_state != PAUSE_UNKNOWN)
        driver_report_readiness_unknown();
    return vm_poll(d);
}

static enum driver_outcome vm_online(struct driver *d)
{
    struct guest *g = get_or_init_guest(d);
    enum driver_outcome outcome = guest_start(g);

    if (outcome == DRIVER_DONE) /* An adopted guest may have a libvirt job already. */
        jobs_lock_resource_if_busy(g);
    unlink(migration_marker_path(d));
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
    guest_release_cgroup(g);
    driver_log_answer();
    guest_release_handles(g);
    return outcome;
}

static void vm_clean_up(struct driver *d)
{
    if (holds_find(d->holds, HOLD_UNDO, NULL))
        guest_undo_start(get_or_init_guest(d));
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = vm_online,
        .find = vm_resume_managing,
        .offline = vm_offline,
        .check = vm_check,
        .wake = vm_poll,
        .clean_up = vm_clean_up,
        .could_start = vm_could_start,
        .probe = vm_probe,
        .release = driver_release_noop,
    };

    return driver_main(argc, argv, &ops);
}
