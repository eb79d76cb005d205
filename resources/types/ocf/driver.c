/* The driver of OCF agents: turns the monitor's calls into actions of the agent.
 *
 * Only the agent can undo what it has done to the machine; last_resort.h has three exceptions.
 * Invariant: a HOLD_UNDO stands from before the first start or promote, or from the taking over,
 * until the agent has said that nothing is left (stop_is_confirmed()), at a time when no process of
 * an earlier start can still be at work.
 *
 * Validation, the probe and the stop of something that was found failed come before the hold. So a
 * resource that was never started cannot keep its group on the node. If such a resource may be
 * running all the same, it is refused for all nodes, so that no failover doubles it. */
#include <errno.h>
#include <poll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/os/tree.h"
#include "resources/driver/secrets.h"
#include "resources/driver/standby_question.h"
#include "resources/guardian/exec.h"
#include "resources/schema/control.h"
#include "resources/types/ocf/actions.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/commands.h"
#include "resources/types/ocf/drbd/drbd.h"
#include "resources/types/ocf/given.h"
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
    TOPIC_AGENT = 2, /* The agent cannot check the service, or lacks something of Pacemaker. */
};

/* A process is the driver of one resource, so these are the state of the process. */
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
    /* Only the metadata says whether an agent has roles, and needs notifications. */
    if (wrong != NULL && for_start &&
        (!resource.metadata.is_absent || d->copy.promotable ||
         driver_number(d, "Role") != ROLE_NONE))
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA, "%s", wrong);
    if (wrong != NULL) /* A running resource must be checked and stopped all the same. */
        metadata_assume(d->properties, &resource.metadata);
    resource.tools = tools_install(d);
    if (resource.tools == NULL && for_start)
        return driver_fail(error_from_errno(errno),
                           "cannot create the substitutes for Pacemaker's tools: %s",
                           strerror(errno));
    resource.type = metadata_describe(&resource.metadata, &resource.agent, &d->arena);
    resource.role = (enum role)driver_number(d, "Role");
    resource.d = d;
    if (last_resort_is_slow(&resource))
        d->budget_ms = holds_stop_share_ms(d->budget_ms);
    return DRIVER_DONE;
}

static uint32_t get_number(const char *name)
{
    return type_get_dword(&resource.type, resource.d->newest, name);
}

static struct action_result run_action(enum action action, uint32_t limit_ms)
{
    return action_run(&resource, (struct request){.action = action, .limit_ms = limit_ms});
}

static struct action_result run_probe(void)
{
    return run_action(ACTION_MONITOR, get_number("MonitorTimeout"));
}

/* Pass no code with a success, even a degraded one: it would fail the call (driver_deviate()). */
static enum driver_outcome report_result(enum driver_outcome outcome, struct action_result e)
{
    return driver_set_answer(outcome, outcome == DRIVER_DONE ? 0 : e.code, "%s", e.text);
}

/* Return whether the agent has rejected its parameters or this machine. */
static bool agent_has_refused(struct action_result e)
{
    return e.outcome != DRIVER_FAILED;
}

/* ----------------------------------------------------------------- stopping */

struct stop_result {
    struct action_result stop, probe;
    const char *left; /* Describes leftovers that the agent overlooks; NULL: none. */
};

/* A successful stop counts, unless the probe or `left` contradicts it. */
static bool stop_is_confirmed(struct stop_result s)
{
    if (s.left != NULL)
        return false;
    if (s.probe.status == OCF_NOT_RUNNING || pgsqlms_is_dead(&resource, s.probe))
        return true;
    if (s.probe.status < 0 && holds_find(resource.d->holds, HOLD_ROLE, NULL))
        return false; /* Only a probe that has answered proves a demotion. */
    return s.stop.status == OCF_SUCCESS && !result_running(s.probe) && !result_promoted(s.probe);
}

static uint32_t stop_timeout_ms(void)
{
    return driver_undo_ms(resource.d, get_number("StopTimeout"));
}

/* Run a stop or a demote for `limit_ms`, or for what the budget leaves. Once the budget is used
 * up, the group may run elsewhere: release first what can be released without the agent. */
static struct action_result run_within_budget(enum action action, uint32_t limit_ms)
{
    struct request r = {.action = action};

