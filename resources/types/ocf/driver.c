/* The driver of OCF agents: turns calls from the monitor process into actions of the agent.
 *
 * Only the agent can undo what it has done to the machine; last_resort.h has three exceptions.
 * Invariant: a cleanup record (HOLD_UNDO) exists from before the first start or promote, or from an
 * adoption, until the agent has said that nothing is left (stop_is_confirmed()), at a time when no
 * process of an earlier start can still be at work.
 *
 * Validation, the probe and the stop of something that was found failed come before the record. So
 * a resource that was never started cannot keep its group on the node. If such a resource may be
 * running all the same, it is refused for all nodes, so that no failover runs it twice. */
#include <errno.h>
#include <poll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/error.h"
#include "base/text.h"
#include "resources/driver/secrets.h"
#include "resources/driver/service_guard.h"
#include "resources/driver/standby_question.h"
#include "resources/schema/control.h"
#include "resources/schema/given_ocf.h"
#include "resources/types/ocf/actions.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/commands.h"
#include "resources/types/ocf/drbd/drbd.h"
#include "resources/types/ocf/drbd_restart.h"
#include "resources/types/ocf/last_resort.h"
#include "resources/types/ocf/pgsqlms.h"
#include "resources/types/ocf/roles.h"
#include "resources/types/ocf/standby.h"
#include "resources/types/ocf/tool_warnings.h"
#include "resources/types/ocf/tools.h"

enum {
    LEVEL_HOST = 10, /* With this OCF_CHECK_LEVEL, validate-all also checks the machine. */
    /* Pause before the clean-up repeats a stop that has failed; doubled each time. */
    AGAIN_MS = 100,
    AGAIN_MS_MAX = 1000,
    TOPIC_AGENT = 2, /* For warnings: the monitor action is broken, or needs Pacemaker. */
};

/* Each driver process serves one resource, so static variables hold that resource's state. */
static struct instance resource; /* `resource.d` is NULL until load_agent() has succeeded. */
static bool has_started;         /* The start has finished; it was not interrupted. */
static bool is_degraded;

/* ---------------------------------------------------------------- the agent */

static enum driver_outcome load_agent(struct driver *d, bool for_start)
{
    const char *wrong = NULL;
    enum agent_search search;

    if (resource.d != NULL)
        return DRIVER_DONE;
    search = agent_find(d->type_name, &d->arena, &resource.agent, &wrong);
    if (search != AGENT_FOUND)
        return driver_set_answer(search == AGENT_MISSING ? DRIVER_NOT_HERE : DRIVER_NOWHERE,
                                 ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, "%s", wrong);
    driver_progress(METADATA_LIMIT_MS, "the agent's meta-data");
    wrong = metadata_load(&resource.agent, !for_start, &d->arena, &resource.metadata);
    /* Refuse a start if the metadata is broken, or is absent although roles are used: only the
     * metadata says whether the agent supports roles and needs notifications. */
    if (wrong != NULL && for_start &&
        (!resource.metadata.is_absent || d->copy.promotable ||
         driver_number(d, "Role") != ROLE_NONE))
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA, "%s", wrong);
    if (wrong != NULL) /* Even without metadata, a running resource must be checked and stopped. */
        metadata_derive_from_properties(d->properties, &resource.metadata);
    resource.tools = tools_install(d);
    if (resource.tools == NULL && for_start)
        return driver_fail(error_from_errno(errno),
                           "cannot create the substitutes for Pacemaker's tools: %s",
                           strerror(errno));
    resource.type = metadata_to_type(&resource.metadata, &resource.agent, &d->arena);
    resource.role = (enum role)driver_number(d, "Role");
    resource.d = d;
    if (last_resort_cleanup_is_slow(&resource))
        d->budget_ms = stop_share_of_budget_ms(d->budget_ms);
    return DRIVER_DONE;
}

static uint32_t get_numeric_property(const char *name)
{
    return type_get_dword(&resource.type, resource.d->newest, name);
}

static struct action_result run_action(enum action action, uint32_t limit_ms)
{
    return action_run(&resource, (struct request){.action = action, .limit_ms = limit_ms});
}

static struct action_result run_probe(void)
{
    return run_action(ACTION_MONITOR, get_numeric_property("MonitorTimeout"));
}

/* Report no error code with a success, even a degraded one: a code would fail the operation. */
static enum driver_outcome report_action_result(enum driver_outcome outcome, struct action_result e)
{
    return driver_set_answer(outcome, outcome == DRIVER_DONE ? 0 : e.code, "%s", e.text);
}

static bool result_is_hard_error(struct action_result e)
{
    return e.outcome != DRIVER_FAILED;
}

/* ----------------------------------------------------------------- stopping */

struct stop_result {
    struct action_result stop, probe;
    const char *left; /* Describes leftovers that the agent overlooks; NULL: none. */
};

/* A successful stop counts, unless the following probe or a leftover contradicts it. */
static bool stop_is_confirmed(struct stop_result s)
{
    if (s.left != NULL)
        return false;
    if (s.probe.status == OCF_NOT_RUNNING || pgsqlms_server_is_dead(&resource, s.probe))
        return true;
    if (s.probe.status < 0 && holds_find(resource.d->holds, HOLD_ROLE, NULL))
        return false; /* Only a probe that has answered proves a demotion. */
    return s.stop.status == OCF_SUCCESS && !result_is_running(s.probe) &&
           !result_is_promoted(s.probe);
}

