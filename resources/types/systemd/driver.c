/* The driver of "Generic Service". systemd starts and stops the unit, but is not needed to stop it:
 * the guardian kills the unit's cgroup (unit_cgroup.h), and the gate (gate.h) keeps it from coming
 * back. Only a unit that stays active without processes needs systemd, and has a HOLD_UNDO. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/mount_options.h"
#include "base/os/pidfd.h"
#include "resources/driver/secrets.h"
#include "resources/driver/standby_question.h"
#include "resources/types/systemd/adoption.h"
#include "resources/types/systemd/companions.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/given.h"
#include "resources/types/systemd/handover.h"
#include "resources/types/systemd/jobs.h"
#include "resources/types/systemd/journal.h"
#include "resources/types/systemd/parts.h"
#include "resources/types/systemd/refusal.h"
#include "resources/types/systemd/standby.h"
#include "resources/types/systemd/strays.h"
#include "resources/types/systemd/timer.h"
#include "resources/types/systemd/unit_cgroup.h"

enum {
    CONTACT_MS = 15000,  /* A systemd that is silent for this long is not asked to start a unit. */
    POLL_MS = 1000,      /* Time for an answer about a running unit, and between two polls. */
    STOP_POST_MS = 1000, /* Time for the ExecStopPost of a unit that has failed. */
    COMPANION_MS = 100,  /* Time between two polls of companions, which send no signals here. */
    BRIEF_MS = 300,      /* Time for an answer in a clean-up that may have nothing to do. */
    CRASH_JOURNAL_MS = 20,      /* Time for journald after a crash, whose recovery must not wait. */
    JOB_JOURNAL_MS = 500,       /* Time for journald after a failed start or stop. */
    EXTEND_AHEAD_MS = 20000,    /* A stop gets more time this long before its deadline. */
    UNIT_STOP_MS_MAX = 3600000, /* The longest TimeoutStopSec that counts; it may be infinite. */
};

enum { TOPIC_STRAY };

/* A process is the driver of one resource, so these are the state of the process. */
static struct manager manager = {.on_change = jobs_on_change, .is_job_relevant = parts_may_include};
static struct {
    bool reserved;
    bool is_ordered;   /* The order of the unit at a shutdown was checked. */
    bool silent;       /* systemd has not answered the last poll. */
    bool had_daemon;   /* A forking unit was seen with processes. */
    bool has_unheld;   /* A process that has left the cgroup could not be held. */
    bool restarts;     /* A job has taken the unit down, and is not over. */
    uint64_t since_ms; /* When the unit was first seen to stop; 0: it was not. */
    uint64_t stop_ms;  /* When stop_unit() last began. */
    uint32_t pid;
    int pid_fd; /* Readable once `pid` has exited; -1: none. */
} seen = {.pid_fd = -1};

static const char *unit_name(struct driver *d)
{
    return given_unit_name(driver_text(d, "ServiceName"), &d->call);
}

static bool find_own_undo(struct driver *d, struct hold *ret)
{
    for (unsigned at = 0; holds_next(d->holds, HOLD_UNDO, &at, ret);)
        if (ret->undo.note == UNDO_OF_UNIT)
            return true;
    return false;
}

static bool has_own_undo(struct driver *d)
{
    struct hold hold;

    return find_own_undo(d, &hold);
}

static int read_unit(struct driver *d, struct service *ret)
{
    int rc;

    manager.changed = false;
    rc = service_read(&manager, manager.unit[0] != '\0' ? manager.unit : unit_name(d), &d->call,
                      ret);
    if (rc == 0 && manager.unit[0] == '\0') {
        snprintf(manager.unit, sizeof manager.unit, "%s", ret->id);
        manager.changed = true; /* The unit's signals were not recognized until now. */
    }
    return rc;
}

static enum driver_outcome fail_call(struct driver *d, int rc, const char *verb)
{
    return driver_fail(rc == -ETIMEDOUT ? ERROR_SERVICE_REQUEST_TIMEOUT : ERROR_RESOURCE_FAILED,
                       "cannot %s %s: %s", verb, unit_name(d), manager.error);
}

