/* Reports of the owner's monitor about its resources.
 *
 * A report counts only if it comes from the present incarnation of the node that owns the group,
 * and speaks of the present run of the resource. All others are out of date and ignored without an
 * error: monitors repeat a report until it is applied. Only REPORT_STARTABLE, REPORT_FITNESS and
 * REPORT_UNMANAGED_STOP may come from any node. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/commands/attributes.h"
#include "groupmgr/commands/groups/resource.h"
#include "groupmgr/commands/handlers.h"
#include "groupmgr/rules/calls/call_watch.h"
#include "groupmgr/rules/calls/locking.h"
#include "groupmgr/rules/cluster_maintenance.h"
#include "groupmgr/rules/manual_starts.h"
#include "groupmgr/rules/outcome.h"
#include "groupmgr/rules/placement/move_check.h"
#include "groupmgr/rules/placement/move_return.h"
#include "groupmgr/rules/recovery/failure.h"
#include "groupmgr/rules/recovery/retry.h"
#include "groupmgr/rules/resource_maintenance.h"
#include "groupmgr/rules/sets/election.h"
#include "groupmgr/rules/sets/steps.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/continuation.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/resources/held_guest.h"
#include "groupmgr/state/transition.h"

enum { REPORT_TEXT_BYTES_MAX = 1024 }; /* Longer texts of handlers are cut. */

/* Get the handler's text, cut to the limit without splitting a character; NULL if there is none. */
static const char *report_text(const struct report *report, char buf[REPORT_TEXT_BYTES_MAX + 1])
{
    if (report->text == NULL)
        return NULL;
    snprintf(buf, REPORT_TEXT_BYTES_MAX + 1, "%s", report->text);
    size_t len = strlen(buf);
    while (!utf8_is_valid(buf, len) && len > REPORT_TEXT_BYTES_MAX - 4)
        buf[--len] = '\0';
    return buf;
}

static void report_failure(struct cluster *c, struct resource_record *r, enum cause cause,
                           const struct report *report, uint32_t default_code)
{
    char text[REPORT_TEXT_BYTES_MAX + 1];

    /* The causes CANNOT_ONLINE_... fit only a start. For a resource that was running already, this
     * is an ordinary failure. */
    if (r->resource.state != RESOURCE_ONLINE_PENDING)
        cause = CAUSE_FAILED;
    uint32_t code = report->code != 0 ? report->code : default_code;

    if (resource_is_being_probed(&r->resource))
        resource_on_probe_failed(c, r, cause, code, report_text(report, text));
    else
        resource_fails(c, r, cause, code, report_text(report, text));
}

/* Return whether a clean stop of `r` completes the release of its guest. A forced offline or a new
 * dependent has overruled the release. */
static bool stop_completes_release(const struct resource_record *r)
{
    return resource_is_released_guest(&r->resource) && !r->resource.terminate &&
           r->dependent_count == 0 && r->resource.group->operation.resource != r->resource.id;
}

/* May free `r`. */
static void report_end(struct cluster *c, struct resource_record *r, enum resource_state next,
                       const struct report *report)
{
    char buf[REPORT_TEXT_BYTES_MAX + 1];
    const char *text = report_text(report, buf);
    bool keeps_code = next != RESOURCE_ONLINE || report->code != REPORT_CODE_UNPROVED;
    bool deletes = report->code == 0 && stop_completes_release(r);

    if (next == RESOURCE_OFFLINE && report->code == 0 && cluster_is_released(c))
        disk_clear_reserved(c, r);
    if (next == RESOURCE_ONLINE && report->code != REPORT_CODE_UNPROVED)
        move_return_forget_resource(c, r);
    apply_report_to_open_calls(c, r, report, text);
    resource_enter_reported(c, r, next, keeps_code ? report->code : 0, text);
    if (!keeps_code && r->resource.original != nullptr)
        timer_set_in(c, &r->proof, OUTCOME_MOVE_PROOF_MS);
    if (deletes)
        resource_delete(c, r);
}

static void report_lock(struct cluster *c, struct resource_record *r, const struct report *report)
{
    char buf[REPORT_TEXT_BYTES_MAX + 1];

    if (resource_runs(r))
        driver_lock_update(c, r, report->event == REPORT_LOCKED, report_text(report, buf));
}

/* Handle a failure inside a resource that itself goes on running (of a guest, say). To recover, the
 * resource must stop first, and only the owner can stop it. So ask the owner to stop the resource
 * and report a failure; that report then counts as the failure. */
static void report_embedded_failure(struct cluster *c, struct resource_record *r,
                                    const struct report *report)
{
    enum { NONE, LOG_ONLY, RECOVER };
    char buf[REPORT_TEXT_BYTES_MAX + 1];
    const char *reason = report_text(report, buf);
    struct resource *res = &r->resource;

    if (res->state != RESOURCE_ONLINE || res->embedded_failure ||
        res->embedded_failure_action == NONE)
        return;
    res->embedded_failure = true;
    if (res->embedded_failure_action == RECOVER && res->restart_action != 0 && !res->maintenance &&
        resource_should_run(r))
        res->fail_requested = true;
    /* The result of the last start or stop stays while a call or a warning depends on it. */
    if (reason != NULL && (res->status_code == 0 || (!resource_lost_saved_state(res) &&
                                                     !operation_runs(&res->group->operation)))) {
        res->status_code = 0;
        resource_set_text(res, reason);
    }
    resource_note_text(c, r, CAUSE_EMBEDDED_FAILURE, reason);
}

