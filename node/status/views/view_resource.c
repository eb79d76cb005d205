/* Resources, as the API shows them. */
#include <string.h>

#include "base/array.h"
#include "base/bytes.h"
#include "base/format/probe_parse.h"
#include "base/timer_unit.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/resources/held_guest.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/checks/standby.h"
#include "node/services/executor/executor.h"
#include "node/services/readiness.h"
#include "node/services/redact.h"
#include "node/status/views/disk_verdict.h"
#include "node/status/views/locks.h"
#include "node/status/views/parts.h"
#include "node/status/views/view_role.h"
#include "node/status/views/view_set.h"
#include "resources/schema/types.h"

static const struct bit_name status_names[] = {
    {RESOURCE_STATUS_LOCKED_MODE, "locked-mode"},
    {RESOURCE_STATUS_EMBEDDED_FAILURE, "embedded-failure"},
};

static void view_expression(const struct resource *r, struct sink *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    resource_expression_text(r, &text);
    sink_str(s, "expression");
    if (text.len == 0)
        sink_nil(s);
    else
        s->ops->str(s, (const char *)text.data, text.len);
}

bool view_resource_is_wanted(const struct resource *r)
{
    return r->group->spare == CAUSE_NONE && resource_is_desired(r) && !resource_is_unused(r);
}

/* Return what the cluster will do about a failed resource: "restart" it, or the operation that
 * takes its group to another node; NULL: nothing. */
static const char *recovery_step(const struct resource *r)
{
    const struct operation *op = &r->group->operation;

    if (r->state != RESOURCE_FAILED)
        return NULL;
    if (r->restart_at_ms != 0 || resource_will_start(r))
        return "restart";
    if (operation_runs(op) && op->target != 0 && op->target != r->group->owner &&
        view_resource_is_wanted(r))
        return operation_kind_name(op->kind);
    return NULL;
}

static void view_recovery(const struct view *v, const struct resource *r, struct sink *s)
{
    const char *step = recovery_step(r);
    uint64_t now_ms = view_now_ms(v);

    sink_str(s, "recovery");
    if (step == NULL) {
        sink_nil(s);
        return;
    }
    bool here = strcmp(step, "restart") == 0;
    sink_map(s, 5);
    sink_kv_str(s, "step", step);
    sink_kv_str(s, "node", view_node_name(v, here ? r->group->owner : r->group->operation.target));
    sink_kv_uint(s, "in_ms", r->restart_at_ms > now_ms ? r->restart_at_ms - now_ms : 0);
    sink_kv_uint(s, "try", here ? r->restarts : 0);
    sink_kv_uint(s, "tries", here ? r->restart_threshold : 0);
}

bool view_group_recovers(const struct view *v, const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (recovery_step(g->resources[i]) != NULL)
            return true;
    if (g->operation.wait == CAUSE_WAITS_FOR_PROVIDER && group_providers_will_be_online(g))
        return true;
    return g->start_at_ms != 0 || g->rescue_at_ms != 0 || g->ending_ms != 0 ||
           view_cold_start_at_ms(v, g) != 0;
}

const char *view_unused_text(const struct resource *r, const struct node *n, struct phrase *ret)
{
    static const char *const texts[] = {
        [FIT_NOT_POSSIBLE_OWNER] = "not used on @, which is not its possible owner",
        [FIT_NO_SUBNET] = "not used on @, which is not in its subnet",
        [FIT_NO_PROVIDER] = "not used on @, where its dependencies cannot come online",
    };
    const char *text = n != NULL ? texts[resource_usability_on(r, n)] : NULL;

    return text != NULL ? phrase_fill(text, n->name, NULL, ret) : NULL;
}

static void view_job(const struct resource *r, struct sink *s)
{
    if (!resource_is_timer(r)) {
        sink_kv_str(s, "job", NULL);
        return;
    }
    const char *request = job_run_request(r), *failure = last_run_failure(request);

    sink_str(s, "job");
    sink_map(s, 2);
    sink_kv_str(s, "request",
                failure[0] != '\0'   ? RUN_FAILED
                : request[0] != '\0' ? request
                                     : NULL);
    sink_kv_str(s, "failure", failure[0] != '\0' ? failure : NULL);
}

static void view_data_places(const struct resource *r, struct sink *s)
{
    sink_kv_array_begin(s, "data_places");
    for (const struct data_place *p = nullptr; (p = resource_next_data_place(r, p)) != nullptr;) {
        if (p->kind == DATA_ON_GROUP_MOUNT)
            continue;
        sink_map(s, 5);
        sink_kv_str(s, "path", p->path);
        sink_kv_str(s, "node", p->kind == DATA_ON_OWN_DISK ? resource_data_node_name(r) : nullptr);
        sink_kv_str(s, "mount_point", p->mount_point);
        sink_kv_str(s, "type", p->type);
        sink_kv_str(s, "source", p->source);
    }
    sink_end(s);
}