/* ------------------------------------------------------------------ watching */

static void forget_main_process(void)
{
    if (seen.pid_fd < 0)
        return;
    driver_unwatch(seen.pid_fd);
    close(seen.pid_fd);
    seen.pid_fd = -1;
}

static void hold_strays(struct driver *d, const struct service *s, bool orphans)
{
    manager.scope_changed = false;
    pid_t unheld = strays_hold(d, &manager, s, orphans);
    seen.has_unheld = unheld != 0;
    if (unheld == 0)
        driver_drop_notice(TOPIC_STRAY);
    else
        driver_report_notice(
            TOPIC_STRAY, NOTICE_WARNING,
            "%s could run twice: too many of its processes have left its cgroup to "
            "be killed with it. Use User= or setpriv instead of su or sudo",
            s->id);
}

/* Keep the gate open in maintenance, and tie it afterwards or when a job was signalled. This needs
 * no answer from systemd. A new driver polls again once it knows the unit's name. */
static void update_gate_for_maintenance(struct driver *d)
{
    if (manager.unit[0] == '\0')
        return;
    if (driver_in_maintenance()) {
        manager.has_exited = false;
        if (!gate_open(d, manager.unit))
            driver_log("cannot permit manual starts: %s", strerror(errno));
    } else if (holds_find(d->holds, HOLD_PERMIT, NULL) &&
               (!manager.is_idle || gate_is_open(d, manager.unit))) {
        gate_tie_to_driver(d, manager.unit, true);
    }
}

/* Permit restarts while the unit is up. Once it is down with no job, only Holdfast starts it. */
static void update_gate_for_state(struct driver *d, const struct service *s)
{
    if (!manager.changed) /* Otherwise a signal may be newer than `s`. */
        manager.is_idle = service_is_idle(s);
    if (driver_in_maintenance() || (!service_is_up(s) && !holds_find(d->holds, HOLD_PERMIT, NULL)))
        return;
    gate_tie_to_driver(d, s->id, !manager.is_idle || !service_runs_command_after_kill(s));
    if (!service_is_up(s) && s->job == 0 && gate_close(d, s->id))
        holds_drop(d->holds, HOLD_PERMIT);
}

/* A service notifies twice in each WatchdogSec, so this outlasts the default SuspendTimeout. */
enum { LONG_WATCHDOG_US = 60 * 1000 * 1000 };

static const char *why_never_suspendable(const struct driver *d, const struct service *s,
                                         bool has_unheld_process)
{
    if (!service_is_up(s))
        return "the unit is not active";
    if (driver_in_maintenance())
        return "the unit may be started manually";
    if (parts_are_held(d))
        return "units with PartOf= or Requires= on it would keep running";
    if (holds_find(d->holds, HOLD_UNDO, NULL))
        return "only a stop command undoes the unit's start";
    if (has_unheld_process || holds_find(d->holds, HOLD_PROCESS, NULL))
        return "a process has left the unit's cgroup";
    return NULL;
}

static const char *why_only_on_request(const struct service *s)
{
    if (service_runs_command_after_kill(s))
        return "the unit's stop commands could run after another node has taken over";
    if (s->bound_by[0] != NULL) /* After a kill, systemd stops those units. */
        return "units with BindsTo= on it would keep running";
    if (s->delegate) /* cgroup_seal() leaves them where they are. */
        return "systemd could thaw the processes in the unit's own cgroups (Delegate=)";
    if (s->watchdog_us != 0 && s->watchdog_us < LONG_WATCHDOG_US)
        return "systemd would abort the frozen unit after its WatchdogSec";
    return NULL;
}

/* Report whether the unit may be suspended. The guardian freezes the unit's cgroup directly, so
 * systemd still regards the unit as running. systemd's own FreezeUnit needs a systemd that answers,
 * and can leave a unit that is killed while frozen unable to start. */
