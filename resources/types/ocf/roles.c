#include "resources/types/ocf/roles.h"

#include <sys/param.h>
#include <sys/utsname.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/schema/describe.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/pgsqlms.h"

enum { TOPIC_COPY = 3 };

bool resource_is_promoted(const struct instance *in)
{
    return in->role == ROLE_PROMOTED || holds_find(in->d->holds, HOLD_ROLE, NULL);
}

void update_role_record(const struct instance *in, struct action_result monitor)
{
    /* Keep the role recorded after `pre demote`: agents that step down there still need demote. */
    if (!in->d->copy.promotable || (in->expects_demote && resource_is_promoted(in)))
        return;
    if (result_is_promoted(monitor)) {
        if (!resource_is_promoted(in) && holds_find(in->d->holds, HOLD_UNDO, NULL) &&
            (result_is_running(monitor) || !in->role_is_dead))
            holds_record_promoted_role(in->d->holds, 0, false);
    } else if (result_is_running(monitor) || (monitor.status == OCF_NOT_RUNNING && in->is_killed)) {
        holds_drop(in->d->holds, HOLD_ROLE);
    }
}

enum role_reach role_reach(const struct instance *in)
{
    struct hold undo;

    return in->d->copy.promotable && holds_find(in->d->holds, HOLD_UNDO, &undo)
               ? (enum role_reach)undo.undo.note
               : ROLE_BEYOND_KILL;
}

void record_whether_kill_demotes(const struct instance *in, enum role_reach reach)
{
    struct hold undo, noted;

    /* Skip DRBD: its role is kernel state, so killing its helper processes never demotes it. */
    if (!in->d->copy.promotable || strcmp(in->agent.name, "drbd") == 0 ||
        !holds_find(in->d->holds, HOLD_UNDO, &undo) || undo.undo.note == reach)
        return;
    noted = undo;
    noted.undo.note = reach;
    if (holds_add(in->d->holds, &noted))
        holds_drop_one_record(in->d->holds, &undo);
}

uint32_t demote_time_left_ms(const struct instance *in)
{
    uint64_t end_ms = holds_lease_expiry_ms(in->d->holds), now_ms = clock_boot_ms();
    struct hold hold;

    if (end_ms == 0 || !holds_find(in->d->holds, HOLD_ROLE, &hold))
        return UINT32_MAX;
    end_ms += hold.role.budget_ms;
    return end_ms > now_ms ? (uint32_t)(end_ms - now_ms) : DRIVER_HURRY_MS;
}

enum driver_outcome ocf_clone_check_properties(const struct instance *in)
{
    const struct copy_terms *copy = &in->d->copy;

    if (in->role != ROLE_NONE)
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "a clone instance gets its role from a promotion resource: set Role=none");
    if (!copy->promotable)
        return DRIVER_DONE;
    if (!in->metadata.has[ACTION_PROMOTE] || !in->metadata.has[ACTION_DEMOTE])
        return driver_set_answer(DRIVER_NOWHERE, ERROR_NOT_SUPPORTED,
                                 "%s cannot promote and demote: delete the promotion of %s",
                                 in->type.name, copy->instance);
    if (copy->instance[strspn(copy->instance, PLAIN_CHARACTERS)] != '\0')
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "the agent cannot set a score for the name \"%s\": use only letters, "
            "digits and _-.+",
            copy->instance);
    return DRIVER_DONE;
}

void ocf_clone_warn_after_start(const struct instance *in, bool is_adopted)
{
    struct utsname machine;

    /* Do not advise a restart for DRBD: it has no processes that Holdfast could then kill. */
    if (is_adopted && in->d->copy.promotable && strcmp(in->agent.name, "drbd") != 0)
        driver_report_notice(TOPIC_COPY, NOTICE_WARNING,
                             "Holdfast has not started this copy, so it cannot kill the service if "
                             "a demote fails: restart the copy once, or use fencing");
    else if (in->metadata.has[ACTION_NOTIFY] && uname(&machine) == 0 &&
             strcmp(machine.nodename, in->d->node) != 0)
        driver_report_notice(TOPIC_COPY, NOTICE_WARNING,
                             "the node %s has the host name %s, so the agent may not find itself "
                             "or its peers in notifications: make both names equal",
                             in->d->node, machine.nodename);
}

/* ------------------------------------------------------- local notifications */

/* Build the agent's notify variables. An agent listed under `promote` may start as a primary, so
 * list it only if it is recovering, and the cluster has promoted this node. */
static const char *build_notify_lists(const struct instance *in, enum action action, bool recovers)
{
    struct driver *d = in->d;
    struct hold hold;
    bool demotes = action == ACTION_DEMOTE;
    bool promotes =
        recovers && demotes && holds_find(d->holds, HOLD_ROLE, &hold) && hold.role.is_granted != 0;
    const struct {
        const char *name;
        bool has_copy;
    } lists[] = {
        {"active", true},    {"inactive", false},      {"stop", recovers},  {"start", recovers},
        {"demote", demotes}, {"promote", promotes},    {"master", demotes}, {"promoted", demotes},
        {"slave", !demotes}, {"unpromoted", !demotes},
    };
    const char *text =
        arena_printf(&d->call, "notify_type=pre\nnotify_operation=%s\n", action_name(action));

    for (unsigned i = 0; i < COUNT(lists); i++)
        text = arena_printf(&d->call, "%snotify_%s_uname=%s\nnotify_%s_resource=%s\n", text,
                            lists[i].name, lists[i].has_copy ? d->node : " ", lists[i].name,
                            lists[i].has_copy ? d->copy.instance : " ");
    return text;
}