static uint32_t stop_timeout_ms(void)
{
    return driver_cleanup_stop_ms(resource.d, get_numeric_property("StopTimeout"));
}

/* Run a stop or demote for `limit_ms`, capped by the time allowed after lease expiry. Once that is
 * over, the group may run elsewhere, so first release what can be released without the agent. */
static struct action_result run_within_stop_budget(enum action action, uint32_t limit_ms)
{
    struct request r = {.action = action};

    drbd_restart_record_disk(&resource);
    drbd_release_frozen_writes(&resource);
    holds_set_stop_within_budget(resource.d->holds, !last_resort_cleanup_is_slow(&resource));
    if (!driver_stop_is_overdue(resource.d))
        last_resort_record_leftover(&resource);
    r.limit_ms = driver_cap_stop_timeout_ms(resource.d, limit_ms);
    if (driver_stop_is_overdue(resource.d)) {
        r.limit_ms = limit_ms;
        r.agent_ms = limit_ms < DRIVER_HURRY_MS ? limit_ms : DRIVER_HURRY_MS;
        last_resort_remove_leftover(&resource);
    } else {
        r.within_budget = true;
        r.agent_ms = MIN(r.limit_ms, demote_time_left_ms(&resource));
    }
    return action_run(&resource, r);
}

/* Probe after a stop. A hanging probe must not use up the TerminateBudget if the lease expires
 * meanwhile. Nor may it delay the kill by the guardian process after a failed stop: the rest of the
 * budget is for that kill and a second stop. */
static struct action_result probe_after_stop(struct action_result stop)
{
    struct request r = {.action = ACTION_MONITOR,
                        .limit_ms = get_numeric_property("MonitorTimeout"),
                        .within_budget = holds_lease_expiry_ms(resource.d->holds) == 0};

    last_resort_remove_leftover(&resource);
    if (stop.status != OCF_SUCCESS)
        holds_set_stop_within_budget(resource.d->holds, false);
    return action_run(&resource, r);
}

/* Run monitor to learn the clone instance's role. A lease expiry meanwhile limits its time. */
static struct action_result probe_role(uint32_t limit_ms)
{
    struct request r = {.action = ACTION_MONITOR,
                        .limit_ms = MIN(get_numeric_property("MonitorTimeout"), limit_ms),
                        .within_budget = holds_lease_expiry_ms(resource.d->holds) == 0};
    struct action_result e = action_run(&resource, r);

    update_role_record(&resource, e);
    return e;
}

static uint32_t ms_until(uint64_t end_ms)
{
    uint64_t now_ms = driver_clock_ms();

    return end_ms > now_ms ? (uint32_t)(end_ms - now_ms) : 1;
}

/* Retry a demote that the agent refuses: dependent resources may still be stopping, and DRBD cannot
 * be demoted while its device is open. */
static void retry_demote_until(uint64_t end_ms)
{
    for (;;) {
        struct action_result e = run_within_stop_budget(ACTION_DEMOTE, ms_until(end_ms));

        if (!resource.d->copy.promotable || e.status < 0 ||
            !result_runs_promoted(probe_role(ms_until(end_ms))) || e.status == OCF_SUCCESS ||
            ms_until(end_ms) <= AGAIN_MS ||
            (resource.is_killed && holds_lease_expiry_ms(resource.d->holds) != 0))
            return;
        poll(NULL, 0, AGAIN_MS);
    }
}

/* Demote the clone instance. If the lease has expired and its processes were killed, send `pre
 * demote` only if it still runs promoted: that may restart a dead one, and no kill follows. */
static void demote_clone_instance(uint32_t limit_ms, uint32_t stop_limit_ms)
{
    struct driver *d = resource.d;

    drbd_restart_record_disk(&resource);
    drbd_release_frozen_writes(&resource);
    if (!resource.is_killed || holds_lease_expiry_ms(d->holds) == 0 ||
        (resource.metadata.has[ACTION_NOTIFY] &&
         result_runs_promoted(probe_role(demote_time_left_ms(&resource) / 4 + 1))))
        ocf_notify_pre_demote(&resource);
    resource.expects_demote = false;
    if (holds_lease_expiry_ms(d->holds) != 0)
        limit_ms = MIN(limit_ms, driver_cap_stop_timeout_ms(d, stop_limit_ms) / 2);
    retry_demote_until(driver_clock_ms() + limit_ms);
}

/* Demote before a stop with timeout `limit_ms`, and return the time left for the stop. With the
 * property Role, demote and stop share that timeout, which is the default TerminateBudget. */