static void freezing_report_unit(struct driver *d, const struct service *s, bool has_unheld_process)
{
    struct suspendability r = {SUSPEND_NEVER, why_never_suspendable(d, s, has_unheld_process)};

    if (r.why == NULL)
        r = (struct suspendability){SUSPEND_ON_REQUEST, why_only_on_request(s)};
    if (r.why == NULL)
        r = shared_storage_rate(s->main_pid != 0 ? (pid_t)s->main_pid : getpid(), &d->call);
    driver_report_suspendable(r.rating, r.why);
}

/* For a thorough could_start(): warn of a WatchdogSec that a longer SuspendTimeout outlasts. */
static enum driver_outcome freezing_check_watchdog(const struct driver *d, const struct service *s)
{
    uint64_t safe_s = s->watchdog_us / 2 / 1000000;

    if (s->watchdog_us < LONG_WATCHDOG_US ||
        value_number(d->question, "suspend_ms") <= safe_s * 1000)
        return DRIVER_DONE;
    return driver_fail(ERROR_TIMEOUT,
                       STANDBY_RISK
                       "systemd may abort %s after %" PRIu64 " s of a suspension: "
                       "lower SuspendTimeout to that, or raise the unit's WatchdogSec=",
                       s->id, safe_s);
}

/* Watch the main process too: a systemd that hangs does not report its exit. */
static void track_unit_state(struct driver *d, const struct service *s)
{
    seen.reserved = seen.reserved || gate_reserve_unit(d, s->id);
    seen.had_daemon |= strcmp(s->type, "forking") == 0 && strcmp(s->sub_state, "running") == 0;
    bool has_restarted = seen.restarts && service_is_up(s);
    if (manager.scope_changed || s->main_pid != seen.pid || has_restarted)
        hold_strays(d, s, has_restarted);
    seen.restarts = !service_is_up(s) && s->job != 0 && !manager.has_exited;
    if (!service_is_down(s) || seen.restarts) {
        unit_cgroup_hold(d, s, CGROUP_OF_UNIT); /* A restart may bring another slice. */
        parts_update_hold(d, s);
        journal_follow(d, s->id);
    }
    update_gate_for_state(d, s);
    freezing_report_unit(d, s, seen.has_unheld);
    if (s->main_pid == seen.pid)
        return;
    forget_main_process();
    seen.pid = s->main_pid;
    driver_report_pid((pid_t)seen.pid);
    seen.pid_fd = seen.pid != 0 ? pidfd_of((pid_t)seen.pid) : -1;
    if (seen.pid_fd >= 0)
        driver_watch(seen.pid_fd);
}

static bool is_up_again(struct driver *d)
{
    struct service s;

    return service_read(&manager, manager.unit, &d->call, &s) == 0 && service_is_up(&s);
}

/* Evaluate a unit that is not up. The guardian kills what is left of a failed resource, so a stop
 * that is under way gets its time first. */
static enum driver_outcome evaluate_stopped_unit(struct driver *d, const struct service *s)
{
    bool clean = strcmp(s->result, "success") == 0;

    if (seen.since_ms == 0)
        seen.since_ms = clock_boot_ms();
    if (strcmp(s->active_state, "deactivating") == 0 &&
        clock_boot_ms() - seen.since_ms <
            (clean ? driver_number(d, "StopTimeout") : STOP_POST_MS)) {
        driver_wake_in(POLL_MS);
        return DRIVER_DONE;
    }
    if (!service_was_interrupted(s) && pulled_down_by_cluster(d, &manager, s)) {
        manager.has_exited = false;
        driver_wake_in(POLL_MS);
        return DRIVER_DONE;
    }
    manager_dispatch(&manager);
    if (manager.changed && is_up_again(d))
        return DRIVER_DONE;
    if (clean)
        return driver_fail(
            ERROR_SERVICE_NOT_ACTIVE,
            "%s was stopped outside of the cluster, has exited with status 0, or could not be "
            "restarted; to stop it, use `holdfast resource offline` or maintenance",
            s->id);
    return driver_fail(ERROR_RESOURCE_FAILED, "%s has failed: %s%s", s->id,
                       service_describe_result(s, &d->call), journal_finish(d, CRASH_JOURNAL_MS));
}