/* Send the local agent a notification for `action`. Only the notification gets the notify lists,
 * and not the action that follows: pgsql would trust an empty list of slaves. */
static void notify_locally(struct instance *in, enum action action, bool recovers)
{
    struct driver *d = in->d;
    struct request r = {.action = ACTION_NOTIFY,
                        .limit_ms = type_get_dword(&in->type, d->newest, "NotifyTimeout"),
                        .within_budget = holds_lease_expiry_ms(d->holds) == 0};

    if (d->copy.instance == NULL || !in->metadata.has[ACTION_NOTIFY])
        return;
    if (!r.within_budget)
        r.limit_ms =
            MIN(driver_cap_stop_timeout_ms(d, r.limit_ms), demote_time_left_ms(in)) / 2 + 1;
    if (recovers && action == ACTION_DEMOTE) /* Leave half of DemoteTimeout to demote. */
        r.limit_ms = MIN(r.limit_ms, type_get_dword(&in->type, d->newest, "DemoteTimeout") / 2 + 1);
    r.lists = build_notify_lists(in, action, recovers);
    in->expects_demote = !action_run(in, r).overtaken && action == ACTION_DEMOTE;
}

void ocf_notify_recovery(struct instance *in, enum action action)
{
    if (holds_lease_expiry_ms(in->d->holds) == 0)
        notify_locally(in, action, true);
}

void ocf_notify_pre_demote(struct instance *in)
{
    if (!in->expects_demote)
        notify_locally(in, ACTION_DEMOTE, false);
}

static bool notify_announces_local_demote(struct driver *d)
{
    static const char head[] = "notify_type=pre\nnotify_operation=demote\n";
    static const char key[] = "\nnotify_demote_uname=";
    const char *nodes = d->copy.lists != NULL ? strstr(d->copy.lists, key) : NULL;

    if (nodes == NULL || strncmp(d->copy.lists, head, strlen(head)) != 0)
        return false;
    nodes += strlen(key);
    return strstr(arena_printf(&d->call, " %.*s ", (int)strcspn(nodes, "\n"), nodes),
                  arena_printf(&d->call, " %s ", d->node)) != NULL;
}

/* ------------------------------------------------------------------- actions */

static struct action_result run_action(const struct instance *in, enum action action,
                                       const char *timeout)
{
    uint32_t limit_ms = type_get_dword(&in->type, in->d->newest, timeout);

    return action_run(in, (struct request){.action = action, .limit_ms = limit_ms});
}

static enum driver_outcome promote_clone_instance(const struct instance *in)
{
    struct action_result e;

    if (!resource_is_promoted(in))
        return driver_fail(ERROR_INVALID_STATE,
                           "%s was started before it had a promotion resource: restart it",
                           in->d->resource);
    if (in->d->copy.keeps_role &&
        result_runs_promoted(run_action(in, ACTION_MONITOR, "MonitorTimeout")))
        return DRIVER_DONE;
    e = run_action(in, ACTION_PROMOTE, "StartTimeout");
    /* If promote was killed, it may still take effect, so fail the whole clone instance. */
    if (e.status != OCF_SUCCESS && e.status != OCF_DEGRADED)
        return driver_set_answer(e.status < 0 ? DRIVER_BROKEN : DRIVER_FAILED, e.code, "%s",
                                 e.text);
    e = run_action(in, ACTION_MONITOR, "MonitorTimeout");
    if (result_runs_promoted(e))
        return DRIVER_DONE;
    return driver_set_answer(DRIVER_BROKEN, e.code,
                             "the service is not promoted after a successful promote: %s", e.text);
}

static enum driver_outcome demote_and_verify(struct instance *in)
{
    ocf_notify_pre_demote(in);
    in->expects_demote = false;
    pgsqlms_keep_control_file_limits(in);
    struct action_result e = run_action(in, ACTION_DEMOTE, "DemoteTimeout"), probe;

    if (e.status < 0)
        return driver_fail(e.code, "%s", e.text);
    probe = run_action(in, ACTION_MONITOR, "MonitorTimeout");
    update_role_record(in, probe);
    if (result_is_running(probe) && !result_is_promoted(probe))
        return DRIVER_DONE;
    if (e.status != OCF_SUCCESS)
        return driver_fail(e.code, "%s", e.text);
    if (probe.status == OCF_NOT_RUNNING)
        return driver_set_answer(DRIVER_ENDED, 0, "the agent's demote has stopped the service");
    return driver_fail(
        probe.code, "the service may still be promoted after a successful demote: %s", probe.text);
}

static enum driver_outcome run_notify(const struct instance *in)
{
    if (!in->metadata.has[ACTION_NOTIFY])
        return DRIVER_DONE;
    struct action_result e = run_action(in, ACTION_NOTIFY, "NotifyTimeout");

    /* Fail this instance, so that pgsqlms repeats its WAL comparison among the other standbys. */
    if (e.status != OCF_SUCCESS && e.outcome != DRIVER_FAILED && pgsqlms_notify_is_pre_promote(in))
        return driver_set_answer(DRIVER_BROKEN, e.code, "%s", e.text);
    return e.status == OCF_SUCCESS ? DRIVER_DONE : driver_fail(e.code, "%s", e.text);
}

enum driver_outcome ocf_clone_run_action(struct instance *in, enum copy_action action)
{
    if (action == COPY_DEMOTE)
        return demote_and_verify(in);
    if (holds_lease_expiry_ms(in->d->holds) != 0)
        return driver_fail(ERROR_CLUSTER_NODE_DOWN, "lease expired");
    in->expects_demote = action == COPY_NOTIFY && notify_announces_local_demote(in->d);
    return action == COPY_PROMOTE ? promote_clone_instance(in) : run_notify(in);
}
