/* Writes the state as a tree, which restore.c reads. Digests are made of the same
 * parts, so every part of the state must be written here. */
#include "groupmgr/state/snapshot/snapshot.h"
#include "groupmgr/state/nodes/tiebreaker_setting.h"

#include "groupmgr/state/access/authorship.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/resources/group_graph.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/resources/members.h"
#include "groupmgr/state/settings/attribute_store.h"
#include "groupmgr/state/settings/registry_store.h"

#include "groupmgr/state/access/access_list.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/nodes/node_types.h"
#include "groupmgr/state/outcome_store.h"
#include "groupmgr/state/placement/move_check_state.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/guest_store.h"
#include "groupmgr/state/resources/lock_list.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/settings/common_property.h"
#include "groupmgr/state/settings/type_descriptions.h"
#include "groupmgr/state/snapshot/candidates.h"

static void why_fields(const void *object, struct field_writer *w)
{
    const struct why *why = object;

    field_uint(w, "index", why->index);
    field_uint(w, "stamp_ms", why->stamp_ms);
    field_uint(w, "command", (uint64_t)why->command);
    field_uint(w, "cause", (uint64_t)why->cause);
}

static void why_write(struct field_writer *w, const char *key, const struct why *why)
{
    if (field_object(w, key, why->index != 0))
        fields_write(why, why_fields, w->s);
}

static void fencing_fields(const void *object, struct field_writer *w)
{
    const struct fencing *f = object;

    field_uint(w, "state", (uint64_t)f->state);
    field_bool(w, "power_on", f->power_on);
    field_uint(w, "by", f->by);
    field_uint(w, "level", f->level);
    field_uint(w, "attempt", f->attempt);
    why_write(w, "why", &f->why);
}

static void node_fencing_fields(const struct node *n, struct field_writer *w)
{
    if (field_object(w, "fencing", n->fencing.state != FENCING_NONE))
        fields_write(&n->fencing, fencing_fields, w->s);
    field_bin(w, "fence_levels", n->fence_levels.text, n->fence_levels.len);
    field_uint(w, "foreign_fence_levels", n->foreign_fence_levels);
    field_uint(w, "fenced_machine", n->fenced_machine);
}

static void lapse_fields(const void *object, struct field_writer *w)
{
    const struct lapse *l = object;

    field_uint(w, "down_index", l->down_index);
    field_uint(w, "down_ms", l->down_ms);
    field_uint(w, "unheard_ms", l->unheard_ms);
    why_write(w, "why", &l->why);
    field_uint(w, "ms", l->ms);
}

static void node_fields(const void *object, struct field_writer *w)
{
    const struct node *n = object;

    field_uint(w, "id", n->id);
    field_str(w, "name", n->name);
    field_str(w, "address", n->address);
    field_str(w, "client_address", n->client_address[0] != '\0' ? n->client_address : NULL);
    field_str(w, "disk", n->disk);
    field_uint(w, "state", (uint64_t)n->state);
    field_uint(w, "incarnation", n->incarnation);
    field_uint(w, "heard_seq", n->heard_seq);
    field_uint(w, "renewed_seq", n->renewed_seq);
    field_uint(w, "suspicion", n->suspicion);
    life_fields(&n->life, w);
    field_uint(w, "since_ms", n->since_ms);
    field_bool(w, "leaving", n->leaving);
    field_uint(w, "log", (uint64_t)n->log);
    field_bool(w, "disk_low", n->disk_low);
    field_bool(w, "witness", n->witness);
    field_uint(w, "level_min", n->level_min);
    field_uint(w, "level_max", n->level_max);
    why_write(w, "why", &n->why);
    authorship_write(w, "asked", n->asked);
    field_bool(w, "paused", n->paused);
    field_uint(w, "drain", (uint64_t)n->drain);
    field_uint(w, "drain_flags", n->drain_flags);
    field_uint(w, "drain_target", n->drain_target);
    why_write(w, "drain_why", &n->drain_why);
    field_uint(w, "departures", n->departures);
    field_uint(w, "departures_since_ms", n->departures_since_ms);
    field_uint(w, "quarantined_until_ms", n->quarantined_until_ms);
    node_fencing_fields(n, w);
    if (field_object(w, "lapse", n->lapse.down_index != 0 || n->lapse.why.index != 0))
        fields_write(&n->lapse, lapse_fields, w->s);
    field_uint(w, "types", n->types != NULL ? n->types->digest : 0);
    field_uint(w, "changed", n->changed_index);
    commons_write(OBJECT_NODE, n, w);
}

