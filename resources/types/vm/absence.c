#include "resources/types/vm/absence.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/freezing.h"
#include "resources/types/vm/gate/gate.h"
#include "resources/types/vm/managed_save.h"
#include "resources/types/vm/record/recorder.h"
#include "resources/types/vm/watch.h"
#include "resources/types/vm/whereabouts.h"

enum {
    QUERY_MS = 1000,
    STARTING_POLL_MS = 100,
    STOPPED_POLL_MS = 500,
    SLOW_START_MS = 10000, /* A start by libvirt that takes this long raises a warning. */
    /* The holder of a lock may learn of it before the driver does, and stop the guest at once. */
    LOCK_DELAY_MS = 2000,
    /* After a revert to a snapshot of a guest that was off, its user has this long to start it. */
    REVERT_WAIT_MS = 30000,
    /* A shutdown that follows a failed stop within this time counts as its effect. A guest that
     * installs updates may take hours. */
    LATE_STOP_MS = 24 * 3600 * 1000,
    /* A shutdown this soon after a lock may be one for which its holder has stopped waiting. */
    LATE_AFTER_LOCK_MS = 10 * 60 * 1000,
    JOB_BEFORE_UNLOCK_MS = 30000,
};

/* ------------------------------------------------------------------- markers */

/* Marker files in the monitor's directory carry what a driver has seen over to its replacement:
 * libvirt forgets a guest that has no definition. */
#define MARKER_STOPPED "stopped" /* A struct guest_stop, as three numbers. */
#define MARKER_ASKED "asked"     /* The time of absence_expect_late_stop(). */

struct guest_stop {
    enum stop_reason reason;
    uint64_t at_ms;
    bool was_locked; /* A client has held a lock since the stop, or shortly before it. */
};

static const char *marker_path(const struct guest *g, const char *kind)
{
    struct driver *d = g->driver;

    return arena_printf(&d->call, "%s/guest-%" PRIu64 ".%s", d->dir, d->id, kind);
}

/* The stop that the driver waits to see undone; `at_ms` is 0 if there is none. */
static struct guest_stop known_stop;
static uint64_t absent_since_ms;

static void store_known_stop(const struct guest *g)
{
    state_write_marker_text(marker_path(g, MARKER_STOPPED),
                            arena_printf(&g->driver->call, "%d %" PRIu64 " %d",
                                         (int)known_stop.reason, known_stop.at_ms,
                                         known_stop.was_locked));
}

static void load_known_stop(const struct guest *g)
{
    const char *text = file_read(marker_path(g, MARKER_STOPPED), &g->driver->call);
    char *at;

    if (text == NULL)
        return;
    unsigned long reason = strtoul(text, &at, 10);

    known_stop.reason = reason < STOP_REASONS ? (enum stop_reason)reason : STOPPED_UNKNOWN;
    known_stop.at_ms = strtoull(at, &at, 10);
    known_stop.was_locked = strtoul(at, NULL, 10) != 0;
}

void absence_expect_late_stop(const struct guest *g)
{
    if (!state_write_marker_text(marker_path(g, MARKER_ASKED),
                                 arena_printf(&g->driver->call, "%" PRIu64, clock_boot_ms())))
        driver_log("cannot write %s: %s; if the guest shuts down late, it stays off",
                   marker_path(g, MARKER_ASKED), strerror(errno));
}

static bool is_late_stop(const struct guest *g)
{
    const char *text = file_read(marker_path(g, MARKER_ASKED), &g->driver->call);

    return text != NULL && known_stop.at_ms - strtoull(text, NULL, 10) < LATE_STOP_MS &&
           (known_stop.reason == STOPPED_SHUT_DOWN || known_stop.reason == STOPPED_SAVED);
}

void absence_reset(const struct guest *g)
{
    known_stop = (struct guest_stop){0};
    absent_since_ms = 0;
    unlink(marker_path(g, MARKER_STOPPED));
    unlink(marker_path(g, MARKER_ASKED));
}

/* ------------------------------------------------------ why the guest stopped */