static void report_embedded_recovered(struct cluster *c, struct resource_record *r)
{
    if (!r->resource.embedded_failure)
        return;
    r->resource.embedded_failure = false;
    if (r->resource.status_code == 0)
        resource_set_text(&r->resource, NULL);
    resource_note(c, r, CAUSE_EMBEDDED_RECOVERED);
}

/* Record an event only for the first obstacle: a handler may change its words again and again. */
static void report_obstacle(struct cluster *c, struct resource_record *r, const char *text)
{
    bool first = r->resource.obstacle == NULL;

    free(r->resource.obstacle);
    r->resource.obstacle = xstrdup(text);
    digest_touch(c, &r->tracked);
    if (!first || text == NULL)
        return;
    resource_note(c, r, CAUSE_END_HELD_UP);
    attributes_on_stop_held_up(c, &r->resource);
}

static void report_notice(struct cluster *c, struct resource_record *r, const struct report *report)
{
    char buf[REPORT_TEXT_BYTES_MAX + 1];

    if (!resource_runs(r))
        return;
    free(r->resource.notice);
    r->resource.notice = xstrdup(report_text(report, buf));
    r->resource.notice_warns = report->text != NULL && report->code != 0;
    digest_touch(c, &r->tracked);
    apply_notice_to_open_calls(c, &r->resource);
}

static void report_suspension(struct cluster *c, struct resource_record *r,
                              const struct report *report)
{
    char buf[REPORT_TEXT_BYTES_MAX + 1];

    if (!resource_runs(r))
        return;
    if (report->event == REPORT_RESUMED) {
        resource_note_text(c, r, CAUSE_SUSPENDED, report_text(report, buf));
        return;
    }
    free(r->resource.unsuspendable);
    r->resource.unsuspendable = xstrdup(report_text(report, buf));
    digest_touch(c, &r->tracked);
}

static void report_guest_use(struct cluster *c, struct resource_record *r,
                             const struct report *report)
{
    char buf[REPORT_TEXT_BYTES_MAX + 1];

    if (!resource_runs(r))
        return;
    guest_use_set(c, r, report->code, report_text(report, buf));
    digest_touch(c, &r->tracked);
    account_follow_guests(c, group_record(r->resource.group));
}

static void report_guest_files(struct cluster *c, struct resource_record *r, uint32_t files)
{
    if (!resource_runs(r) || files > GUEST_FILES_SAVED || strcmp(r->resource.type, GUEST_TYPE) != 0)
        return;
    r->files = files;
    digest_touch(c, &r->tracked);
}

static void report_outcome(struct cluster *c, struct resource_record *r,
                           const struct report *report)
{
    char buf[REPORT_TEXT_BYTES_MAX + 1];
    const char *text = report_text(report, buf);

    if (!resource_runs(r))
        return;
    if (report->event == REPORT_OBSTACLE)
        report_obstacle(c, r, text);
    else if (report->event == REPORT_ENDED)
        resource_on_self_stop(c, r, text);
    else if (r->resource.state == RESOURCE_OFFLINE_PENDING)
        resource_on_stop_refused(c, r, report->code != 0 ? report->code : ERROR_RESOURCE_FAILED,
                                 text);
}