static void fence_value_fields(const void *object, struct field_writer *w)
{
    const struct fence_value *v = object;

    field_str(w, "name", v->name);
    field_str(w, "value", v->value);
}

static void fence_device_fields(const void *object, struct field_writer *w)
{
    const struct fence_device *d = object;

    field_str(w, "name", d->name);
    if (field_array(w, "values", d->value_count))
        for (unsigned i = 0; i < d->value_count; i++)
            fields_write(&d->values[i], fence_value_fields, w->s);
}

void fence_device_write(const struct fence_device *d, struct sink *s)
{
    fields_write(d, fence_device_fields, s);
}

void node_write(const struct node_record *n, struct sink *s)
{
    fields_write(&n->node, node_fields, s);
}

static void operation_fields(const void *object, struct field_writer *w)
{
    const struct operation *op = object;

    field_uint(w, "kind", (uint64_t)op->kind);
    field_uint(w, "id", op->id);
    field_uint(w, "flags", op->flags);
    field_uint(w, "target", op->target);
    field_uint(w, "source", op->source);
    field_uint(w, "resource", op->resource);
    field_uint(w, "since_ms", op->since_ms);
    field_uint(w, "cause", (uint64_t)op->cause);
    field_bool(w, "queued", op->queued);
    field_uint(w, "wait", (uint64_t)op->wait);
    field_bool(w, "returning", op->returning);
    field_bool(w, "cancelled", op->cancelled);
    field_bool(w, "stayed", op->stayed);
    field_uint(w, "code", op->code);
    field_bool(w, "was_persistent_online", op->was_persistent_online);
    field_bin(w, "instructions", op->instructions, op->instructions_len);
    field_uint(w, "replaced_call", op->replaced_call);
    authorship_write(w, "by", op->by);
}

static void placement_fields(const void *object, struct field_writer *w)
{
    const struct placement *p = object;

    why_write(w, "why", &p->why);
    field_uint(w, "chosen", p->chosen);
    field_uint(w, "from", p->from);
    candidates_write(w, p->candidates, p->candidate_count);
}