    drbd_release_frozen(&resource);
    holds_record_timely_stop(resource.d->holds, !last_resort_is_slow(&resource));
    if (!driver_is_overdue(resource.d))
        last_resort_hold(&resource);
    r.limit_ms = driver_stop_ms(resource.d, limit_ms);
    if (driver_is_overdue(resource.d)) {
        r.limit_ms = limit_ms;
        r.agent_ms = limit_ms < DRIVER_HURRY_MS ? limit_ms : DRIVER_HURRY_MS;
        last_resort_release(&resource);
    } else {
        r.within_budget = true;
        r.agent_ms = MIN(r.limit_ms, role_time_left_ms(&resource));
    }
    return action_run(&resource, r);
}

/* Probe after a stop. A probe that hangs must not use up the budget of a lease that expires
 * meanwhile. Nor must it delay the guardian's kill after a stop that has failed: the rest of the
 * budget is for that kill and a second stop. */
static struct action_result probe_after_stop(struct action_result stop)
{
    struct request r = {.action = ACTION_MONITOR,
                        .limit_ms = get_number("MonitorTimeout"),
                        .within_budget = holds_lease_expiry_ms(resource.d->holds) == 0};

    last_resort_release(&resource);
    if (stop.status != OCF_SUCCESS)
        holds_record_timely_stop(resource.d->holds, false);
    return action_run(&resource, r);
}

/* Probe a copy for its role, without using up the budget of a lease that expires meanwhile. */
static struct action_result probe_role(uint32_t limit_ms)
{
    struct request r = {.action = ACTION_MONITOR,
                        .limit_ms = MIN(get_number("MonitorTimeout"), limit_ms),
                        .within_budget = holds_lease_expiry_ms(resource.d->holds) == 0};
    struct action_result e = action_run(&resource, r);

    role_update(&resource, e);
    return e;
}

static uint32_t ms_until(uint64_t end_ms)
{
    uint64_t now_ms = clock_boot_ms();

    return end_ms > now_ms ? (uint32_t)(end_ms - now_ms) : 1;
}

/* The users of a copy may be stopping at the same time, and DRBD cannot be demoted while its device
 * is open. So repeat a demote that the agent has refused. */
static void demote_until(uint64_t end_ms)
{
    for (;;) {
        struct action_result e = run_within_budget(ACTION_DEMOTE, ms_until(end_ms));

        if (!resource.d->copy.promotable || e.status < 0 ||
            !result_runs_promoted(probe_role(ms_until(end_ms))) || e.status == OCF_SUCCESS ||
            ms_until(end_ms) <= AGAIN_MS ||
            (resource.is_killed && holds_lease_expiry_ms(resource.d->holds) != 0))
            return;
        poll(NULL, 0, AGAIN_MS);
    }
}

/* A `pre demote` may restart a crashed primary, and the kill after lease expiry is not repeated. So
 * after that kill only a primary that has survived it is notified. */
static void demote_copy(uint32_t limit_ms, uint32_t stop_limit_ms)
{
    struct driver *d = resource.d;

    drbd_release_frozen(&resource);
    if (!resource.is_killed || holds_lease_expiry_ms(d->holds) == 0 ||
        (resource.metadata.has[ACTION_NOTIFY] &&
         result_runs_promoted(probe_role(role_time_left_ms(&resource) / 4 + 1))))
        copy_notify_demote(&resource);
    resource.expects_demote = false;
    if (holds_lease_expiry_ms(d->holds) != 0)
        limit_ms = MIN(limit_ms, driver_stop_ms(d, stop_limit_ms) / 2);
    demote_until(clock_boot_ms() + limit_ms);
}

/* Demote before a stop that has `limit_ms`, and return the time that the stop then has. A Role
 * shares that time, because it is the default TerminateBudget. */
static uint32_t demote_for_stop(uint32_t limit_ms)
{
    if (resource.d->copy.promotable) {
        demote_copy(driver_undo_ms(resource.d, get_number("DemoteTimeout")), limit_ms);
        return limit_ms;
    }
    uint32_t half_ms = driver_stop_ms(resource.d, limit_ms) / 2;
    uint64_t begin_ms = clock_boot_ms(), taken_ms;

    demote_until(begin_ms + half_ms);
    taken_ms = clock_boot_ms() - begin_ms;
    return limit_ms - (uint32_t)MIN(taken_ms, half_ms);
}

/* Demote, stop and probe. The stop follows a demote that has failed, too.
 *
 * Invariant: a stop that finishes within the timeout that it is given finishes within the budget.
 * Agents plan with that time: VirtualDomain destroys its guest only 5 s before the timeout. So a
 * stop is given no more than the budget leaves, and is restarted if lease expiry shortens its time.
 * With `recovers`, the copy has failed, and gets its notifications first. */