static uint32_t demote_for_stop(uint32_t limit_ms)
{
    if (resource.d->copy.promotable) {
        demote_clone_instance(
            driver_cleanup_stop_ms(resource.d, get_numeric_property("DemoteTimeout")), limit_ms);
        return limit_ms;
    }
    uint32_t half_ms = driver_cap_stop_timeout_ms(resource.d, limit_ms) / 2;
    uint64_t begin_ms = driver_clock_ms(), taken_ms;

    retry_demote_until(begin_ms + half_ms);
    taken_ms = driver_clock_ms() - begin_ms;
    return limit_ms - (uint32_t)MIN(taken_ms, half_ms);
}

/* Demote, stop (even after a failed demote) and probe.
 *
 * Invariant: a stop that meets its timeout also meets the TerminateBudget. Agents plan with that
 * timeout: VirtualDomain destroys its guest only 5 s before it. So a stop is given no more than the
 * budget leaves, and is restarted if lease expiry shortens its time. With `recovers`, the copy has
 * failed, and gets its notifications first. */
static struct stop_result stop_service(bool promoted, bool recovers)
{
    uint32_t limit_ms = stop_timeout_ms();
    struct stop_result s = {0};

    if (promoted && recovers)
        ocf_notify_recovery(&resource, ACTION_DEMOTE);
    if (promoted)
        limit_ms = demote_for_stop(limit_ms);
    if (recovers)
        ocf_notify_recovery(&resource, ACTION_STOP);
    do {
        do
            s.stop = run_within_stop_budget(ACTION_STOP, limit_ms);
        while (s.stop.overtaken);
        s.probe = probe_after_stop(s.stop);
    } while (s.probe.overtaken);
    update_role_record(&resource, s.probe);
    s.left = stop_is_confirmed(s) ? last_resort_verify_stopped(&resource) : NULL;
    if (s.left != NULL && s.stop.status == OCF_SUCCESS)
        driver_log("%s", s.left);
    holds_set_stop_within_budget(resource.d->holds, false);
    return s;
}

static const char *explain_unconfirmed_stop(struct stop_result s)
{
    if (s.stop.status != OCF_SUCCESS)
        return s.stop.text;
    if (s.left != NULL)
        return s.left;
    return arena_printf(&resource.d->call,
                        "the resource is still running after a successful stop: %s", s.probe.text);
}

static void drop_cleanup_records(const struct driver *d)
{
    holds_drop(d->holds, HOLD_ROLE);
    holds_drop(d->holds, HOLD_UNDO);
}

static enum driver_outcome ocf_offline(struct driver *d)
{
    struct stop_result s;

    if (!holds_find(d->holds, HOLD_UNDO, NULL))
        return DRIVER_DONE; /* No start was attempted. */
    if (load_agent(d, false) != DRIVER_DONE)
        return DRIVER_FAILED;
    tool_warnings_clear_for_stop(&d->call);
    s = stop_service(resource_is_promoted(&resource), false);
    /* A stop that was killed at its timeout may have left more behind than the probe sees. */
    if (!stop_is_confirmed(s) || s.stop.status < 0)
        return driver_fail(s.stop.code, "%s", explain_unconfirmed_stop(s));
    /* A former driver may have died in a start whose `mount` or `ip` still runs. Then keep the
     * cleanup record: the cleanup runs after the guardian process has killed all such processes. */
    if (has_started)
        drop_cleanup_records(d);
    return DRIVER_DONE;
}

/* Give a failed primary one DemoteTimeout to be recovered and demoted by its agent. Returns false
 * if that fails; the guardian process must then kill what the agent has started. */
static bool recover_primary(void)
{
    uint64_t end_ms = driver_clock_ms() +
                      driver_cleanup_stop_ms(resource.d, get_numeric_property("DemoteTimeout"));
    struct action_result found = probe_role(stop_timeout_ms());

    /* Count a killed primary as demoted only if the probe agrees: the kill may have missed a hung
     * server that was started manually. */
    if (resource.role_is_dead && found.status >= 0 && found.status != OCF_ERR_GENERIC &&
        !result_runs_promoted(found) && !pgsqlms_server_is_up(&resource))
        holds_drop(resource.d->holds, HOLD_ROLE);
    if (!resource_is_promoted(&resource) || (found.status < 0 && pgsqlms_server_is_down(&resource)))
        return true;
    /* On a full disk pgsqlms would start the server, fail to write its shutdown checkpoint, and
     * wait for that until DemoteTimeout. */
    if (!resource.role_is_dead && !pgsqlms_disk_is_full(&resource))
        ocf_notify_recovery(&resource, ACTION_DEMOTE);
    if (pgsqlms_server_is_down(&resource))
        return true;
    demote_clone_instance(ms_until(end_ms), stop_timeout_ms());
    if (!resource_is_promoted(&resource) || role_reach(&resource) != ROLE_IN_PROCESSES)
        return true;
    driver_log("the failed primary was not demoted: it counts as demoted once it has been killed");
    record_whether_kill_demotes(&resource, ROLE_GIVEN_UP);
    return role_reach(&resource) != ROLE_GIVEN_UP;
}

/* At lease expiry all resources of a group stop at once, so a stop may fail only because another
 * resource still uses this one. Retry the stop soon: the group's TerminateBudget is running out. */