static void group_fields(const void *object, struct field_writer *w)
{
    const struct group_record *record = object;
    const struct group *g = &record->group;

    field_uint(w, "id", g->id);
    field_str(w, "name", g->name);
    field_uint(w, "owner", g->owner);
    field_uint(w, "set", g->set != NULL ? g->set->id : 0);
    field_uint(w, "spare", (uint64_t)g->spare);
    field_uint(w, "token", g->token);
    field_bool(w, "persistent_online", g->persistent_online);
    if (field_object(w, "operation", g->operation.kind != OPERATION_NONE))
        fields_write(&g->operation, operation_fields, w->s);
    if (field_object(w, "next", g->next.kind != OPERATION_NONE))
        fields_write(&g->next, operation_fields, w->s);
    field_uint(w, "state", (uint64_t)g->state);
    field_uint(w, "since_ms", g->since_ms);
    why_write(w, "why", &g->why);
    authorship_write(w, "asked", g->asked);
    if (field_object(w, "placement", g->placement.chosen != 0))
        fields_write(&g->placement, placement_fields, w->s);
    if (field_object(w, "nowhere", g->nowhere.why.index != 0))
        fields_write(&g->nowhere, placement_fields, w->s);
    if (field_object(w, "planned", record->planned.chosen != 0))
        fields_write(&record->planned, placement_fields, w->s);
    numbers_write(w, "preferred", g->preferred, g->preferred_count);
    field_uint(w, "failovers", g->failovers);
    field_uint(w, "failovers_since_ms", g->failovers_since_ms);
    field_uint(w, "retry_moves", record->retry_moves);
    numbers_write(w, "tried", g->tried, g->tried_count);
    field_uint(w, "tried_ms", g->tried_ms);
    field_uint(w, "tried_outdated", g->tried_outdated);
    field_uint(w, "refusals_until_ms", g->refusals_until_ms);
    field_bool(w, "preempted", g->preempted);
    field_uint(w, "drained_from", g->drained_from);
    field_bool(w, "drain_failed", g->drain_failed);
    field_uint(w, "held", (uint64_t)g->held);
    field_uint(w, "start_at_ms", g->start_at_ms);
    field_uint(w, "rescue_at_ms", g->rescue_at_ms);
    field_uint(w, "turn_ms", g->rescue_at_ms != 0 ? g->turn_ms : 0);
    field_uint(w, "failback_at_ms", g->failback_at_ms);
    field_uint(w, "unmet_at_ms", g->unmet_at_ms);
    field_uint(w, "dead_port_at_ms", g->dead_port_at_ms);
    field_uint(w, "tracking_at_ms", g->tracking_at_ms);
    field_uint(w, "ending_ms", g->ending_ms);
    field_uint(w, "ending_resource", g->ending_resource);
    field_uint(w, "ending_since_ms", g->ending_since_ms);
    field_uint(w, "fencing_resource", g->fencing_resource);
    field_uint(w, "disk_tag", g->disk_tag);
    group_dependencies_write(record, w);
    field_uint(w, "set_undo", record->set_undo);
    field_bool(w, "awaits_successor", record->awaits_successor);
    field_bool(w, "awaits_lost_dependent", record->awaits_lost_dependent);
    field_bool(w, "drained_online", record->drained_online);
    field_bool(w, "must_not_preempt", record->must_not_preempt);
    field_uint(w, "interrupted", record->interrupted);
    field_uint(w, "inherited_call", record->inherited.call);
    field_bin(w, "inherited", record->inherited.instructions, record->inherited.instructions_len);
    field_bool(w, "heeds_locks", record->inherited.heeds_locks);
    move_check_write(record, w);
    field_uint(w, "changed", g->changed_index);
    field_uint(w, "wanted", g->wanted_index);
    commons_write(OBJECT_GROUP, g, w);
}

void group_write(const struct group_record *g, struct sink *s)
{
    INVARIANT(g->owner != NULL && g->group.owner == g->owner->node.id);
    fields_write(g, group_fields, s);
}

static void policy_fields(const struct resource *r, struct field_writer *w)
{
    commons_write(OBJECT_RESOURCE, r, w);
    field_uint(w, "restarts", r->restarts);
    field_uint(w, "restarts_since_ms", r->restarts_since_ms);
    field_uint(w, "restart_at_ms", r->restart_at_ms);
    field_uint(w, "retry_at_ms", r->retry_at_ms);
    field_bool(w, "retry_early", r->retry_at_ms != 0 && r->retry_early);
    field_uint(w, "lingers_ms", r->lingers_ms);
    field_bool(w, "start_failed", resource_record(r)->start_failed);
    field_uint(w, "retry_waited_ms", resource_record(r)->retry_waited_ms);
    field_uint(w, "failures", r->failures);
    field_uint(w, "failures_since_ms", r->failures_since_ms);
    field_uint(w, "last_try_ms", resource_record(r)->last_try_ms);
    field_bool(w, "retried_at_once", resource_record(r)->retried_at_once);
}