/* Ask libvirt why the guest is off, after its event was missed. libvirt gives one reason for a
 * panic and for the death of qemu. */
static enum stop_reason query_stop_reason(struct guest *g)
{
    virConnectPtr connection = connection_get(QUERY_MS);
    char error[CONNECTION_ERROR_BYTES];
    int reason = VIR_DOMAIN_SHUTOFF_UNKNOWN;

    if (connection == NULL)
        return STOPPED_UNKNOWN;
    virConnectClose(connection);
    if (g->name == NULL || !guest_look_up(g, error) ||
        guest_state(g, &reason) != VIR_DOMAIN_SHUTOFF)
        reason = VIR_DOMAIN_SHUTOFF_UNKNOWN;
    guest_release_handles(g);
    switch (reason) {
    case VIR_DOMAIN_SHUTOFF_SHUTDOWN:
        return STOPPED_SHUT_DOWN;
    case VIR_DOMAIN_SHUTOFF_DESTROYED:
        return STOPPED_DESTROYED;
    case VIR_DOMAIN_SHUTOFF_SAVED:
        return STOPPED_SAVED;
    case VIR_DOMAIN_SHUTOFF_MIGRATED:
        return STOPPED_MIGRATED;
    case VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT:
        return STOPPED_REVERTED;
    default:
        return STOPPED_UNKNOWN;
    }
}

static enum stop_reason find_stop_reason(struct guest *g)
{
    enum stop_reason reason = watch_await_stop_reason();
    const char *unkept = recorder_store_final_state(g, reason == STOPPED_MIGRATED);

    if (unkept != NULL)
        driver_log("the guest has stopped; %s", unkept);
    return reason != STOPPED_UNKNOWN ? reason : query_stop_reason(g);
}

/* A lock that has ended with a job of libvirt was for a backup of the running guest. */
static bool shutdown_follows_lock(const struct guest *g)
{
    uint64_t ended_ms = driver_client_lock_ended_ms();
    bool had_job = g->job_seen_ms != 0 && ended_ms < g->job_seen_ms + JOB_BEFORE_UNLOCK_MS;

    return known_stop.reason == STOPPED_SHUT_DOWN && ended_ms != 0 && !had_job &&
           known_stop.at_ms < ended_ms + LATE_AFTER_LOCK_MS;
}

static void update_known_stop(struct guest *g)
{
    if (known_stop.at_ms == 0)
        load_known_stop(g);
    if (known_stop.at_ms != 0 && (known_stop.was_locked || !driver_has_client_lock()))
        return;
    if (known_stop.at_ms == 0) {
        known_stop.reason = find_stop_reason(g);
        known_stop.at_ms = clock_boot_ms();
        if (known_stop.reason == STOPPED_SAVED)
            managed_save_stamp_disks(g);
    }
    known_stop.was_locked = driver_has_client_lock() || shutdown_follows_lock(g);
    store_known_stop(g);
}