static void view_policy(const struct view *v, const struct resource *r, struct sink *s)
{
    const struct node *owner = cluster_node(v->cluster, r->group->owner);
    const struct resource *job = job_that_blocks_timer(r);

    view_expression(r, s);
    /* Nil means all nodes. */
    if (r->possible == NULL) {
        sink_str(s, "possible");
        sink_nil(s);
    } else {
        view_node_names(v, "possible", r->possible, r->possible_count, s);
    }
    sink_kv_bool(s, "alternative", resource_is_alternative(r));
    sink_kv_str(s, "unused",
                resource_is_unused(r) ? view_unused_text(r, owner, &(struct phrase){0}) : NULL);
    view_node_names(v, "refused", r->refused, r->refused_count, s);
    view_data_places(r, s);
    sink_kv_bool(s, "maintenance", find_instance_in_worst_state(r)->maintenance);
    if (find_instance_in_worst_state(r)->down_in_maintenance)
        sink_kv_bool(s, "down_in_maintenance", true);
    sink_kv_uint(s, "status_code", resource_status(r));
    view_bits("status", resource_status(r), status_names, COUNT(status_names), s);
    view_why_resource_is(v, "why", r, &r->why, resource_state_name(r->state), s);
    view_why_resource_is(v, "verdict", r, &r->verdict, NULL, s);
    sink_kv_uint(s, "restarts", r->restarts);
    sink_kv_uint(s, "restarts_since_ms", r->restarts_since_ms);
    sink_kv_uint(s, "restart_at_ms", r->restart_at_ms);
    sink_kv_uint(s, "retry_at_ms", r->retry_at_ms);
    sink_kv_bool(s, "retry_early", r->retry_at_ms != 0 && r->retry_early);
    view_recovery(v, r, s);
    sink_kv_bool(s, "tells_ready", resource_reports_readiness(r));
    sink_kv_str(s, "waits_for_run_of", job != NULL ? job->name : NULL);
    view_job(r, s);
}

static void view_private(const struct type *t, const struct property *p, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct property shown = property_masked(t, p, &a);
    const struct type_property *known = t != NULL ? type_find_property(t, p->name) : NULL;

    /* A list of one item may have been set as a text. */
    if (known != NULL && known->kind == TYPE_MULTI_SZ && shown.type == PROPERTY_SZ)
        shown.type = PROPERTY_MULTI_SZ;
    view_property(&shown, false, s);
}

static void view_resource_properties(const struct type *t, const struct resource *r, struct sink *s)
{
    sink_kv_map_begin(s, "properties");
    view_commons(OBJECT_RESOURCE, r, s);
    for (unsigned i = 0; i < r->property_count; i++)
        view_private(t, &r->properties[i], s);
    sink_end(s);
}

/* Write the defaults that differ, for this resource, from those in its type's description. */
static void view_own_defaults(const struct resource *r, struct sink *s)
{
    sink_kv_map_begin(s, "default_properties");
    if (resource_held_guest(r) != NULL)
        sink_kv_uint(s, "LiveMigration", 1);
    sink_end(s);
}

/* Write the properties whose new values come into force when the resource is started next, each
 * with the value that the resource runs with now. */
static void view_pending(const struct type *t, const struct resource *r, struct sink *s)
{
    sink_kv_map(s, "pending_properties", r->in_force_count);
    for (unsigned i = 0; i < r->in_force_count; i++) {
        const struct property *p = &r->in_force[i];

        if (p->type == PROPERTY_DWORD || p->text_len > 0) {
            view_private(t, p, s);
            continue;
        }
        sink_str(s, p->name);
        sink_nil(s);
    }
}

bool view_detail_read(const char *text, enum view_detail *ret)
{
    static const char *const names[] = {
        [VIEW_ALL] = "all", [VIEW_STATE] = "state", [VIEW_NAME] = "name"};

    for (unsigned i = 0; i < COUNT(names); i++) {
        if (strcmp(text, names[i]) != 0)
            continue;
        *ret = (enum view_detail)i;
        return true;
    }
    return false;
}

void view_resource(const struct view *v, const struct resource *r, struct sink *s)
{
    view_resource_brief(v, r, VIEW_ALL, s);
}

static void view_notice(const struct resource *r, struct sink *s)
{
    sink_kv_bool(s, "awaits_check",
                 r->notice != NULL &&
                     strncmp(r->notice, PROBE_AWAITED_NOTICE, strlen(PROBE_AWAITED_NOTICE)) == 0);
    sink_kv_bool(s, "waits_for_link", address_waits_for_link(r));
    sink_str(s, "notice");
    if (r->notice == NULL) {
        sink_nil(s);
        return;
    }
    sink_map(s, 2);
    sink_kv_str(s, "text", r->notice);
    sink_kv_bool(s, "warning", r->notice_warns);
}