static struct stop_result stop_service(bool promoted, bool recovers)
{
    uint32_t limit_ms = stop_timeout_ms();
    struct stop_result s = {0};

    if (promoted && recovers)
        copy_notify_recovery(&resource, ACTION_DEMOTE);
    if (promoted)
        limit_ms = demote_for_stop(limit_ms);
    if (recovers)
        copy_notify_recovery(&resource, ACTION_STOP);
    do {
        do
            s.stop = run_within_budget(ACTION_STOP, limit_ms);
        while (s.stop.overtaken);
        s.probe = probe_after_stop(s.stop);
    } while (s.probe.overtaken);
    role_update(&resource, s.probe);
    s.left = stop_is_confirmed(s) ? last_resort_check_stop(&resource) : NULL;
    if (s.left != NULL && s.stop.status == OCF_SUCCESS)
        driver_log("%s", s.left);
    holds_record_timely_stop(resource.d->holds, false);
    return s;
}

static const char *why_stop_is_unconfirmed(struct stop_result s)
{
    if (s.stop.status != OCF_SUCCESS)
        return s.stop.text;
    if (s.left != NULL)
        return s.left;
    return arena_printf(&resource.d->call,
                        "the resource is still running after a successful stop: %s", s.probe.text);
}

static void drop_holds(const struct driver *d)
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
    tool_warnings_begin_stop(&d->call);
    s = stop_service(role_is_held(&resource), false);
    /* A stop that was killed at its limit may have left more than the probe sees. */
    if (!stop_is_confirmed(s) || s.stop.status < 0)
        return driver_fail(s.stop.code, "%s", why_stop_is_unconfirmed(s));
    /* A former driver may have died in a start whose `mount` or `ip` still runs. Then the hold
     * stays for the clean-up, which comes after the guardian has killed all such processes. */
    if (has_started)
        drop_holds(d);
    return DRIVER_DONE;
}

/* Give a failed primary one DemoteTimeout to be recovered and demoted by its agent. Returns false
 * if that has failed, and the guardian is to kill what the agent has started. */
static bool recover_primary(void)
{
    uint64_t end_ms = clock_boot_ms() + driver_undo_ms(resource.d, get_number("DemoteTimeout"));
    struct action_result found = probe_role(stop_timeout_ms());

    /* The kill may have missed a server that was started manually, and that hangs now. */
    if (resource.role_is_dead && found.status >= 0 && found.status != OCF_ERR_GENERIC &&
        !result_runs_promoted(found) && !pgsqlms_is_up(&resource))
        holds_drop(resource.d->holds, HOLD_ROLE);
    if (!role_is_held(&resource) || (found.status < 0 && pgsqlms_is_down(&resource)))
        return true;
    /* On a full disk pgsqlms would start the server, fail to write its shutdown checkpoint, and
     * wait for that until DemoteTimeout. */
    if (!resource.role_is_dead && !pgsqlms_lacks_space(&resource))
        copy_notify_recovery(&resource, ACTION_DEMOTE);
    if (pgsqlms_is_down(&resource))
        return true;
    demote_copy(ms_until(end_ms), stop_timeout_ms());
    if (!role_is_held(&resource) || role_reach(&resource) != ROLE_IN_PROCESSES)
        return true;
    driver_log("the failed primary was not demoted: giving up its role once it has been killed");
    role_set_reach(&resource, ROLE_GIVEN_UP);
    return role_reach(&resource) != ROLE_GIVEN_UP;
}

/* At lease expiry all resources of a group stop at once, so a stop may fail only because another
 * resource still uses this one. Repeat it soon: the group's budget is running. */