static void ocf_clean_up(struct driver *d)
{
    uint64_t end_ms = driver_clock_ms();
    bool promoted, recovers = d->copy.instance != NULL && holds_lease_expiry_ms(d->holds) == 0;

    if (!holds_find(d->holds, HOLD_UNDO, NULL))
        return;
    if (load_agent(d, false) != DRIVER_DONE) {
        driver_log("cannot stop the resource: reinstall the agent %s", d->type_name);
        return;
    }
    end_ms += stop_timeout_ms();
    resource.is_killed = true;
    resource.role_is_dead = role_reach(&resource) == ROLE_GIVEN_UP;
    promoted = resource_is_promoted(&resource) && !recovers;
    if (recovers && resource_is_promoted(&resource) && !recover_primary())
        return;
    if (pgsqlms_server_is_down(&resource)) { /* The agent's stop would fail or hang. */
        drop_cleanup_records(d);
        return;
    }
    for (int pause_ms = AGAIN_MS;; pause_ms *= 2) {
        struct stop_result s = stop_service(promoted, recovers);

        if (stop_is_confirmed(s)) {
            drop_cleanup_records(d);
            return;
        }
        if (s.stop.code == ERROR_RESOURCE_CALL_TIMED_OUT) {
            driver_extend_cleanup_timeout(d, stop_timeout_ms());
            return; /* The guardian process gives the next cleanup a longer timeout. */
        }
        promoted =
            result_is_promoted(s.probe) ||
            ((promoted || holds_find(d->holds, HOLD_ROLE, NULL)) && !result_is_running(s.probe));
        recovers = false;
        arena_release(&d->call);
        if (pause_ms > AGAIN_MS_MAX)
            pause_ms = AGAIN_MS_MAX;
        if (driver_clock_ms() + (uint64_t)pause_ms >= end_ms)
            return;
        poll(NULL, 0, pause_ms);
    }
}

/* ----------------------------------------------------------------- checking */

/* Tell the cluster that the service was promoted manually (groupmgr/rules/sets/last_primary.h). Use
 * a node attribute: it works with every release, and is retried while the lease lasts. */
static void report_manual_promotion(struct driver *d)
{
    const char *name = arena_printf(&d->call, "found-promoted-%s", d->copy.instance), *why;
    const struct attribute_key key = {.node = d->node, .name = name};
    const struct attribute_change found = {.key = key, .value = "1"};

    if (commit_attribute_change(&found, &d->call, &why) != 0)
        driver_log("the cluster may not know that this copy was promoted manually: %s. Mark the "
                   "last primary as outdated",
                   why);
    (void)commit_attribute_change(&(struct attribute_change){.key = key}, &d->call, &why);
}

static enum driver_outcome demote_if_promoted_manually(struct action_result found)
{
    struct hold hold;

    update_role_record(&resource, found);
    if (!holds_find(resource.d->holds, HOLD_ROLE, &hold) || hold.role.is_granted != 0)
        return DRIVER_DONE;
    driver_log(
        "the service is promoted, but its promotion resource is not on this node: demoting it");
    return ocf_clone_run_action(&resource, COPY_DEMOTE);
}

/* Many agents validate the service's configuration in each action. A typo there fails the monitor
 * action although the service still runs, and a restart would fail. So only warn in that case. */
static enum driver_outcome handle_failed_monitor_action(struct action_result e, bool thorough)
{
    report_action_result(DRIVER_FAILED, e);
    if (has_started && pgsqlms_server_is_down(&resource))
        return driver_fail_without_recheck(true);
    if (e.status == OCF_NOT_RUNNING || e.status == OCF_FAILED_PROMOTED)
        return driver_fail_without_recheck(thorough);
    if (!has_started || !(result_is_hard_error(e) || e.failed_to_exec) ||
        pgsqlms_data_is_unreadable(&resource) ||
        !(service_has_processes() || pgsqlms_server_is_up(&resource)))
        return DRIVER_FAILED;
    driver_report_notice(TOPIC_AGENT, NOTICE_WARNING,
                         "the service runs, but cannot be checked, and may not start again: "
                         "correct its configuration; %s",
                         e.text);
    return report_action_result(DRIVER_DONE, e);
}

static enum driver_outcome ocf_check(struct driver *d, bool thorough)
{
    struct action_result e;

    if (load_agent(d, false) != DRIVER_DONE)
        return DRIVER_FAILED;
    drbd_restart_read_record(&resource);
    /* A recurring monitor action may repair what an administrator is working on. A probe does not.
     */
    bool is_probe = driver_in_maintenance();