static void resource_fields(const void *object, struct field_writer *w)
{
    const struct resource_record *record = object;
    const struct resource *r = &record->resource;

    field_uint(w, "id", r->id);
    field_str(w, "name", r->name);
    field_str(w, "type", r->type);
    field_uint(w, "group", r->group->id);
    field_uint(w, "state", (uint64_t)r->state);
    field_uint(w, "operation", r->operation);
    field_bool(w, "fail_requested", r->fail_requested);
    field_bool(w, "terminate", r->terminate);
    field_uint(w, "budget_ms", r->budget_ms);
    field_bool(w, "fenced_by_self", r->fenced_by_self);
    field_bool(w, "continues", r->continues);
    field_uint(w, "since_ms", r->since_ms);
    why_write(w, "why", &r->why);
    why_write(w, "verdict", &r->verdict);
    field_uint(w, "persistent", (uint64_t)(r->persistent + 1));
    field_uint(w, "was_persistent", r->was_persistent);
    field_uint(w, "set_undo", record->set_undo);
    field_bool(w, "kept_offline", record->kept_offline);
    field_bool(w, "may_run_manually", record->may_run_manually);
    field_bool(w, "was_probed", record->was_probed);
    field_uint(w, "return_to", record->return_to);
    field_uint(w, "proved_at_ms", record->proved_at_ms);
    field_uint(w, "held_by_call", record->held_by_call);
    field_bool(w, "unused", record->is_unused);
    locks_write(r, w);
    field_uint(w, "stop_call", r->stop_call);
    field_uint(w, "stop_digest", r->stop_digest);
    field_bool(w, "maintenance", r->maintenance);
    field_bool(w, "with_cluster", r->with_cluster);
    field_bool(w, "down_in_maintenance", r->down_in_maintenance);
    field_bool(w, "owes_probe", r->owes_probe);
    field_bool(w, "embedded_failure", r->embedded_failure);
    field_uint(w, "status_code", r->status_code);
    field_str(w, "status_text", r->status_text);
    field_str(w, "obstacle", r->obstacle);
    field_str(w, "notice", r->notice);
    field_bool(w, "notice_warns", r->notice_warns);
    field_str(w, "unsuspendable", r->unsuspendable);
    field_str(w, "former_claim", record->former_claim);
    state_paths_write(record, w);
    data_places_write(record, w);
    fitness_write(record, w);
    guest_use_write(record, w);
    role_write(record, w);
    held_guest_write(record->held, w);
    disk_state_write(&r->disk, w);
    field_uint(w, "plan", (uint64_t)record->plan);
    field_uint(w, "plan_cause", (uint64_t)record->plan_cause);
    field_bool(w, "waits", record->waits);
    field_uint(w, "changed", r->changed_index);
    policy_fields(r, w);
    if (field_array(w, "providers", r->provider_count))
        for (unsigned i = 0; i < r->provider_count; i++)
            sink_uint(w->s, r->providers[i]->id);
    numbers_write(w, "expression", r->expression, r->expression_len);
    field_bool(w, "possible_named", r->possible != NULL);
    numbers_write(w, "possible", r->possible, r->possible_count);
    numbers_write(w, "refused", r->refused, r->refused_count);
    if (field_array(w, "properties", r->property_count))
        for (unsigned i = 0; i < r->property_count; i++)
            fields_write(&r->properties[i], property_fields, w->s);
    if (field_array(w, "in_force", r->in_force_count))
        for (unsigned i = 0; i < r->in_force_count; i++)
            fields_write(&r->in_force[i], property_fields, w->s);
}

void resource_write(const struct resource_record *r, struct sink *s)
{
    fields_write(r, resource_fields, s);
}

static void session_fields(const void *object, struct field_writer *w)
{
    const struct session *session = object;

    field_uint(w, "client", session->client);
    field_uint(w, "seq", session->seq);
    field_uint(w, "used_ms", session->used_ms);
    field_bool(w, "brief", session->brief);
    field_uint(w, "code", session->reply.code);
    field_uint(w, "index", session->reply.index);
    field_str(w, "detail", session->reply.detail[0] != '\0' ? session->reply.detail : NULL);
}

void session_write(const struct session *session, struct sink *s)
{
    fields_write(session, session_fields, s);
}

static void event_fields(const void *object, struct field_writer *w)
{
    const struct event *e = object;

    field_uint(w, "index", e->index);
    field_uint(w, "stamp_ms", e->stamp_ms);
    field_uint(w, "command", (uint64_t)e->command);
    field_uint(w, "object", (uint64_t)e->object);
    field_uint(w, "id", e->id);
    field_str(w, "name", e->name);
    field_uint(w, "node", e->node);
    field_uint(w, "from", e->from);
    field_uint(w, "to", e->to);
    field_uint(w, "cause", (uint64_t)e->cause);
    field_uint(w, "about", e->about);
    field_uint(w, "operation", e->operation);
    field_uint(w, "code", e->code);
    field_str(w, "text", e->text);
    candidates_write(w, e->candidates, e->candidate_count);
    authorship_write(w, "by", e->by);
}

void event_write(const struct event *e, struct sink *s)
{
    fields_write(e, event_fields, s);
}

static void departed_fields(const void *object, struct field_writer *w)
{
    const struct departed *d = object;

    field_uint(w, "id", d->id);
    field_bool(w, "removed", d->removed);
}