static void ocf_clean_up(struct driver *d)
{
    uint64_t end_ms = clock_boot_ms();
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
    promoted = role_is_held(&resource) && !recovers;
    if (recovers && role_is_held(&resource) && !recover_primary())
        return;
    if (pgsqlms_is_down(&resource)) { /* The agent's stop would fail or hang. */
        drop_holds(d);
        return;
    }
    for (int pause_ms = AGAIN_MS;; pause_ms *= 2) {
        struct stop_result s = stop_service(promoted, recovers);

        if (stop_is_confirmed(s)) {
            drop_holds(d);
            return;
        }
        if (s.stop.code == ERROR_RESOURCE_CALL_TIMED_OUT) {
            driver_undo_timed_out(d, stop_timeout_ms());
            return; /* The guardian gives the next clean-up the longer time. */
        }
        promoted =
            result_promoted(s.probe) ||
            ((promoted || holds_find(d->holds, HOLD_ROLE, NULL)) && !result_running(s.probe));
        recovers = false;
        arena_release(&d->call);
        if (pause_ms > AGAIN_MS_MAX)
            pause_ms = AGAIN_MS_MAX;
        if (clock_boot_ms() + (uint64_t)pause_ms >= end_ms)
            return;
        poll(NULL, 0, pause_ms);
    }
}

/* ----------------------------------------------------------------- checking */

/* Notify the cluster of a manual promotion (groupmgr/rules/sets/last_primary.h). An attribute gets
 * past monitors of any release, and its commit is retried for as long as the lease lasts. */
static void report_found_promoted(struct driver *d)
{
    const char *name = arena_printf(&d->call, "found-promoted-%s", d->copy.instance), *why;
    const struct attribute_key key = {.node = d->node, .name = name};
    const struct attribute_change found = {.key = key, .value = "1"};

    if (cluster_view_commit(&found, &d->call, &why) != 0)
        driver_log("the cluster may not know that this copy was promoted manually: %s. Mark the "
                   "last primary as outdated",
                   why);
    cluster_view_commit(&(struct attribute_change){.key = key}, &d->call, &why);
}

/* Demote a copy that is promoted without the cluster's order. */
static enum driver_outcome demote_if_not_granted(struct action_result found)
{
    struct hold hold;

    role_update(&resource, found);
    if (!holds_find(resource.d->holds, HOLD_ROLE, &hold) || hold.role.is_granted != 0)
        return DRIVER_DONE;
    driver_log("the service is promoted, but its promotion is not on this node: demoting it");
    return copy_act(&resource, COPY_DEMOTE);
}

/* The guardian is the parent of the driver, and of each daemon that the agent has started. Its
 * checks do not count: a role in the kernel would seem to be one that a kill removes. */
static bool service_has_processes(void)
{
    struct tree tree = {0};
    bool has = false;

    tree_collect(&tree, getppid(), &(pid_t){getpid()}, 1);
    for (size_t i = 0; !has && i < tree.count; i++) {
        const struct tree_process *p = &tree.processes[i];

        has = p->below && p->parent == getppid() &&
              !process_file_has(p->pid, "comm", EXEC_CHECK_NAME) &&
              !process_file_has(p->pid, "environ", EXEC_CHECK_VARIABLE);
    }
    tree_release(&tree);
    return has;
}

/* Many agents validate the service's files in each action. So a file with a typing error fails the
 * check, although the service has not read it, and could not be started again. */
static enum driver_outcome fail_check(struct action_result e, bool thorough)
{
    report_result(DRIVER_FAILED, e);
    if (has_started && pgsqlms_is_down(&resource))
        return driver_no_recheck(true);
    if (e.status == OCF_NOT_RUNNING || e.status == OCF_FAILED_PROMOTED)
        return driver_no_recheck(thorough);
    if (!has_started || !(agent_has_refused(e) || e.failed_to_exec) ||
        pgsqlms_lacks_data(&resource) || !(service_has_processes() || pgsqlms_is_up(&resource)))
        return DRIVER_FAILED;
    driver_report_notice(TOPIC_AGENT, NOTICE_WARNING,
                         "the service runs, but cannot be checked, and may not start again: "
                         "correct its configuration; %s",
                         e.text);
    return report_result(DRIVER_DONE, e);
}

static enum driver_outcome ocf_check(struct driver *d, bool thorough)
{
    struct action_result e;