    e = action_run(
        &resource,
        (struct request){.action = ACTION_MONITOR,
                         .limit_ms = get_numeric_property("MonitorTimeout"),
                         .recurring = !is_probe,
                         .level = thorough && !is_probe ? get_numeric_property("CheckLevel") : 0});
    if (is_probe)
        return report_action_result(result_is_running(e) ? DRIVER_DONE : DRIVER_FAILED, e);
    if (tools_apply_ban(d, DRIVER_DONE) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    if (!result_is_running(e))
        return handle_failed_monitor_action(e, thorough);
    driver_report_notice(TOPIC_AGENT, NOTICE_WARNING, "%s", tool_get_worst_warning(&resource));
    if (result_runs_promoted(e) && pgsqlms_check_space(&resource) != DRIVER_DONE)
        return driver_fail_without_recheck(true);
    pgsqlms_check_timeline(&resource);
    if (d->copy.promotable)
        record_whether_kill_demotes(&resource,
                                    service_has_processes() ? ROLE_IN_PROCESSES : ROLE_BEYOND_KILL);
    if (d->copy.promotable && has_started) {
        bool is_promoted_unordered = result_runs_promoted(e) && !resource_is_promoted(&resource);

        /* Record the role but do not demote: holdfastd decides about a manual promotion. */
        update_role_record(&resource, e);
        if (is_promoted_unordered)
            report_manual_promotion(d);
    } else if (d->copy.promotable) {
        enum driver_outcome outcome = demote_if_promoted_manually(e);

        if (outcome != DRIVER_DONE)
            return outcome == DRIVER_ENDED ? outcome : DRIVER_BROKEN;
    } else if (result_runs_promoted(e) != (resource.role == ROLE_PROMOTED)) {
        driver_fail(e.code, "the resource should %sbe promoted (Role), but %s",
                    result_runs_promoted(e) ? "not " : "", e.text);
        return driver_fail_without_recheck(thorough);
    }
    if (drbd_check(&resource, thorough) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (is_degraded != (e.status >= OCF_DEGRADED)) {
        is_degraded = !is_degraded;
        driver_log("%s", e.text);
    }
    return is_degraded ? report_action_result(DRIVER_DONE, e) : DRIVER_DONE;
}

static enum driver_outcome ocf_run_clone_action(struct driver *d, enum copy_action action)
{
    if (load_agent(d, false) != DRIVER_DONE ||
        (action == COPY_PROMOTE && drbd_check_promotion(&resource) != DRIVER_DONE))
        return DRIVER_FAILED;
    enum driver_outcome outcome = ocf_clone_run_action(&resource, action);

    if (outcome == DRIVER_DONE && action == COPY_PROMOTE)
        outcome = drbd_complete_promotion(&resource);
    return tools_apply_ban(d, outcome);
}

static enum driver_outcome ocf_resume_managing(struct driver *d)
{
    (void)d; /* Nothing to look up: the next health check asks the agent. */
    has_started = true;
    return DRIVER_DONE;
}

/* ----------------------------------------------------------------- starting */

static enum driver_outcome check_properties(struct driver *d)
{
    const struct metadata *m = &resource.metadata;
    const char *fault = type_values_fault(d->type, d->properties, &d->call);
    char text[256];
    /* Refuse unknown parameters on this node only: another node's agent version may have them. */
    uint32_t code = type_check_properties(&resource.type, d->properties, text, sizeof text);

    if (code != 0)
        return driver_set_answer(DRIVER_NOT_HERE, code, "%s", text);
    code = type_check_required(&resource.type, d->properties, text, sizeof text);
    if (code != 0)
        return driver_set_answer(DRIVER_NOWHERE, code, "%s", text);
    if (fault != NULL)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, "%s",
                                 fault);
    if (d->copy.instance != NULL)
        return ocf_clone_check_properties(&resource);
    if (resource.role == ROLE_NONE)
        return DRIVER_DONE;
    if (!m->has[ACTION_PROMOTE] || !m->has[ACTION_DEMOTE])
        return driver_set_answer(DRIVER_NOWHERE, ERROR_NOT_SUPPORTED,
                                 "%s cannot promote and demote: set Role=none", resource.type.name);
    if (m->has[ACTION_NOTIFY] && get_numeric_property("WithoutNotify") == 0)
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_NOT_SUPPORTED,
            "%s synchronizes its replicas through clone notifications, which only copies get: "
            "use a group set and a promotion, or set WithoutNotify=on if the service itself "
            "refuses to promote an outdated replica",
            resource.type.name);
    return DRIVER_DONE;
}

/* Run validate-all, if the agent has it. Pacemaker never does, so some agents reject there a
 * configuration that they would run well. */
static bool run_validate_all(uint32_t limit_ms, struct action_result *ret)
{
    if (!resource.metadata.has[ACTION_VALIDATE] || get_numeric_property("Validate") == 0)
        return true;
    *ret = action_run(&resource,
                      (struct request){.action = ACTION_VALIDATE,
                                       .limit_ms = limit_ms,
                                       .level = resource.metadata.follows_1_1 ? LEVEL_HOST : 0});
    ret->text =
        arena_printf(&resource.d->call,
                     "%s; if the parameters are right, Validate=off skips this step", ret->text);
    return ret->status == OCF_SUCCESS || ret->status == OCF_ERR_UNIMPLEMENTED;
}

static bool write_cleanup_record(struct driver *d)
{
    /* The cleanup retries for one StopTimeout; its last stop and probe may begin at the end. */
    uint64_t limit_ms = 2 * (uint64_t)get_numeric_property("StopTimeout") +
                        get_numeric_property("MonitorTimeout") + DRIVER_SILENCE_MS;
    struct hold undo = {.kind = HOLD_UNDO};

    if (d->copy.instance != NULL)
        limit_ms += 2 * (uint64_t)get_numeric_property("NotifyTimeout");
    if (d->copy.promotable)
        limit_ms += get_numeric_property("DemoteTimeout");
    undo.undo.limit_ms = limit_ms < UINT32_MAX ? (uint32_t)limit_ms : UINT32_MAX;
    last_resort_prepare_record(&resource, &undo);
    return holds_add(d->holds, &undo);
}