/* Describe a stop that another program may undo; NULL: the guest has crashed or runs elsewhere. */
static const char *describe_planned_stop(enum stop_reason reason)
{
    static const char *const texts[STOP_REASONS] = {
        [STOPPED_SHUT_DOWN] = "was shut down",
        [STOPPED_DESTROYED] = "was destroyed through libvirt",
        [STOPPED_SAVED] = "was saved through libvirt",
        [STOPPED_REVERTED] = "was stopped for a snapshot through libvirt",
        [STOPPED_REBOOTED] = "was stopped for a reboot",
    };

    return texts[reason];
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

static enum driver_outcome report_guest_stop(const struct guest *g)
{
    enum stop_reason reason = known_stop.reason;
    const char *planned = describe_planned_stop(reason);

    if (reason == STOPPED_UNKNOWN || reason == STOPPED_DIED)
        return report_qemu_death(g);
    if (reason == STOPPED_PANICKED)
        return driver_fail(ERROR_RESOURCE_FAILED, "the guest has panicked; see its console");
    if (reason == STOPPED_SIGNALLED)
        return driver_fail(ERROR_RESOURCE_FAILED,
                           "qemu was terminated by a signal from the host, such as SIGTERM");
    /* A guest that somebody has migrated away runs elsewhere: a restart would double it. */
    if (reason == STOPPED_MIGRATED)
        return driver_set_answer(
            DRIVER_ENDED, 0,
            "the guest was migrated through libvirt, not by the cluster; stop it on "
            "the other host before it comes online here");
    if (is_late_stop(g))
        return driver_fail(ERROR_RESTART_APPLICATION,
                           "the guest has stopped late, after the stop that asked for it had "
                           "failed; raise %s",
                           reason == STOPPED_SAVED ? "TransferTimeout" : "StopTimeout");
    if (known_stop.was_locked || reason == STOPPED_REVERTED || reason == STOPPED_REBOOTED)
        return driver_fail(ERROR_RESTART_APPLICATION, "the guest %s%s, and was not started again",
                           planned, known_stop.was_locked ? " under a lock" : "");
    if (reason != STOPPED_SHUT_DOWN)
        return driver_fail(ERROR_RESOURCE_FAILED, "the guest %s, not by the cluster", planned);
    if (driver_number(g->driver, "ShutdownAction") == 0)
        return driver_set_answer(DRIVER_ENDED, 0, "the guest has shut itself down");
    return driver_fail(ERROR_RESOURCE_FAILED,
                       "the guest has shut itself down, and ShutdownAction is fail");
}

/* ------------------------------------------------------------------- waiting */

static void await_start_by_libvirt(void)
{
    /* In maintenance, an administrator may start the guest and stop its resource right after. */
    if (!driver_in_maintenance())
        driver_report_locked("libvirt is running a snapshot revert or a start of the guest");
    if (clock_boot_ms() - absent_since_ms >= SLOW_START_MS)
        driver_report_notice(TOPIC_STALLED, NOTICE_WARNING,
                             "the guest is not running, and libvirt is starting it or does not "
                             "answer; restart libvirtd if it hangs");
    driver_schedule_wakeup(STARTING_POLL_MS);
}

/* Get how long a program that holds no lock may take to bring the guest back after its job. A boot
 * would make the memory of a saved guest useless, so that wait is long. */
static uint32_t job_patience_ms(const struct guest *g)
{
    if (known_stop.reason == STOPPED_SAVED && !is_late_stop(g))
        return driver_number(g->driver, "TransferTimeout");
    return known_stop.reason == STOPPED_REVERTED || known_stop.reason == STOPPED_REBOOTED
               ? REVERT_WAIT_MS
               : 0;
}

/* Return whether the program that has stopped the guest may still start it again. If so, show that
 * the guest is not running. */
static bool await_start_by_other_program(const struct guest *g)
{
    struct driver *d = g->driver;
    const char *planned = describe_planned_stop(known_stop.reason), *lock = NULL;
    uint64_t waited_ms = clock_boot_ms() - known_stop.at_ms;

    if (planned == NULL || driver_in_maintenance())
        return false;
    if (driver_has_client_lock()) {
        driver_report_notice(TOPIC_STALLED, NOTICE_WARNING,
                             "the guest %s under a lock, and is not running; Holdfast starts it "
                             "when the lock ends, unless the lock's holder has done so",
                             planned);
    } else if (waited_ms < job_patience_ms(g)) {
        lock = arena_printf(&d->call, "the guest %s, and is expected back", planned);
        driver_report_notice(TOPIC_STALLED, NOTICE_WARNING,
                             "the guest %s, and is not running; restore or start it on this node "
                             "within %" PRIu32 " s, or Holdfast starts it; to do that now, run "
                             "holdfast resource restart --ignore-locked %s",
                             planned, job_patience_ms(g) / 1000, shell_operand(d->resource).text);
    } else if (waited_ms >= LOCK_DELAY_MS) {
        return false;
    }
    driver_report_locked(lock);
    driver_schedule_wakeup(STOPPED_POLL_MS);
    return true;
}

/* ---------------------------------------------------------------- the absence */

bool absence_is_recorded(const struct guest *g)
{
    struct hold undo;

    return holds_find(g->driver->holds, HOLD_UNDO, &undo) && undo.undo.note == UNDO_FOREIGN_START;
}

bool absence_is_due_to_save(const struct guest *g)
{
    if (known_stop.at_ms == 0)
        load_known_stop(g);
    return known_stop.reason == STOPPED_SAVED;
}

static void record_absence(struct guest *g)
{
    guest_add_undo_record(g, UNDO_FOREIGN_START);
    if (absent_since_ms != 0)
        return;
    absent_since_ms = clock_boot_ms();
    driver_unwatch_fd(g->qemu.fd);
    driver_report_pid(0);
    driver_report_suspendable(SUSPEND_NEVER, "another program may start the guest");
    guest_release_cgroup(g);
}

/* The markers go first: without the cleanup record, nothing would show that they are out of date.
 */
void absence_end(const struct guest *g)
{
    absence_reset(g);
    holds_drop(g->driver->holds, HOLD_UNDO);
    driver_drop_notice(TOPIC_STALLED);
    driver_log("took over the guest, which another program has started");
}

bool absence_adopt_guest(struct guest *g)
{
    if (!guest_adopt_new_process(g))
        return false;
    absence_end(g);
    return true;
}

/* Return whether this resource is the one that must account for the guest. */
static bool claim_guest(struct guest *g)
{
    return g->uri != NULL && guest_resolve_name(g) == DRIVER_DONE &&
           (guest_lock_name(g) || errno != EWOULDBLOCK);
}

enum driver_outcome absence_poll(struct guest *g)
{
    bool is_ours = claim_guest(g);

    gate_permit_starts(g);
    if (is_ours)
        record_absence(g);
    enum whereabouts found = is_ours ? whereabouts_find(g, QUERY_MS) : GUEST_GONE;

    if (found == GUEST_PRESENT && absence_adopt_guest(g))
        return DRIVER_DONE;
    if (found != GUEST_GONE) {
        await_start_by_libvirt();
        return DRIVER_DONE;
    }
    update_known_stop(g);
    if (is_ours && await_start_by_other_program(g))
        return DRIVER_DONE;
    bool is_saved = is_ours && !driver_in_maintenance() && known_stop.reason == STOPPED_SAVED &&
                    managed_save_take_over(g);

    /* In maintenance the resource stays online, and an administrator may yet start the guest. */
    if (is_ours && !driver_in_maintenance() && whereabouts_find(g, QUERY_MS) == GUEST_GONE)
        holds_drop(g->driver->holds, HOLD_UNDO);
    driver_report_locked(NULL);
    driver_drop_notice(TOPIC_STALLED);
    if (is_saved)
        return driver_fail(ERROR_RESTART_APPLICATION,
                           "the guest was saved through libvirt, and was not started again");
    return report_guest_stop(g);
}

void absence_confirm_stop(struct guest *g)
{
    int holds = g->driver->holds;

    if (!holds_find(holds, HOLD_PROCESS, NULL) ||
        (holds_find(holds, HOLD_UNDO, NULL) && !absence_is_recorded(g)) || !claim_guest(g))
        return;
    if (whereabouts_find(g, QUERY_MS) == GUEST_GONE)
        holds_drop(holds, HOLD_UNDO);
    else
        guest_add_undo_record(g, UNDO_FOREIGN_START);
}

void absence_clean_up(struct guest *g)
{
    uint64_t until_ms = clock_boot_ms() + UNDO_LIMIT_MS / 2;
    /* Do not kill a guest that another resource manages. */
    bool is_done = !claim_guest(g);

    while (!is_done && clock_boot_ms() < until_ms) {
        guest_kill_process(g);
        is_done = whereabouts_find(g, STARTING_POLL_MS) == GUEST_GONE;
        if (!is_done)
            poll(NULL, 0, STARTING_POLL_MS / 10);
    }
    if (is_done)
        holds_drop(g->driver->holds, HOLD_UNDO);
    else
        driver_log("libvirtd may still be starting guest %s; restart libvirtd if it hangs",
                   g->name);
}
