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
#include "resources/types/vm/keeper.h"
#include "resources/types/vm/watch.h"

/* Get the guest; once in each call. */
static struct guest *guest_of(struct driver *d)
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
static enum ending ask_for_ending(struct guest *g)
{
    virConnectPtr connection = connection_get(1000);
    char error[CONNECTION_ERROR_BYTES];
    int reason = VIR_DOMAIN_SHUTOFF_UNKNOWN;

    if (connection == NULL)
        return ENDING_UNKNOWN;
    virConnectClose(connection);
    if (guest_identify(g) != DRIVER_DONE || !guest_look_up(g, error) ||
        guest_state(g, &reason) != VIR_DOMAIN_SHUTOFF)
        reason = VIR_DOMAIN_SHUTOFF_UNKNOWN;
    guest_end_call(g);
    if (reason == VIR_DOMAIN_SHUTOFF_SHUTDOWN)
        return ENDING_SHUT_DOWN;
    return reason == VIR_DOMAIN_SHUTOFF_DESTROYED ? ENDING_DESTROYED : ENDING_UNKNOWN;
}

static enum driver_outcome report_death(const struct guest *g)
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

/* Get the file that says that the guest was migrated away in maintenance. Another driver decides
 * when the maintenance ends, and libvirt has forgotten the guest by then. */
static const char *migration_file(struct driver *d)
{
    return arena_printf(&d->call, "%s/guest-%" PRIu64 ".migrated", d->dir, d->id);
}

static enum driver_outcome report_ending(struct guest *g)
{
    static const char *const failures[] = {
        [ENDING_SHUT_DOWN] = "the guest has shut itself down, and ShutdownAction is fail",
        [ENDING_SIGNALLED] = "qemu was terminated by a signal from the host, such as SIGTERM",
        [ENDING_DESTROYED] = "the guest was destroyed through libvirt, not by the cluster",
        [ENDING_PANICKED] = "the guest has panicked; see its console",
        [ENDING_SAVED] = "the guest was saved through libvirt, not by the cluster",
    };
    enum ending ending = watch_ending();
    const char *unkept = keeper_finish(g);

    if (unkept != NULL)
        driver_log("the guest has stopped; %s", unkept);
    if (ending == ENDING_MIGRATED && driver_in_maintenance())
        file_write(migration_file(g->driver), "");
    if (ending == ENDING_UNKNOWN && access(migration_file(g->driver), F_OK) == 0)
        ending = ENDING_MIGRATED;
    if (ending == ENDING_UNKNOWN)
        ending = ask_for_ending(g);
    if (ending == ENDING_UNKNOWN || ending == ENDING_DIED)
        return report_death(g);
    /* A guest that somebody has migrated away runs elsewhere: a restart would double it. */
    if (ending == ENDING_MIGRATED)
        return driver_say(DRIVER_ENDED, 0,
                          "the guest was migrated through libvirt, not by the cluster; stop it on "
                          "the other host before it comes online here");
    if (ending == ENDING_SHUT_DOWN && driver_number(g->driver, "ShutdownAction") == 0)
        return driver_say(DRIVER_ENDED, 0, "the guest has shut itself down");
    return driver_fail(ERROR_RESOURCE_FAILED, "%s", failures[ending]);
}

static void report_standstill(enum standstill standstill)
{
    if (standstill == STANDSTILL_PAUSED)
        driver_report_notice(
            TOPIC_STANDSTILL, NOTICE_WARNING,
            "the guest is paused; virsh resume resumes it, as does a move or a restart");
    else if (standstill == STANDSTILL_ASLEEP)
        driver_report_notice(
            TOPIC_STANDSTILL, NOTICE_WARNING,
            "the guest is asleep (suspended to memory); virsh dompmwakeup wakes it");
    else if (standstill != STANDSTILL_UNKNOWN)
        driver_drop_notice(TOPIC_STANDSTILL);
}

static enum driver_outcome vm_look(struct driver *d)
{
    static enum health told = HEALTH_UNKNOWN;
    struct guest *g = guest_of(d);
    enum health health;

    jobs_report(g);
    if (qemu_has_ended(&g->qemu, 0)) {
        freezing_release(g);
        if (driver_in_maintenance())
            guest_expect_restart(g);
        return report_ending(g);
    }
    health = watch_health();
    report_standstill(watch_standstill());
    keeper_start(g);
    keeper_report(g);
    if (health == HEALTH_PANICKED)
        return driver_fail(ERROR_RESOURCE_FAILED, "the guest has panicked; see its console");
    if (health == told)
        return DRIVER_DONE;
    told = health;
    if (health == HEALTH_SILENT)
        driver_report_embedded(true, "the guest agent has not answered within HeartbeatTimeout");
    else if (health == HEALTH_NO_DISK)
        driver_report_embedded(
            true, "the guest is paused after a disk error; fix the storage, then run virsh resume");
    else
        driver_report_embedded(false, "the guest has recovered");
    return DRIVER_DONE;
}

static enum driver_outcome vm_find(struct driver *d)
{
    struct guest *g = guest_of(d);

    if (g->qemu.fd < 0 && guest_find_restarted(g)) {
        unlink(migration_file(d));
        driver_log("took over the guest, which was started manually");
    }
    guest_end_call(g);
    return vm_look(d);
}

static enum driver_outcome vm_could_start(struct driver *d)
{
    struct guest *g = guest_of(d);
    enum driver_outcome outcome = guest_could_start(g);

    guest_end_call(g);
    return outcome;
}

static enum driver_outcome vm_probe(struct driver *d, enum presence *ret)
{
    return guest_probe(guest_of(d), ret);
}

/* A health check would destroy a guest that is only paused, as for a snapshot. */
static enum driver_outcome vm_check(struct driver *d, bool thorough)
{
    enum standstill standstill = watch_standstill();

    (void)thorough;
    if (standstill != STANDSTILL_NONE && standstill != STANDSTILL_UNKNOWN)
        driver_report_unproved();
    return vm_look(d);
}

static enum driver_outcome vm_online(struct driver *d)
{
    struct guest *g = guest_of(d);
    enum driver_outcome outcome = guest_start(g);

    if (outcome == DRIVER_DONE) /* An adopted guest may have a job already. */
        jobs_report(g);
    unlink(migration_file(d));
    driver_log_answer();
    guest_end_call(g);
    return outcome;
}

static enum driver_outcome vm_offline(struct driver *d)
{
    struct guest *g = guest_of(d);
    enum driver_outcome outcome = guest_stop(g);

    if (outcome == DRIVER_STAYS_ONLINE)
        jobs_report(g);
    freezing_release(g);
    driver_log_answer();
    guest_end_call(g);
    return outcome;
}

static void vm_clean_up(struct driver *d)
{
    if (holds_find(d->holds, HOLD_UNDO, NULL))
        guest_undo_start(guest_of(d));
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = vm_online,
        .find = vm_find,
        .offline = vm_offline,
        .check = vm_check,
        .wake = vm_look,
        .clean_up = vm_clean_up,
        .could_start = vm_could_start,
        .probe = vm_probe,
        .release = driver_release_as_is,
    };

    return driver_main(argc, argv, &ops);
}