static enum driver_outcome refuse_crashed_primary(struct action_result found)
{
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_RESOURCE_FAILED,
        "the service crashed on this node while it was promoted: if another copy has "
        "been promoted since, rebuild this one from it; otherwise start and stop "
        "the service manually once; %s",
        found.text);
}

/* Take over a clone instance that was found promoted, even if it fails validation. If it were left
 * unmanaged, the cluster would promote a second one. */
static enum driver_outcome adopt_promoted_copy(struct driver *d, struct action_result *found)
{
    /* A crashed primary may keep its role for recovery, unless another was promoted since. */
    bool is_granted = result_is_running(*found) ? d->copy.keeps_role : d->copy.recovers;

    if (!write_cleanup_record(d) || !holds_record_promoted_role(d->holds, 0, is_granted))
        return driver_fail_to_hold(errno);
    if (result_is_running(*found)) {
        enum driver_outcome outcome = demote_if_promoted_manually(*found);

        if (!is_granted)
            report_manual_promotion(d);
        if (outcome != DRIVER_ENDED)
            return outcome;
    }
    struct stop_result s = stop_service(!result_is_running(*found), true);

    if (!stop_is_confirmed(s))
        return driver_fail(s.stop.code, "%s", explain_unconfirmed_stop(s));
    holds_drop(d->holds, HOLD_ROLE);
    *found = s.probe;
    if (!result_is_promoted(s.probe))
        return DRIVER_DONE;
    drop_cleanup_records(d);
    return refuse_crashed_primary(s.probe);
}

/* Validate and probe, and stop a service found failed. `*ret_found` is then running or stopped. */
static enum driver_outcome validate_and_probe(struct action_result *ret_found)
{
    struct action_result validation;
    bool valid = run_validate_all(get_numeric_property("MonitorTimeout"), &validation);
    struct action_result found = run_probe();

    if (resource.d->only_if_running &&
        (found.status == OCF_NOT_RUNNING || found.status == OCF_ERR_INSTALLED))
        return driver_found_nothing();
    /* An agent that cannot tell whether its service runs may still be able to stop it. */
    if (resource.d->only_if_running && !result_is_running(found) && !result_is_promoted(found) &&
        (!valid || result_is_hard_error(found))) {
        struct stop_result s = stop_service(false, false);

        if (s.stop.status == OCF_SUCCESS && !result_is_running(s.probe))
            return driver_found_nothing();
    }
    /* Refuse a restored backup: pgsqlms promotes the last primary without comparing WAL. */
    if (resource.d->copy.recovers && pgsqlms_data_is_from_backup(&resource))
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_RESOURCE_FAILED,
            "the last primary was restored from a backup: promote another copy, or "
            "start and stop this one manually once to discard later writes");
    if (pgsqlms_has_crashed(&resource, found)) {
        enum driver_outcome outcome =
            resource.d->copy.recovers ? pgsqlms_recover(&resource) : refuse_crashed_primary(found);

        if (outcome != DRIVER_DONE)
            return outcome;
        found = run_probe();
    }
    pgsqlms_keep_control_file_limits(&resource);
    *ret_found = found;
    if (resource.d->copy.promotable && result_is_promoted(found))
        return adopt_promoted_copy(resource.d, ret_found);
    if (!valid && (result_is_running(found) || result_is_promoted(found)))
        return driver_set_answer(DRIVER_NOWHERE, validation.code,
                                 "the service already runs here, but is left unmanaged: %s",
                                 validation.text);
    if (!valid)
        return report_action_result(validation.outcome, validation);
    if (result_is_hard_error(found))
        return report_action_result(found.outcome, found);
    if (!result_is_running(found) && found.status != OCF_NOT_RUNNING) {
        struct stop_result s = stop_service(result_is_promoted(found), true);

        if (!stop_is_confirmed(s))
            return driver_set_answer(
                DRIVER_NOWHERE, s.stop.code,
                "the service was found failed on this node, and may still run: stop "
                "it manually; %s",
                explain_unconfirmed_stop(s));
        found = s.probe;
    }
    *ret_found = found;
    return DRIVER_DONE;
}

/* Report a start that has failed. An agent that rejects start, stop and monitor alike has started
 * nothing, and would never confirm a stop. */
static enum driver_outcome handle_failed_start(struct driver *d, struct action_result start)
{
    if (result_is_hard_error(start)) {
        struct stop_result s = stop_service(false, false);

        if (result_is_hard_error(s.stop) && result_is_hard_error(s.probe))
            drop_cleanup_records(d);
    }
    return report_action_result(start.outcome, start);
}

/* Start, promote or demote the resource from the state `found` to its Role, then monitor it. */
static enum driver_outcome start_in_configured_role(struct driver *d, struct action_result found)
{
    struct action_result e = {.status = OCF_SUCCESS};