/* Evaluate the unit by its cgroup alone. */
static enum driver_outcome evaluate_without_systemd(struct driver *d)
{
    if (!seen.silent)
        driver_log("%s; the unit counts as running while it has processes", manager.error);
    seen.silent = true;
    if (!has_own_undo(d) && unit_cgroup_is_empty(d))
        return driver_fail(ERROR_RESOURCE_FAILED, "%s has no process left, and %s", unit_name(d),
                           manager.error);
    driver_wake_in(POLL_MS);
    return DRIVER_DONE;
}

/* Resume managing a unit that is up: an administrator or another resource may have started it. */
static void adopt_running_unit(struct driver *d, const struct service *s)
{
    seen.since_ms = 0;
    /* COMPAT(level 3): an earlier version of the driver has ordered the unit before Holdfast
     * itself. */
    if (!seen.is_ordered) {
        struct service copy = *s;

        seen.is_ordered = handover_is_ordered_after(s, &d->call) ||
                          gate_load(d, &manager, &copy, GATE_OWN) != -ETIMEDOUT;
    }
}

static enum driver_outcome poll_unit(struct driver *d)
{
    struct service s;
    enum driver_outcome outcome;

    manager_set_timeout(&manager, POLL_MS);
    update_gate_for_maintenance(d);
    if (companions_drop_taken_over(d))
        driver_wake_in(COMPANION_MS);
    if (read_unit(d, &s) < 0)
        return evaluate_without_systemd(d);
    seen.silent = false;
    if (service_is_up(&s))
        adopt_running_unit(d, &s);
    track_unit_state(d, &s);
    outcome = jobs_follow_restart(d, &s, seen.restarts);
    bool runs = service_is_up(&s) || strcmp(s.active_state, "activating") == 0;
    if (manager.has_exited && runs && !manager.changed)
        outcome = driver_fail(ERROR_RESOURCE_FAILED,
                              "%s has exited, and was started again outside of the cluster%s", s.id,
                              journal_finish(d, 0));
    else if (seen.restarts || (manager.has_exited && runs))
        driver_wake_in(POLL_MS);
    else if (!service_is_up(&s))
        outcome = evaluate_stopped_unit(d, &s);
    else if (seen.had_daemon && strcmp(s.sub_state, "exited") == 0)
        outcome = driver_fail(ERROR_RESOURCE_FAILED, "%s has no process left", s.id);
    if (manager.changed)
        driver_wake_in(0);
    return outcome;
}

static enum driver_outcome systemd_check(struct driver *d, bool thorough)
{
    manager.scope_changed |= thorough; /* A process can change its cgroup without systemd, too. */
    enum driver_outcome outcome = poll_unit(d);
    if (seen.since_ms != 0 || seen.restarts)
        driver_report_unproved();
    return outcome;
}

static enum driver_outcome systemd_find(struct driver *d)
{
    driver_wake_for_maintenance();
    return systemd_check(d, true);
}

static enum driver_outcome systemd_wake(struct driver *d)
{
    struct pollfd process = {.fd = seen.pid_fd, .events = POLLIN};

    manager_dispatch(&manager);
    if (poll(&process, 1, 0) == 1) {
        forget_main_process();
        manager.changed = true;
    }
    if (manager.changed || seen.silent || seen.restarts || seen.since_ms != 0 ||
        driver_in_maintenance() != gate_is_open(d, manager.unit))
        return poll_unit(d);
    if (companions_drop_taken_over(d))
        driver_wake_in(COMPANION_MS);
    return DRIVER_DONE; /* The signals were about other units. */
}

/* ------------------------------------------------------------------ starting */

/* Take all holds, and open the gate. `s` is read again. */
static enum driver_outcome take_holds_and_open_gate(struct driver *d, struct service *s)
{
    struct hold undo = {.kind = HOLD_UNDO};
    int rc;