static void view_resource_name(const struct resource *r, struct sink *s)
{
    sink_map(s, 3);
    sink_kv_uint(s, "id", r->id);
    sink_kv_str(s, "name", r->name);
    sink_kv_str(s, "group", r->group->name);
}

void view_resource_brief(const struct view *v, const struct resource *r, enum view_detail detail,
                         struct sink *s)
{
    bool here = v->executor != NULL && r->group->owner == v->self;
    enum resource_state shown = resource_visible_state(r);

    if (detail == VIEW_NAME) {
        view_resource_name(r, s);
        return;
    }
    const struct resource *run = find_instance_in_worst_state(r);

    sink_map_begin(s);
    sink_kv_uint(s, "id", r->id);
    sink_kv_str(s, "name", r->name);
    sink_kv_str(s, "group", r->group->name);
    sink_kv_str(s, "type", r->type);
    sink_kv_str(s, "state", resource_state_name(shown));
    sink_kv_uint(s, "state_code", shown);
    sink_kv_str(s, "owner", view_node_name(v, r->group->owner));
    sink_kv_uint(s, "since_ms", run->since_ms);
    sink_kv_str(s, "cause", cause_name(run->why.cause));
    sink_kv_bool(s, "locked", (resource_status(r) & RESOURCE_STATUS_LOCKED_MODE) != 0);
    view_resource_locks(v, r, s);
    sink_kv_uint(s, "code", run->status_code);
    sink_kv_str(s, "text", run->status_text);
    sink_kv_uint(s, "operation", r->operation);
    sink_kv_str(s, "persistent",
                r->persistent < 0   ? "inherited"
                : r->persistent > 0 ? "Online"
                                    : "Offline");
    sink_kv_array(s, "providers", r->provider_count);
    for (unsigned i = 0; i < r->provider_count; i++)
        sink_str(s, r->providers[i]->name);
    sink_kv_uint(s, "pid", here ? (uint64_t)executor_pid(v->executor, r->id) : 0);
    /* The state shown is pending, but the resource still waits for its turn. */
    sink_kv_bool(s, "waits_turn", run == r && shown != r->state && !resource_may_still_run(r));
    sink_kv_uint(s, "ending_at_ms",
                 resource_may_still_be_stopping(r) ? r->group->ending_since_ms + r->budget_ms : 0);
    sink_kv_bool(s, "may_still_run",
                 resource_may_still_run(run) || resource_may_run_on_lost_node(r));
    sink_kv_bool(s, "saved", resource_is_saved(r));
    sink_kv_str(s, "obstacle", r->obstacle);
    sink_kv_bool(s, "suspended", v->executor != NULL && executor_is_suspended(v->executor, r->id));
    view_notice(run, s);
    view_clone_fields(v, r, s);
    view_role(v, r, s);
    view_policy(v, r, s);
    if (detail == VIEW_ALL) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const struct type *t = get_type_for_redaction(v->cluster, r, &a);

        view_number_or_nil("changed_index", r->changed_index, s);
        view_number_or_nil("wanted_index", r->group->wanted_index, s);
        sink_kv_str(s, "at_cluster_start",
                    resource_awaits_cluster_start(r) ? "starts"
                    : resource_is_kept_offline(r)    ? "stays-offline"
                                                     : NULL);
        view_number_or_nil("definition_version", resource_definition_version(r), s);
        const struct guest_directory directory = resource_guest_directory(r);

        sink_kv_str(s, "state_directory", directory.name[0] != '\0' ? directory.name : nullptr);
        view_resource_properties(t, r, s);
        view_pending(t, run, s);
        view_own_defaults(r, s);
        view_nodes_without_type(v, "type_missing_on", r->type, s);
        sink_str(s, "disk_guard");
        if (resource_needs_disk_protection(r))
            view_disk_protection(v->cluster,
                                 check_record_list(standby_record(v->standby), CHECK_DISK_GUARD), r,
                                 NULL, s);
        else
            sink_nil(s);
    }
    sink_end(s);
}

void view_resources(const struct view *v, const struct group *only, enum view_detail detail,
                    struct sink *s)
{
    const struct group *g;

    sink_array_begin(s);
    for (unsigned i = 0; only != NULL && i < only->resource_count; i++)
        view_resource_brief(v, only->resources[i], detail, s);
    for (g = only == NULL ? cluster_next_group(v->cluster, NULL) : NULL; g != NULL;
         g = cluster_next_group(v->cluster, g))
        for (unsigned i = 0; i < g->resource_count; i++)
            view_resource_brief(v, g->resources[i], detail, s);
    sink_end(s);
}