    if (!result_is_running(found)) {
        e = run_action(ACTION_START, get_numeric_property("StartTimeout"));
        if (e.status != OCF_SUCCESS && e.status != OCF_DEGRADED)
            return handle_failed_start(d, e);
    }
    record_mount_for_forced_stop(&resource);
    if (resource.role == ROLE_PROMOTED && !result_runs_promoted(found))
        e = run_action(ACTION_PROMOTE, get_numeric_property("StartTimeout"));
    else if (resource.role != ROLE_PROMOTED && result_runs_promoted(found) && !d->copy.promotable)
        e = run_action(ACTION_DEMOTE, get_numeric_property("StopTimeout"));
    if (e.status != OCF_SUCCESS && e.status != OCF_DEGRADED)
        return report_action_result(e.outcome, e);
    return ocf_check(d, false);
}

static enum driver_outcome ocf_online(struct driver *d)
{
    enum driver_outcome outcome;
    struct action_result found = {0};

    /* Processes of the interrupted start may still run; only the guardian process can kill them. */
    if (holds_find(d->holds, HOLD_UNDO, NULL))
        return driver_fail(ERROR_PROCESS_ABORTED,
                           "the resource's driver exited during the agent's start action");
    outcome = load_agent(d, true);
    if (outcome == DRIVER_DONE)
        outcome = driver_write_credential_files(d, &resource.type, &(struct credentials_reader){0});
    if (outcome == DRIVER_DONE)
        outcome = check_properties(d);
    if (outcome == DRIVER_DONE)
        outcome = drbd_save_handler_env(&resource);
    if (outcome == DRIVER_DONE) {
        drbd_restart_read_record(&resource);
        outcome = validate_and_probe(&found);
    }
    if (outcome == DRIVER_DONE && !result_is_running(found) && d->only_if_running)
        return driver_found_nothing();
    if (outcome == DRIVER_DONE && !result_is_running(found))
        outcome = pgsqlms_check_space(&resource);
    if (outcome != DRIVER_DONE)
        return outcome;
    if (!write_cleanup_record(d))
        return driver_fail_to_hold(errno);
    outcome = tools_apply_ban(d, start_in_configured_role(d, found));
    has_started = outcome == DRIVER_DONE;
    if (d->copy.instance != NULL && resource.metadata.has[ACTION_NOTIFY])
        driver_request_notifications();
    if (has_started && d->copy.instance != NULL)
        ocf_clone_warn_after_start(&resource, result_is_running(found));
    if (has_started && result_is_running(found))
        return driver_set_answer(DRIVER_DONE, 0,
                                 "taken over: the agent found the service already running");
    return outcome;
}

/* Run the steps of a start up to validate-all. Validation may need the resource's dependencies,
 * which do not run on a standby node. */
static enum driver_outcome validate_on_standby(struct driver *d)
{
    bool is_periodic = value_is_true(d->question, "periodic");
    const char *severity_prefix = value_is_true(d->question, "has_providers") ? STANDBY_UNSURE : "";
    struct action_result e;

    if (load_agent(d, true) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    const char *unread = driver_secrets_read(d, &resource.type);
    if (unread != NULL)
        return driver_fail(ERROR_NOT_FOUND, "%s%s", severity_prefix, unread);
    if (check_properties(d) != DRIVER_DONE)
        return is_periodic
                   ? driver_fail(ERROR_INVALID_PARAMETER,
                                 "the agent there does not take its properties: " STANDBY_DETAILS)
                   : DRIVER_NOT_HERE;
    const char *side_effect = ocf_validation_side_effect(&resource);
    if (side_effect != NULL && get_numeric_property("Validate") != 0)
        return driver_fail(ERROR_NOT_SUPPORTED, STANDBY_SKIPPED "the agent's validate-all could %s",
                           side_effect);
    if (run_validate_all(MIN(get_numeric_property("MonitorTimeout"), DRIVER_SILENCE_MS * 4 / 5),
                         &e))
        return DRIVER_DONE;
    if (e.code == ERROR_RESOURCE_CALL_TIMED_OUT)
        return driver_fail(e.code, STANDBY_UNCHECKED "the agent's validate-all timed out");
    return driver_fail(e.code, "%s%s", ocf_failure_may_need_dependency(d) ? STANDBY_UNSURE : "",
                       is_periodic ? "the agent's validate-all fails: " STANDBY_DETAILS : e.text);
}

/* Agents expect one action at a time, so run none on a node where the resource is running. */
static enum driver_outcome ocf_could_start(struct driver *d)
{
    enum driver_outcome outcome = ocf_check_files(d);

    if (outcome != DRIVER_DONE)
        return outcome;
    const char *doubt = ocf_test_configuration(d);

    if (start_check_is_thorough(d->question) && !value_is_true(d->question, "runs_here"))
        outcome = ocf_run_check_in_isolation(d, validate_on_standby);
    return outcome != DRIVER_DONE || doubt == NULL
               ? outcome
               : driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND, "%s", doubt);
}

static enum presence presence;

/* As in Pacemaker, a probe on a node without the service's software counts as stopped. */
static enum driver_outcome probe_agent(struct driver *d)
{
    enum driver_outcome outcome = load_agent(d, true);