    seen.reserved = gate_reserve_unit(d, s->id);
    if (!seen.reserved && errno == EWOULDBLOCK)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_ALREADY_EXISTS,
                                 "another resource runs %s on this node: delete one of the two",
                                 s->id);
    if (driver_secrets_provide(d, d->type, &(struct credentials_reader){0}) != DRIVER_DONE)
        return service_is_down(s) ? DRIVER_FAILED : DRIVER_NOWHERE;
    undo.undo.limit_ms = driver_number(d, "StopTimeout");
    /* Opening the gate ends a loan, and with it the lender's duty to undo the start. */
    bool inherits_undo = gate_is_lent(d, s->id) && service_needs_undo(s);
    if (!seen.reserved || !unit_cgroup_hold(d, s, CGROUP_OF_UNIT) ||
        (inherits_undo && !holds_take(d->holds, &undo)) || !gate_open(d, s->id))
        return driver_set_answer(service_is_down(s) ? DRIVER_NOT_HERE : DRIVER_NOWHERE,
                                 error_from_errno(errno), "cannot take control of %s: %s", s->id,
                                 errno == ENOTSUP ? "cgroup v2 and Linux 5.14 are required"
                                                  : strerror(errno));
    rc = gate_load(d, &manager, s, GATE_OWN);
    if (rc < 0)
        return fail_call(d, rc, "prepare");
    if (!gate_is_loaded(s, &d->call))
        return driver_fail(ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                           "another file overrides zz-holdfast.conf: see `systemctl cat %s`",
                           shell_word(s->id).text);
    /* The reload may have brought another slice. */
    if (!unit_cgroup_hold(d, s, CGROUP_OF_UNIT) ||
        (service_needs_undo(s) && !holds_take(d->holds, &undo)))
        return driver_fail_to_hold(errno);
    return DRIVER_DONE;
}

static enum driver_outcome fail_start(struct driver *d, const struct service *s)
{
    const char *why = "one of the unit's conditions is not met, or it exited immediately";

    if (strcmp(manager.job_result, "dependency") == 0)
        why = "a required unit has failed";
    else if (strcmp(s->result, "success") != 0)
        why = service_describe_result(s, &d->call);
    else if (strcmp(manager.job_result, "canceled") == 0)
        why = "the unit was stopped outside of the cluster";
    return driver_fail(ERROR_RESOURCE_FAILED, "%s did not start: %s%s", s->id, why,
                       journal_finish(d, strcmp(s->result, "success") != 0 ? JOB_JOURNAL_MS : 0));
}

/* If the unit is up or starting already, systemd merges the job, and nothing starts twice. */
static enum driver_outcome start_unit(struct driver *d, struct service *s)
{
    int rc;

    parts_update_hold(d, s);
    journal_begin(d);
    journal_follow(d, s->id);
    /* Clear systemd's count of starts: the resource's restart policy sets the limit. */
    manager_invoke(&manager, "ResetFailedUnit", "s", manager.unit);
    rc = manager_invoke(&manager, "StartUnit", "ss", manager.unit, "replace");
    while (rc == 0 && (rc = read_unit(d, s)) == 0 &&
           (s->job != 0 || companions_are_busy(d, &manager))) {
        if (manager.scope_changed)
            hold_strays(d, s, false);
        jobs_extend_start(d, &manager, s->id);
        if (!manager_wait(&manager, s->job != 0 ? POLL_MS : COMPANION_MS))
            return driver_fail(ERROR_RESOURCE_CALL_TIMED_OUT,
                               "%s is still %s (%s) after StartTimeout: see `systemctl list-jobs`",
                               s->id, s->active_state, s->sub_state);
    }
    if (rc == 0 && !gate_close(d, manager.unit))
        return driver_fail(error_from_errno(errno),
                           "cannot remove the unit's start permit file: %s", strerror(errno));
    /* Check again: a manual restart may have slipped through before the gate closed. */
    rc = rc < 0 ? rc : read_unit(d, s);
    if (rc < 0)
        return fail_call(d, rc, "start");
    hold_strays(d, s, true);
    if (!service_is_up(s))
        return fail_start(d, s);
    if (!unit_cgroup_hold(d, s, CGROUP_OF_UNIT))
        return driver_fail_to_hold(errno);
    manager.has_exited &= manager.changed; /* An exit before the last poll was a former run's. */
    return DRIVER_DONE;
}