void settings_fields(const void *object, struct field_writer *w)
{
    const struct settings *settings = object;

    field_uint(w, "changed", settings->changed_index);
    field_uint(w, "removed", settings->removed_index);
    commons_write(OBJECT_CLUSTER, settings, w);
}

static void resource_write_without_xml(const struct resource_record *r, struct sink *s)
{
    struct held_guest held = held_guest_without_xml(r->held);
    struct resource_record bare = *r;

    bare.held = &held;
    resource_write(&bare, s);
}

static void group_resources_write(const struct group *g, bool with_xml, struct sink *s)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource_record *r = resource_record(g->resources[i]);

        if (with_xml || r->held == NULL)
            resource_write(r, s);
        else
            resource_write_without_xml(r, s);
    }
}

struct snapshot_request {
    const struct cluster *cluster;
    bool with_xml;
};

static void cluster_fields(const void *object, struct field_writer *w)
{
    const struct snapshot_request *request = object;
    const struct cluster *c = request->cluster;
    const struct group_record *g;
    const struct session *session;

    INVARIANT(c->touched == NULL);
    field_uint(w, "v", SNAPSHOT_VERSION);
    field_str(w, "name", c->name);
    field_uint(w, "index", c->index);
    field_uint(w, "now_ms", c->now_ms);
    field_uint(w, "turned_ms", c->turned_ms);
    field_uint(w, "level", c->level);
    field_uint(w, "forming_until_ms", c->forming_until_ms);
    field_uint(w, "leased_ms", c->leased_ms);
    field_uint(w, "cold_start_index", c->cold_start_index);
    field_bool(w, "maintenance", c->maintenance.on);
    field_uint(w, "probes_until_ms", c->maintenance.probes_until_ms);
    field_uint(w, "maintenance_ms", c->maintenance.since_ms);
    authorship_write(w, "maintenance_by", c->maintenance.by);
    field_uint(w, "management", c->management);
    field_uint(w, "review_steps", c->review.steps_left);
    field_uint(w, "review_next", c->review.next_step);
    field_uint(w, "review_ms", c->review.since_ms);
    field_number(w, "epoch", c->epoch, 1);
    settings_fields(&c->settings, w);
    if (field_array(w, "fence_devices", c->fence_device_count))
        for (unsigned i = 0; i < c->fence_device_count; i++)
            fence_device_write(c->fence_devices[i], w->s);
    tiebreaker_setting_write(c, w);
    if (field_array(w, "nodes", c->node_count))
        for (unsigned i = 0; i < c->node_count; i++)
            node_write(c->nodes[i], w->s);
    type_sets_write(c, w);
    descriptions_write(c, w);
    access_write(c, w);
    networks_write(c, w);
    attributes_write(c, w);
    registry_write(c, w);
    field_uint(w, "copy_ids", c->copy_ids);
    field_uint(w, "node_id_max", c->node_id_max);
    if (field_array(w, "departed", c->departed_count))
        for (unsigned i = 0; i < c->departed_count; i++)
            fields_write(&c->departed[i], departed_fields, w->s);
    if (field_array(w, "groups", c->group_count))
        for (g = NULL; (g = next_set_or_group(c, g)) != NULL;)
            group_write(g, w->s);
    if (field_array(w, "resources", c->resource_count))
        for (g = NULL; (g = next_set_or_group(c, g)) != NULL;)
            group_resources_write(&g->group, request->with_xml, w->s);
    if (field_array(w, "sessions", c->session_count))
        DL_FOREACH(c->sessions, session) session_write(session, w->s);
    outcomes_write(c, w);
    field_uint(w, "events_total", c->events.total);
    if (field_array(w, "events", cluster_event_count(c)))
        for (unsigned i = 0; i < cluster_event_count(c); i++)
            event_write(cluster_event(c, i), w->s);
}

void cluster_write(const struct cluster *c, struct sink *s)
{
    fields_write(&(struct snapshot_request){c, true}, cluster_fields, s);
}

void cluster_write_for_dry_run(const struct cluster *c, struct sink *s)
{
    fields_write(&(struct snapshot_request){c, false}, cluster_fields, s);
}