    if (outcome != DRIVER_DONE)
        return outcome;
    const char *unread = driver_secrets_read(d, &resource.type);
    if (unread != NULL)
        return driver_fail(ERROR_NOT_FOUND, "%s", unread);
    struct action_result e = run_probe();
    if (e.status == OCF_NOT_RUNNING || e.status == OCF_ERR_INSTALLED || e.status == OCF_ERR_ARGS)
        presence = PRESENCE_STOPPED;
    if (!result_is_running(e))
        return report_action_result(DRIVER_FAILED, e);
    presence = result_runs_promoted(e) ? PRESENCE_PROMOTED : PRESENCE_RUNNING;
    if (driver_seeks_unmanaged(d))
        return DRIVER_DONE;
    if (check_properties(d) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (ocf_validation_side_effect(&resource) != NULL ||
        run_validate_all(get_numeric_property("MonitorTimeout"), &e))
        return DRIVER_DONE;
    return report_action_result(DRIVER_FAILED, e);
}

static enum driver_outcome ocf_probe(struct driver *d, enum presence *ret)
{
    const char *wrong;

    if (agent_find(d->type_name, &d->call, &resource.agent, &wrong) == AGENT_MISSING)
        presence = PRESENCE_STOPPED;
    enum driver_outcome outcome = ocf_run_check_in_isolation(d, probe_agent);
    *ret = presence;
    return outcome;
}

/* The stop of a second file system, volume or guest writes to the disk that the owner uses. A
 * service with a Role may have writes that the owner lacks. */
static enum driver_outcome stop_unmanaged_service(struct driver *d)
{
    if (load_agent(d, true) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (resource.role != ROLE_NONE ||
        name_is_in_list(resource.agent.name, "Filesystem LVM LVM-activate ZFS Raid1 mdraid crypt "
                                             "iscsi drbd VirtualDomain Xen"))
        return driver_set_answer(DRIVER_STAYS_ONLINE, ERROR_NOT_SUPPORTED,
                                 "a stop could damage its data");
    const char *unread = driver_secrets_read(d, &resource.type);
    if (unread != NULL)
        return driver_fail(ERROR_NOT_FOUND, "%s", unread);
    struct action_result e = run_action(ACTION_STOP, get_numeric_property("StopTimeout"));

    return report_action_result(e.status == OCF_SUCCESS ? DRIVER_DONE : DRIVER_FAILED, e);
}

static enum driver_outcome ocf_stop_unmanaged(struct driver *d)
{
    return ocf_run_check_in_isolation(d, stop_unmanaged_service);
}

/* These agents start nothing that stores data or that a successor's start does not take over. */
static const char harmless_agents[] =
    "Dummy Stateful Delay MailTo ping ethmonitor SendArp SysInfo NodeUtilization HealthCPU "
    "HealthIOWait HealthSMART attribute symlink Route IPsrcaddr portblock dnsupdate IPaddr "
    "IPv6addr "
    "awseip awsvip aws-vpc-move-ip aws-vpc-route53 gcp-vpc-move-ip gcp-vpc-move-route "
    "gcp-vpc-move-vip aliyun-vpc-move-ip ocivip openstack-floating-ip openstack-virtual-ip "
    "openstack-info azure-events azure-events-az";

static void ocf_survey(struct driver *d, struct service_use *u, pid_t pid)
{
    bool is_stock = name_is_in_list(resource.agent.provider, "heartbeat pacemaker");

    /* Only the promoted role must not run twice, and an agent may start a process just for that. */
    if (d->copy.instance != NULL && !resource_is_promoted(&resource))
        return;
    if (!(is_stock && name_is_in_list(resource.agent.name, harmless_agents)) &&
        !last_resort_survey(&resource, u) && !drbd_fences_itself(&resource))
        service_survey_actions(d, u, pid);
}

static int ocf_control(struct driver *d, uint32_t function, uint32_t time_ms)
{
    _Static_assert((int)OCF_ERR_UNIMPLEMENTED == (int)CONTROL_STATUS_UNKNOWN, "passed on as it is");
    for (const char **item = driver_list_property(d, "ControlActions"); *item != NULL; item++) {
        uint32_t found;
        const char *action = given_parse_control_action(*item, &found);

        if (action != NULL && found == function)
            return load_agent(d, false) == DRIVER_DONE ? action_exec(&resource, action, time_ms)
                                                       : OCF_ERR_INSTALLED;
    }
    return CONTROL_STATUS_UNKNOWN;
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = ocf_online,
        .find = ocf_resume_managing,
        .offline = ocf_offline,
        .check = ocf_check,
        .survey = ocf_survey,
        .act = ocf_run_clone_action,
        .clean_up = ocf_clean_up,
        .control = ocf_control,
        .could_start = ocf_could_start,
        .probe = ocf_probe,
        .stop_unmanaged = ocf_stop_unmanaged,
        .runs_foreign_code = true,
        .online_probes = true,
        .release = driver_release_noop,
        .command = run_driver_subcommand,
    };

    return tools_is_tool_name(argv[0]) ? run_emulated_tool(argc, argv)
                                       : driver_main(argc, argv, &ops);
}