static enum driver_outcome start_with_companions(struct driver *d, struct service *s)
{
    static struct companions companions;
    enum driver_outcome outcome = companions_wait_until_startable(&companions, d, &manager, s);

    if (outcome == DRIVER_DONE)
        outcome = take_holds_and_open_gate(d, s);
    if (outcome == DRIVER_DONE)
        outcome = companions_permit(&companions, d, &manager);
    if (outcome == DRIVER_DONE)
        outcome = start_unit(d, s);
    /* After a failure the locks stay until the guardian kills this process and the companions. */
    if (outcome == DRIVER_DONE)
        companions_release(&companions);
    return outcome;
}

static enum driver_outcome systemd_could_start(struct driver *d)
{
    struct service s;

    if (refusal_check_machine() != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    manager_set_timeout(&manager, DRIVER_SILENCE_MS / 2);
    if (manager_invoke(&manager, "LoadUnit", "s", unit_name(d)) < 0 || read_unit(d, &s) < 0)
        return standby_is_thorough(d->question)
                   ? driver_fail(ERROR_NOT_READY, STANDBY_UNCHECKED "systemd did not describe %s",
                                 unit_name(d))
                   : DRIVER_DONE;
    enum driver_outcome outcome = refusal_predict(d, &manager, &s);
    if (outcome == DRIVER_DONE && value_is_true(d->question, "guards"))
        gate_install_on_standby(d, &manager, &s);
    if (outcome == DRIVER_DONE)
        outcome = unit_check_needs(d, &manager, &s);
    return outcome == DRIVER_DONE ? freezing_check_watchdog(d, &s) : outcome;
}

static enum driver_outcome systemd_online(struct driver *d)
{
    uint32_t limit_ms = driver_number(d, "StartTimeout");
    enum driver_outcome outcome;
    struct service s;
    bool was_up;
    int rc;