    if (load_agent(d, false) != DRIVER_DONE)
        return DRIVER_FAILED;
    e = action_run(&resource, (struct request){.action = ACTION_MONITOR,
                                               .limit_ms = get_number("MonitorTimeout"),
                                               .recurring = true,
                                               .level = thorough ? get_number("CheckLevel") : 0});
    if (tools_apply_ban(d, DRIVER_DONE) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    if (!result_running(e))
        return fail_check(e, thorough);
    driver_report_notice(TOPIC_AGENT, NOTICE_WARNING, "%s", tool_warning(&resource));
    if (result_runs_promoted(e) && pgsqlms_check_space(&resource) != DRIVER_DONE)
        return driver_no_recheck(true);
    pgsqlms_check_timeline(&resource);
    if (d->copy.promotable)
        role_set_reach(&resource, service_has_processes() ? ROLE_IN_PROCESSES : ROLE_BEYOND_KILL);
    if (d->copy.promotable && has_started) {
        bool is_promoted_unordered = result_runs_promoted(e) && !role_is_held(&resource);

        role_update(&resource, e); /* The daemon knows whether an operator may have promoted it. */
        if (is_promoted_unordered)
            report_found_promoted(d);
    } else if (d->copy.promotable) {
        enum driver_outcome outcome = demote_if_not_granted(e);

        if (outcome != DRIVER_DONE)
            return outcome == DRIVER_ENDED ? outcome : DRIVER_BROKEN;
    } else if (result_runs_promoted(e) != (resource.role == ROLE_PROMOTED)) {
        driver_fail(e.code, "the resource should %sbe promoted (Role), but %s",
                    result_runs_promoted(e) ? "not " : "", e.text);
        return driver_no_recheck(thorough);
    }
    if (drbd_check(&resource, thorough) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (is_degraded != (e.status >= OCF_DEGRADED)) {
        is_degraded = !is_degraded;
        driver_log("%s", e.text);
    }
    return is_degraded ? report_result(DRIVER_DONE, e) : DRIVER_DONE;
}

static enum driver_outcome ocf_act(struct driver *d, enum copy_action action)
{
    if (load_agent(d, false) != DRIVER_DONE)
        return DRIVER_FAILED;
    enum driver_outcome outcome = copy_act(&resource, action);

    if (outcome == DRIVER_DONE && action == COPY_PROMOTE)
        outcome = drbd_complete_promotion(&resource);
    return tools_apply_ban(d, outcome);
}

static enum driver_outcome ocf_find(struct driver *d)
{
    (void)d; /* Only the agent knows anything, and the next check asks it. */
    has_started = true;
    return DRIVER_DONE;
}

/* ----------------------------------------------------------------- starting */

static enum driver_outcome check_properties(struct driver *d)
{
    const struct metadata *m = &resource.metadata;
    const char *fault = type_values_fault(d->type, d->properties, &d->call);
    char text[256];
    /* Another node may have another version of the agent, with more parameters. */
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
        return copy_check_properties(&resource);
    if (resource.role == ROLE_NONE)
        return DRIVER_DONE;
    if (!m->has[ACTION_PROMOTE] || !m->has[ACTION_DEMOTE])
        return driver_set_answer(DRIVER_NOWHERE, ERROR_NOT_SUPPORTED,
                                 "%s cannot promote and demote: set Role=none", resource.type.name);
    if (m->has[ACTION_NOTIFY] && get_number("WithoutNotify") == 0)
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_NOT_SUPPORTED,
            "%s synchronizes its replicas through clone notifications, which only copies get: "
            "use a group set and a promotion, or set WithoutNotify=on if the service itself "
            "refuses to promote an outdated replica",
            resource.type.name);
    return DRIVER_DONE;
}

/* Validate, if the agent can. Pacemaker does not, so some agents reject in validate-all what they
 * would run well. */
static bool run_validate_all(uint32_t limit_ms, struct action_result *ret)
{
    if (!resource.metadata.has[ACTION_VALIDATE] || get_number("Validate") == 0)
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

static bool take_undo_hold(struct driver *d)
{
    /* The clean-up may begin a last stop and probe just before its StopTimeout is over. */
    uint64_t limit_ms =
        2 * (uint64_t)get_number("StopTimeout") + get_number("MonitorTimeout") + DRIVER_SILENCE_MS;
    struct hold undo = {.kind = HOLD_UNDO};

    if (d->copy.instance != NULL)
        limit_ms += 2 * (uint64_t)get_number("NotifyTimeout");
    if (d->copy.promotable)
        limit_ms += get_number("DemoteTimeout");
    undo.undo.limit_ms = limit_ms < UINT32_MAX ? (uint32_t)limit_ms : UINT32_MAX;
    last_resort_prepare(&resource, &undo);
    return holds_take(d->holds, &undo);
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

/* A promoted copy is never left unmanaged, even if it fails validation: another node would be
 * promoted beside it. */
static enum driver_outcome manage_promoted_copy(struct driver *d, struct action_result *found)
{
    /* A crashed primary has the role only while it recovers, and only if it had no successor. */
    bool is_granted = result_running(*found) ? d->copy.keeps_role : d->copy.recovers;

    if (!take_undo_hold(d) || !holds_take_role(d->holds, 0, is_granted))
        return driver_fail_to_hold(errno);
    if (result_running(*found)) {
        enum driver_outcome outcome = demote_if_not_granted(*found);

        if (!is_granted)
            report_found_promoted(d);
        if (outcome != DRIVER_ENDED)
            return outcome;
    }
    struct stop_result s = stop_service(!result_running(*found), true);

    if (!stop_is_confirmed(s))
        return driver_fail(s.stop.code, "%s", why_stop_is_unconfirmed(s));
    holds_drop(d->holds, HOLD_ROLE);
    *found = s.probe;
    if (!result_promoted(s.probe))
        return DRIVER_DONE;
    drop_holds(d);
    return refuse_crashed_primary(s.probe);
}

/* Validate and probe, and stop what is found failed. `*ret_found` then runs, or is not running. */
static enum driver_outcome validate_and_probe(struct action_result *ret_found)
{
    struct action_result validation;
    bool valid = run_validate_all(get_number("MonitorTimeout"), &validation);
    struct action_result found = run_probe();

    /* The agent holds no election for the last primary. */
    if (resource.d->copy.recovers && pgsqlms_is_restored(&resource))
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
    pgsqlms_keep_limits(&resource);
    *ret_found = found;
    if (resource.d->copy.promotable && result_promoted(found))
        return manage_promoted_copy(resource.d, ret_found);
    if (!valid && (result_running(found) || result_promoted(found)))
        return driver_set_answer(DRIVER_NOWHERE, validation.code,
                                 "the service already runs here, but is left unmanaged: %s",
                                 validation.text);
    if (!valid)
        return report_result(validation.outcome, validation);
    if (agent_has_refused(found))
        return report_result(found.outcome, found);
    if (!result_running(found) && found.status != OCF_NOT_RUNNING) {
        struct stop_result s = stop_service(result_promoted(found), true);

        if (!stop_is_confirmed(s))
            return driver_set_answer(
                DRIVER_NOWHERE, s.stop.code,
                "the service was found failed on this node, and may still run: stop "
                "it manually; %s",
                why_stop_is_unconfirmed(s));
        found = s.probe;
    }
    *ret_found = found;
    return DRIVER_DONE;
}

/* Report a start that has failed. An agent that rejects start, stop and monitor alike has started
 * nothing, and would never confirm a stop. */
static enum driver_outcome fail_start(struct driver *d, struct action_result start)
{
    if (agent_has_refused(start)) {
        struct stop_result s = stop_service(false, false);

        if (agent_has_refused(s.stop) && agent_has_refused(s.probe))
            drop_holds(d);
    }
    return report_result(start.outcome, start);
}

/* Bring the resource from the state `found` to its role, and check it. */
static enum driver_outcome start_in_role(struct driver *d, struct action_result found)
{
    struct action_result e = {.status = OCF_SUCCESS};

    if (!result_running(found)) {
        e = run_action(ACTION_START, get_number("StartTimeout"));
        if (e.status != OCF_SUCCESS && e.status != OCF_DEGRADED)
            return fail_start(d, e);
    }
    last_resort_note_start(&resource);
    if (resource.role == ROLE_PROMOTED && !result_runs_promoted(found))
        e = run_action(ACTION_PROMOTE, get_number("StartTimeout"));
    else if (resource.role != ROLE_PROMOTED && result_runs_promoted(found) && !d->copy.promotable)
        e = run_action(ACTION_DEMOTE, get_number("StopTimeout"));
    if (e.status != OCF_SUCCESS && e.status != OCF_DEGRADED)
        return report_result(e.outcome, e);
    return ocf_check(d, false);
}

static enum driver_outcome ocf_online(struct driver *d)
{
    enum driver_outcome outcome;
    struct action_result found = {0};

    /* Processes of the former start may be at work: only the guardian can kill them. */
    if (holds_find(d->holds, HOLD_UNDO, NULL))
        return driver_fail(ERROR_PROCESS_ABORTED,
                           "the resource's driver exited during the agent's start action");
    outcome = load_agent(d, true);
    if (outcome == DRIVER_DONE)
        outcome = driver_secrets_provide(d, &resource.type, &(struct credentials_reader){0});
    if (outcome == DRIVER_DONE)
        outcome = check_properties(d);
    if (outcome == DRIVER_DONE)
        outcome = drbd_register(&resource);
    if (outcome == DRIVER_DONE)
        outcome = validate_and_probe(&found);
    if (outcome == DRIVER_DONE && !result_running(found))
        outcome = pgsqlms_check_space(&resource);
    if (outcome != DRIVER_DONE)
        return outcome;
    if (!take_undo_hold(d))
        return driver_fail_to_hold(errno);
    outcome = tools_apply_ban(d, start_in_role(d, found));
    has_started = outcome == DRIVER_DONE;
    if (d->copy.instance != NULL && resource.metadata.has[ACTION_NOTIFY])
        driver_report_listening();
    if (has_started && d->copy.instance != NULL)
        copy_warn(&resource, result_running(found));
    if (has_started && result_running(found))
        return driver_set_answer(DRIVER_DONE, 0,
                                 "taken over: the agent found the service already running");
    return outcome;
}

/* Take the steps of a start up to its validate-all. That may need the resource's providers, which
 * do not run on a standby. */
static enum driver_outcome validate_on_standby(struct driver *d)
{
    const char *severity_prefix = value_is_true(d->question, "has_providers") ? STANDBY_UNSURE : "";
    struct action_result e;

    if (load_agent(d, true) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    const char *unread = driver_secrets_read(d, &resource.type);
    if (unread != NULL)
        return driver_fail(ERROR_NOT_FOUND, "%s%s", severity_prefix, unread);
    if (check_properties(d) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    const char *side_effect = ocf_validation_side_effect(&resource);
    if (side_effect != NULL && get_number("Validate") != 0)
        return driver_fail(ERROR_NOT_SUPPORTED, STANDBY_SKIPPED "the agent's validate-all could %s",
                           side_effect);
    if (run_validate_all(MIN(get_number("MonitorTimeout"), DRIVER_SILENCE_MS * 4 / 5), &e))
        return DRIVER_DONE;
    if (e.code == ERROR_RESOURCE_CALL_TIMED_OUT)
        return driver_fail(e.code, STANDBY_UNCHECKED "the agent's validate-all timed out");
    return driver_fail(e.code, "%s%s", severity_prefix, e.text);
}

/* Agents expect one action at a time, so none is run beside the checks of a running resource. */
static enum driver_outcome ocf_could_start(struct driver *d)
{
    enum driver_outcome outcome = ocf_check_files(d);

    if (outcome != DRIVER_DONE || !standby_is_thorough(d->question) ||
        value_is_true(d->question, "runs_here"))
        return outcome;
    return ocf_check_isolated(d, validate_on_standby);
}

static enum presence presence;

/* As in Pacemaker, a node that lacks the service's software does not run it. */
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
    if (!result_running(e))
        return report_result(DRIVER_FAILED, e);
    presence = result_runs_promoted(e) ? PRESENCE_PROMOTED : PRESENCE_RUNNING;
    if (check_properties(d) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (ocf_validation_side_effect(&resource) != NULL ||
        run_validate_all(get_number("MonitorTimeout"), &e))
        return DRIVER_DONE;
    return report_result(DRIVER_FAILED, e);
}

static enum driver_outcome ocf_probe(struct driver *d, enum presence *ret)
{
    const char *wrong;

    if (agent_find(d->type_name, &d->call, &resource.agent, &wrong) == AGENT_MISSING)
        presence = PRESENCE_STOPPED;
    enum driver_outcome outcome = ocf_check_isolated(d, probe_agent);
    *ret = presence;
    return outcome;
}

static int ocf_control(struct driver *d, uint32_t function, uint32_t time_ms)
{
    _Static_assert((int)OCF_ERR_UNIMPLEMENTED == (int)CONTROL_STATUS_UNKNOWN, "passed on as it is");
    for (const char **item = driver_strings(d, "ControlActions"); *item != NULL; item++) {
        uint32_t found;
        const char *action = given_control_action(*item, &found);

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
        .find = ocf_find,
        .offline = ocf_offline,
        .check = ocf_check,
        .act = ocf_act,
        .clean_up = ocf_clean_up,
        .control = ocf_control,
        .could_start = ocf_could_start,
        .probe = ocf_probe,
        .release = driver_release_as_is,
        .command = commands_run,
    };

    return tools_is_tool_name(argv[0]) ? tools_run(argc, argv) : driver_main(argc, argv, &ops);
}