static void report_count(struct cluster *c, struct resource_record *r, const struct report *report)
{
    static const enum cause causes[] = {
        [REPORT_FAILED] = CAUSE_FAILED,
        [REPORT_CANNOT_ONLINE_HERE] = CAUSE_CANNOT_ONLINE_HERE,
        [REPORT_CANNOT_ONLINE_ANYWHERE] = CAUSE_CANNOT_ONLINE_ANYWHERE,
    };
    enum resource_state state = r->resource.state;
    char buf[REPORT_TEXT_BYTES_MAX + 1];

    switch (report->event) {
    case REPORT_ONLINE:
        if (state == RESOURCE_ONLINE_PENDING)
            report_end(c, r, RESOURCE_ONLINE, report);
        break;
    case REPORT_OFFLINE:
        if (state == RESOURCE_OFFLINE_PENDING)
            report_end(c, r, RESOURCE_OFFLINE, report);
        else if (resource_runs(r)) /* The resource ended without a request. */
            report_failure(c, r, CAUSE_FAILED, report, ERROR_RESOURCE_NOT_ONLINE);
        else
            clear_continue_flag(c, r);
        break;
    case REPORT_FAILED:
    case REPORT_CANNOT_ONLINE_HERE:
    case REPORT_CANNOT_ONLINE_ANYWHERE:
        if (resource_runs(r))
            report_failure(c, r, causes[report->event], report, ERROR_RESOURCE_FAILED);
        break;
    case REPORT_LOCKED:
    case REPORT_UNLOCKED:
        report_lock(c, r, report);
        break;
    case REPORT_EMBEDDED_FAILURE:
        report_embedded_failure(c, r, report);
        break;
    case REPORT_EMBEDDED_RECOVERED:
        report_embedded_recovered(c, r);
        break;
    case REPORT_STAYS_ONLINE:
    case REPORT_ENDED:
    case REPORT_OBSTACLE:
        report_outcome(c, r, report);
        break;
    case REPORT_NOTICE:
        report_notice(c, r, report);
        break;
    case REPORT_DISK_GUARD:
        disk_report(c, r, report->code, report_text(report, buf));
        break;
    case REPORT_UNSUSPENDABLE:
    case REPORT_RESUMED:
        report_suspension(c, r, report);
        break;
    case REPORT_GUEST_USE:
        report_guest_use(c, r, report);
        break;
    case REPORT_GUEST_FILES:
        report_guest_files(c, r, report->code);
        break;
    case REPORT_PROBED:
        maintenance_record_probe(c, r);
        break;
    case REPORT_DOWN_IN_MAINTENANCE:
        maintenance_record_service(c, r, report->code != 0);
        break;
    case REPORT_LISTENS:
    case REPORT_NOTIFIED:
        handle_notification_report(&r->resource, report);
        break;
    case REPORT_FOUND_PROMOTED:
    case REPORT_STOPPED_BY_DEMOTE:
        if (report->event == REPORT_FOUND_PROMOTED && r->resource.owes_probe)
            maintenance_on_manual_primary(c, r);
        else
            on_promotion_report(c, r, report->event);
        break;
    case REPORT_DATA_GONE:
    case REPORT_DATA_PLACE:
    case REPORT_FITNESS:
    case REPORT_STARTABLE:
    case REPORT_TARGET_FITS:
    case REPORT_TARGET_UNFIT:
    case REPORT_UNMANAGED_STOP:
    case REPORT_EVENT_END:
        break;
    }
}

static void report_unmanaged_stop(struct cluster *c, struct resource_record *r,
                                  const struct report *report)
{
    char buf[REPORT_TEXT_BYTES_MAX + 1];

    if (report->text != NULL && !group_is_set(r->resource.group))
        resource_note_text(
            c, r, report->code == 0 ? CAUSE_UNMANAGED_STOPPED : CAUSE_UNMANAGED_STOP_FAILED,
            report_text(report, buf));
}

static void report_data_place(struct cluster *c, struct resource_record *r,
                              const struct report *report)
{
    struct data_place place;

    if (!data_place_parse(report->code, report->text, &place) ||
        !data_place_is_news(&r->resource, &place))
        return;
    data_places_add(c, r, &place);
    if (place.kind != DATA_ON_GROUP_MOUNT)
        resource_note_text(c, r, CAUSE_DATA_FOUND, place.path);
}

static void report_data_gone(struct cluster *c, struct resource_record *r, const char *path)
{
    if (path != nullptr && resource_has_data_on_owner(&r->resource))
        data_places_forget_path(c, r, path);
}

static void report_fitness(struct cluster *c, struct resource_record *r,
                           const struct node_record *from, enum fitness fitness)
{
    enum fitness former = resource_fitness_on(&r->resource, &from->node);

    if (fitness >= FITNESS_COUNT || fitness == former || group_is_set(r->resource.group))
        return;
    fitness_set(c, r, &from->node, fitness);
    if (former == FITNESS_LACKS_STORAGE)
        retry_sooner_when_startable(c, r, from);
}

static void report_apply(struct cluster *c, const struct node_record *from,
                         const struct report *report)
{
    struct resource_record *r = find_resource(c, report->resource);
    char buf[REPORT_TEXT_BYTES_MAX + 1];

    if (r != NULL && report->event == REPORT_STARTABLE)
        retry_sooner_when_startable(c, r, from);
    else if (r != NULL && report->event == REPORT_FITNESS)
        report_fitness(c, r, from, report->code);
    else if (r != NULL && report->event == REPORT_UNMANAGED_STOP)
        report_unmanaged_stop(c, r, report);
    else if (r == NULL || r->resource.group->owner != from->node.id)
        return;
    else if (report->event == REPORT_TARGET_FITS || report->event == REPORT_TARGET_UNFIT)
        move_check_on_report(c, group_record(r->resource.group), report, report_text(report, buf));
    else if (report->event == REPORT_DATA_PLACE)
        report_data_place(c, r, report);
    else if (report->event == REPORT_DATA_GONE)
        report_data_gone(c, r, report->text);
    else if (r->resource.operation == report->operation)
        report_count(c, r, report);
}

uint32_t apply_report(struct cluster *c, const struct command *cmd, struct reply *)
{
    const struct node_record *n = find_node(c, cmd->report.node);

    if (n == NULL || n->node.state == NODE_DOWN || n->node.incarnation != cmd->report.incarnation)
        return 0;
    for (unsigned i = 0; i < cmd->report.reports.count; i++)
        report_apply(c, n, &cmd->report.reports.items[i]);
    return 0;
}