    if (refusal_check_machine() != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    driver_wake_for_maintenance();
    driver_progress(CONTACT_MS, "an answer from systemd");
    manager_set_timeout(&manager, limit_ms < CONTACT_MS ? limit_ms : CONTACT_MS);
    rc = manager_invoke(&manager, "LoadUnit", "s", unit_name(d));
    if (rc == -EINVAL)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_INVALID_NAME, "correct ServiceName: %s",
                                 manager.error);
    rc = rc < 0 ? rc : read_unit(d, &s);
    if (rc < 0)
        return fail_call(d, rc, "load");
    was_up = service_is_up(&s) && !gate_is_lent(d, s.id);
    driver_progress(limit_ms, "systemd to start %s", s.id);
    manager_set_timeout(&manager, limit_ms);
    outcome = refusal_check(d, &manager, &s);
    if (outcome == DRIVER_DONE)
        outcome = start_with_companions(d, &s);
    if (outcome != DRIVER_DONE)
        return outcome;
    track_unit_state(d, &s);
    driver_wake_in(0);
    /* systemd calls these units active as soon as their process exists. */
    if (!was_up && list_has("simple,exec,idle", s.type))
        driver_report_unproved();
    return was_up ? driver_set_answer(DRIVER_DONE, 0, "taken over: %s was running", s.id)
                  : DRIVER_DONE;
}

/* ------------------------------------------------------------------ stopping */

/* Move the deadline of a stop towards the unit's own TimeoutStopSec. Each step is progress for
 * PendingTimeout, and needs a systemd that answers. */
static void extend_stop_deadline(const struct service *s, uint64_t began_ms)
{
    uint64_t own_ms = s->timeout_stop_us / 1000;
    uint64_t end_ms = began_ms + (own_ms < UNIT_STOP_MS_MAX ? own_ms : UNIT_STOP_MS_MAX);

    if (manager.deadline_ms >= end_ms || clock_boot_ms() + EXTEND_AHEAD_MS < manager.deadline_ms)
        return;
    driver_progress(2 * EXTEND_AHEAD_MS, "systemd to stop %s, within its TimeoutStopSec", s->id);
    manager_set_timeout(&manager, 2 * EXTEND_AHEAD_MS);
}

/* Stop the unit, and wait until it is down. If `patient`, a longer TimeoutStopSec replaces the
 * manager's deadline. Returns as manager_call(). */
static int stop_unit(struct driver *d, bool patient, struct service *s)
{
    int rc = read_unit(d, s);

    seen.stop_ms = clock_boot_ms();
    /* Read again: a restart may have slipped through before the gate closed. */
    if (rc == 0 && holds_find(d->holds, HOLD_PERMIT, NULL) && gate_close(d, s->id))
        rc = read_unit(d, s);
    if (rc < 0 || (service_is_down(s) && s->job == 0))
        return rc;
    if (service_is_up(s)) /* The guardian may have aborted a start in its last moment. */
        gate_allow_commands(d, s->id);
    if (strcmp(s->freezer_state, "frozen") == 0) /* systemd 257 refuses to stop such a unit. */
        manager_invoke(&manager, "ThawUnit", "s", manager.unit);
    rc = manager_invoke(&manager, "StopUnit", "ss", manager.unit, "replace");
    while (rc == 0 && (rc = read_unit(d, s)) == 0 && !service_is_down(s)) {
        /* The drop-in orders this job after the handover, which in turn waits for it. */
        if (service_is_up(s) && handover_has_begun(&manager, &d->call))
            rc = manager_invoke(&manager, "StopUnit", "ss", manager.unit, "ignore-dependencies");
        if (patient)
            extend_stop_deadline(s, seen.stop_ms);
        if (!manager_wait(&manager, POLL_MS)) {
            snprintf(manager.error, sizeof manager.error,
                     "the unit is still %s (%s) after StopTimeout", s->active_state, s->sub_state);
            return -ETIMEDOUT;
        }
    }
    return rc;
}

/* Report how a stop has gone. systemd's own job succeeds however the unit went down. Its timeout is
 * part of the unit's way to stop, unless a process is left, or the stop was to undo something. */
static enum driver_outcome report_stop_result(struct driver *d, const struct service *s)
{
    const char *end = service_describe_result(s, &d->call);
    bool is_clean = strcmp(s->result, "success") == 0;

    if (is_clean && clock_boot_ms() - seen.stop_ms < s->timeout_stop_us / 1000)
        return DRIVER_DONE;
    if (is_clean ||
        (strcmp(s->result, "timeout") == 0 && !service_needs_undo(s) && unit_cgroup_is_empty(d))) {
        driver_log_answer();
        return driver_set_answer(
            DRIVER_DONE, 0,
            "stopped only after TimeoutStopSec (%s): lower that setting if the "
            "service only waits for slow clients, or raise it if it needs the time",
            end);
    }
    if (service_was_interrupted(s))
        return driver_deviate(ERROR_PROCESS_ABORTED, "the graceful stop was interrupted: %s", end);
    if (s->exec_stop.failed)
        return driver_deviate(ERROR_RESOURCE_FAILED, "the unit's ExecStop has failed: %s%s", end,
                              journal_finish(d, JOB_JOURNAL_MS));
    return driver_set_answer(DRIVER_DONE, 0, "stopped: %s", end);
}

/* Stop a unit that has a HOLD_UNDO. systemd cannot repeat an ExecStop that has failed, so then the
 * hold stays until an administrator has cleaned up and reset the unit. A unit whose file is gone
 * would be stopped without its ExecStop. */
static enum driver_outcome stop_with_undo(struct driver *d, bool patient)
{
    struct service s;
    int rc = read_unit(d, &s);

    if (rc == 0 && service_is_up(&s) && !service_has_stop_command(&s)) {
        snprintf(manager.error, sizeof manager.error,
                 "%.80s has lost its ExecStop: restore its file and run `systemctl daemon-reload`, "
                 "or undo its start manually and run `systemctl stop`",
                 s.id);
        return driver_fail(ERROR_RESOURCE_FAILED, "%s", manager.error);
    }
    rc = rc < 0 ? rc : stop_unit(d, patient, &s);
    if (rc < 0)
        return fail_call(d, rc, "stop");
    if (strcmp(s.type, "oneshot") == 0 && strcmp(s.active_state, "failed") == 0 &&
        s.active_enter_us >= s.inactive_exit_us) {
        const char *text = arena_printf(&d->call,
                                        "the stop of %s has failed (result %s): undo its start "
                                        "manually, then run `systemctl reset-failed %s`",
                                        s.id, s.result, shell_word(s.id).text);

        snprintf(manager.error, sizeof manager.error, "%s", text);
        return driver_fail(ERROR_RESOURCE_FAILED, "%s", text);
    }
    for (struct hold hold; find_own_undo(d, &hold);)
        holds_drop_one(d->holds, &hold);
    return report_stop_result(d, &s);
}

/* The hold on the cgroup stays, so that the guardian kills what KillMode= has spared. */
static enum driver_outcome systemd_offline(struct driver *d)
{
    uint32_t limit_ms = type_get_dword(d->type, d->newest, "StopTimeout");
    bool patient = !type_has(d->type, d->newest, "StopTimeout");
    enum driver_outcome outcome;
    struct service s;

    if (!holds_find(d->holds, HOLD_CGROUP, NULL))
        return DRIVER_DONE; /* No start was attempted. */
    driver_progress(limit_ms, "systemd to stop %s", unit_name(d));
    manager_set_timeout(&manager, limit_ms);
    if (has_own_undo(d))
        outcome = stop_with_undo(d, patient);
    else if (stop_unit(d, patient, &s) < 0)
        outcome = driver_deviate(ERROR_PROCESS_ABORTED, "killed: %s", manager.error);
    else
        outcome = report_stop_result(d, &s);
    if (read_unit(d, &s) == 0) {
        parts_update_hold(d, &s);
        parts_stop(d, &manager, &s);
    }
    companions_stop(d, &manager);
    journal_finish(d, 0);
    return outcome;
}

static void systemd_clean_up(struct driver *d)
{
    struct service s;

    /* With the hold, the guardian repeats a clean-up that needs more time. A unit that was refused
     * has no gate, is still up, or is reserved by another resource. */
    manager_set_timeout(&manager, BRIEF_MS);
    if (refusal_check_machine() == DRIVER_DONE && read_unit(d, &s) == 0 && !service_is_up(&s) &&
        gate_is_loaded(&s, &d->call) && gate_reserve_unit(d, s.id))
        parts_update_hold(d, &s);
    manager_set_timeout(&manager, driver_number(d, "StopTimeout"));
    if (has_own_undo(d) && stop_with_undo(d, false) != DRIVER_DONE)
        driver_log("%s", manager.error);
    if (holds_find(d->holds, HOLD_UNDO, NULL) && read_unit(d, &s) == 0) {
        parts_stop(d, &manager, &s);
        companions_stop(d, &manager);
    }
    journal_follow(d, manager.unit[0] != '\0' ? manager.unit : unit_name(d));
    journal_finish(d, 0);
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = systemd_online,
        .find = systemd_find,
        .could_start = systemd_could_start,
        .probe = unit_probe,
        .release = unit_release,
        .offline = systemd_offline,
        .check = systemd_check,
        .wake = systemd_wake,
        .clean_up = systemd_clean_up,
        .variant = timer_variant,
    };

    return driver_main(argc, argv, &ops);
}
