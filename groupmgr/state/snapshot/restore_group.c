#include "groupmgr/state/snapshot/restore_group.h"

#include <string.h>

#include "groupmgr/state/access/authorship.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/placement/move_check_state.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/waiting.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/dependency.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/group_graph.h"
#include "groupmgr/state/resources/guest_store.h"
#include "groupmgr/state/resources/guest_use.h"
#include "groupmgr/state/resources/lock_list.h"
#include "groupmgr/state/resources/members.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/session.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/settings/common_property.h"
#include "groupmgr/state/settings/in_force.h"
#include "groupmgr/state/settings/property.h"
#include "groupmgr/state/snapshot/candidates.h"

enum { IN_FORCE_MAX = 2 * PROPERTIES_PER_RESOURCE_MAX + 64 };

/* ----------------------------------------------------------------- groups */

static uint8_t *instructions_read(struct field_reader *r, const char *key, size_t *ret_len)
{
    const uint8_t *instructions = read_bin(r, key, ret_len);

    return *ret_len > 0 ? memcpy(xmalloc(*ret_len), instructions, *ret_len) : NULL;
}

static void inherited_stop_read(struct field_reader *r, struct inherited_stop *ret)
{
    ret->call = read_uint(r, "inherited_call", UINT64_MAX);
    ret->instructions = instructions_read(r, "inherited", &ret->instructions_len);
    ret->heeds_locks = read_bool(r, "heeds_locks");
    r->bad |= (ret->call != 0) != (ret->instructions_len > 0);
}

static void operation_read(struct cluster *c, struct field_reader *group, const char *key,
                           struct operation *op)
{
    const struct value *v = read_object(group, key);
    struct field_reader r;

    if (v == NULL)
        return;
    fields_begin(&r, v);
    op->kind = (enum operation_kind)read_uint(&r, "kind", OPERATION_RESTART);
    op->id = read_uint(&r, "id", UINT64_MAX);
    op->flags = read_u32(&r, "flags");
    op->target = read_u32(&r, "target");
    op->source = read_u32(&r, "source");
    op->resource = read_uint(&r, "resource", UINT64_MAX);
    op->since_ms = read_uint(&r, "since_ms", UINT64_MAX);
    op->cause = (enum cause)read_uint(&r, "cause", CAUSE_COUNT - 1);
    op->queued = read_bool(&r, "queued");
    op->wait = (enum cause)read_uint(&r, "wait", CAUSE_COUNT - 1);
    op->returning = read_bool(&r, "returning");
    op->cancelled = read_bool(&r, "cancelled");
    op->stayed = read_bool(&r, "stayed");
    op->code = read_u32(&r, "code");
    op->was_persistent_online = read_bool(&r, "was_persistent_online");
    op->instructions = instructions_read(&r, "instructions", &op->instructions_len);
    op->replaced_call = read_uint(&r, "replaced_call", UINT64_MAX);
    op->by = authorship_read(c, &r, "by");
    group->bad |= !fields_end(&r) || op->kind == OPERATION_NONE;
}

static void placement_read(struct field_reader *group, const char *key, bool is_choice,
                           struct placement *ret)
{
    const struct value *v = read_object(group, key);
    struct field_reader r;

    if (v == NULL)
        return;
    fields_begin(&r, v);
    read_change_reason(&r, "why", &ret->why);
    ret->chosen = read_u32(&r, "chosen");
    ret->from = read_u32(&r, "from");
    ret->candidate_count = candidates_read(&r, &ret->candidates);
    group->bad |= !fields_end(&r) || (ret->chosen != 0) != is_choice;
    group->bad |= !is_choice && ret->why.index == 0;
}

static bool preferred_read(const struct cluster *c, struct field_reader *r, struct group *g)
{
    uint32_t count;
    const struct value *items = read_array(r, "preferred", &count);

    if (count > NODES_MAX)
        return false;
    g->preferred = xcalloc(count + 1, sizeof *g->preferred);
    for (unsigned i = 0; i < count; i++) {
        if (items[i].type != VALUE_UINT || items[i].uint > UINT32_MAX ||
            find_node(c, (uint32_t)items[i].uint) == NULL)
            return false;
        for (unsigned j = 0; j < i; j++)
            if (g->preferred[j] == items[i].uint)
                return false;
        g->preferred[g->preferred_count++] = (uint32_t)items[i].uint;
    }
    return true;
}

bool group_read(struct cluster *c, const struct value *v)
{
    struct field_reader r;
    struct group_record *g;
    struct group *group;
    uint64_t id;
    const char *name;
    struct node_record *owner;

    fields_begin(&r, v);
    id = read_uint(&r, "id", UINT64_MAX);
    name = read_str(&r, "name");
    owner = find_node(c, read_u32(&r, "owner"));
    if (id == 0 || (c->groups != NULL && c->groups->prev->group.id >= id) || !name_is_valid(name) ||
        find_group_called(c, name) || c->group_count == GROUPS_MAX)
        return false;
    g = group_insert(c, id, name, owner);
    group = &g->group;
    commons_read(OBJECT_GROUP, group, &r);
    if (group_is_set(group) != (owner == NULL) || (owner == NULL && id >= COPY_ID_MIN))
        return false;
    if (group_is_set(group))
        group_convert_to_set(c, g);
    read_set_membership(c, g, &r);
    group->token = read_uint(&r, "token", UINT64_MAX);
    group->persistent_online = read_bool(&r, "persistent_online");
    operation_read(c, &r, "operation", &group->operation);
    operation_read(c, &r, "next", &group->next);
    if (group->operation.queued)
        queue_add_group(c, g);
    g->shown_operation = group->operation.id;
    group->state = (enum group_state)read_uint(&r, "state", GROUP_PENDING);
    group->since_ms = read_uint(&r, "since_ms", UINT64_MAX);
    read_change_reason(&r, "why", &group->why);
    group->changed_index = read_changed_index(c, &r, "changed");
    group->wanted_index = read_changed_index(c, &r, "wanted");
    group->asked = authorship_read(c, &r, "asked");
    placement_read(&r, "placement", true, &group->placement);
    placement_read(&r, "nowhere", false, &group->nowhere);
    placement_read(&r, "planned", true, &g->planned);
    group->failovers = read_u32(&r, "failovers");
    group->failovers_since_ms = read_uint(&r, "failovers_since_ms", UINT64_MAX);
    g->retry_moves = (unsigned)read_uint(&r, "retry_moves", NODES_MAX);
    group->tried_count = numbers_read(&r, "tried", NODES_MAX, &group->tried);
    group->tried_ms = read_uint(&r, "tried_ms", UINT64_MAX);
    group->tried_outdated = read_u32(&r, "tried_outdated");
    timer_set(c, &g->refusals, read_uint(&r, "refusals_until_ms", UINT64_MAX));
    group->preempted = read_bool(&r, "preempted");
    group->drained_from = read_u32(&r, "drained_from");
    group->drain_failed = read_bool(&r, "drain_failed");
    group->held = (enum cause)read_uint(&r, "held", CAUSE_COUNT - 1);
    timer_set(c, &g->start, read_uint(&r, "start_at_ms", UINT64_MAX));
    timer_set(c, &g->rescue, read_uint(&r, "rescue_at_ms", UINT64_MAX));
    group->turn_ms = read_u32(&r, "turn_ms");
    timer_set(c, &g->failback, read_uint(&r, "failback_at_ms", UINT64_MAX));
    timer_set(c, &g->unmet, read_uint(&r, "unmet_at_ms", UINT64_MAX));
    timer_set(c, &g->dead_port, read_uint(&r, "dead_port_at_ms", UINT64_MAX));
    timer_set(c, &g->tracking, read_uint(&r, "tracking_at_ms", UINT64_MAX));
    group->ending_ms = read_u32(&r, "ending_ms");
    group->ending_resource = read_uint(&r, "ending_resource", UINT64_MAX);
    group->ending_since_ms = read_uint(&r, "ending_since_ms", UINT64_MAX);
    group->fencing_resource = read_uint(&r, "fencing_resource", UINT64_MAX);
    group->disk_tag = (uint16_t)read_uint(&r, "disk_tag", UINT16_MAX - 1);
    group_dependencies_read(g, &r);
    g->set_undo = (unsigned)read_uint(&r, "set_undo", FORMER_MAX);
    g->awaits_successor = read_bool(&r, "awaits_successor");
    g->awaits_lost_dependent = read_bool(&r, "awaits_lost_dependent");
    g->drained_online = read_bool(&r, "drained_online");
    g->must_not_preempt = read_bool(&r, "must_not_preempt");
    g->interrupted = read_uint(&r, "interrupted", UINT64_MAX);
    inherited_stop_read(&r, &g->inherited);
    move_check_read(g, &r);
    group_set_state(c, g, group->state);
    if (!preferred_read(c, &r, group) || !fields_end(&r))
        return false;
    group_index(c, g);
    group_configured(c, g);
    return true;
}

/* -------------------------------------------------------------- resources */

static void policy_read(struct cluster *c, struct field_reader *r, struct resource_record *record)
{
    struct resource *res = &record->resource;

    commons_read(OBJECT_RESOURCE, res, r);
    res->restarts = read_u32(r, "restarts");
    res->restarts_since_ms = read_uint(r, "restarts_since_ms", UINT64_MAX);
    timer_set(c, &record->restart, read_uint(r, "restart_at_ms", UINT64_MAX));
    timer_set(c, &record->retry, read_uint(r, "retry_at_ms", UINT64_MAX));
    res->retry_early = read_bool(r, "retry_early");
    record->resource.lingers_ms = read_uint(r, "lingers_ms", UINT64_MAX);
    record->start_failed = read_bool(r, "start_failed");
    record->retry_waited_ms = read_uint(r, "retry_waited_ms", UINT64_MAX);
    res->failures = read_u32(r, "failures");
    res->failures_since_ms = read_uint(r, "failures_since_ms", UINT64_MAX);
    record->last_try_ms = read_u32(r, "last_try_ms");
    record->retried_at_once = read_bool(r, "retried_at_once");
}

static bool properties_read(const struct cluster *c, struct field_reader *r,
                            struct resource_record *record)
{
    uint32_t count;
    const struct value *items = read_array(r, "properties", &count);
    struct property *properties;
    struct property_list as_set = {0};
    struct reply ignored = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool sound = count <= PROPERTIES_PER_RESOURCE_MAX;

    properties = arena_alloc(&a, (sound ? count + 1 : 1) * sizeof *properties);
    for (unsigned i = 0; sound && i < count; i++)
        sound = property_read(&items[i], &a, &properties[i]);
    /* Set the properties as if a client had set them. Setting never stores an empty property, so a
     * snapshot that has one is invalid. */
    as_set.items = properties;
    as_set.count = sound ? count : 0;
    sound = sound && resource_properties_check(c, record, &as_set, &ignored) == 0;
    if (sound)
        resource_properties_set(c, record, &as_set);
    return sound && record->resource.property_count == count;
}

static bool in_force_read(struct field_reader *r, struct resource *res)
{
    uint32_t count;
    const struct value *items = read_array(r, "in_force", &count);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct property p;
    bool sound = count <= IN_FORCE_MAX;

    for (unsigned i = 0; sound && i < count; i++) {
        sound = property_read(&items[i], &a, &p) && name_is_valid(p.name) &&
                p.text_len <= PROPERTY_BYTES_MAX;
        if (sound)
            running_values_add(res, &p);
    }
    return sound;
}

static bool resource_state_is_known(uint64_t state)
{
    return (state >= RESOURCE_ONLINE && state <= RESOURCE_FAILED) ||
           state == RESOURCE_ONLINE_PENDING || state == RESOURCE_OFFLINE_PENDING;
}

static bool resource_read_life(struct field_reader *r, struct resource_record *record)
{
    struct resource *res = &record->resource;
    uint64_t state = read_uint(r, "state", UINT8_MAX);

    if (!resource_state_is_known(state))
        return false;
    res->state = (enum resource_state)state;
    res->operation = read_uint(r, "operation", UINT64_MAX);
    res->fail_requested = read_bool(r, "fail_requested");
    res->terminate = read_bool(r, "terminate");
    res->budget_ms = read_u32(r, "budget_ms");
    res->fenced_by_self = read_bool(r, "fenced_by_self");
    res->continues = read_bool(r, "continues");
    res->since_ms = read_uint(r, "since_ms", UINT64_MAX);
    read_change_reason(r, "why", &res->why);
    read_change_reason(r, "verdict", &res->verdict);
    res->changed_index = read_changed_index(group_record(res->group)->cluster, r, "changed");
    res->persistent = (int)read_uint(r, "persistent", 2) - 1;
    res->was_persistent = (unsigned)read_uint(r, "was_persistent", FORMER_MAX);
    record->set_undo = (unsigned)read_uint(r, "set_undo", FORMER_MAX);
    record->kept_offline = read_bool(r, "kept_offline");
    record->may_run_manually = read_bool(r, "may_run_manually");
    record->was_probed = read_bool(r, "was_probed");
    record->return_to = read_u32(r, "return_to");
    timer_set(resource_cluster(res), &record->proof, read_uint(r, "proved_at_ms", UINT64_MAX));
    record->held_by_call = read_uint(r, "held_by_call", UINT64_MAX);
    record->is_unused = read_bool(r, "unused");
    locks_read(group_record(res->group)->cluster, r, record);
    res->stop_call = read_uint(r, "stop_call", UINT64_MAX);
    res->stop_digest = read_uint(r, "stop_digest", UINT64_MAX);
    res->maintenance = read_bool(r, "maintenance");
    res->with_cluster = read_bool(r, "with_cluster");
    res->down_in_maintenance = read_bool(r, "down_in_maintenance");
    res->owes_probe = read_bool(r, "owes_probe");
    res->embedded_failure = read_bool(r, "embedded_failure");
    res->status_code = read_u32(r, "status_code");
    resource_set_text(res, read_str(r, "status_text"));
    res->obstacle = xstrdup(read_str(r, "obstacle"));
    res->notice = xstrdup(read_str(r, "notice"));
    res->notice_warns = read_bool(r, "notice_warns");
    res->unsuspendable = xstrdup(read_str(r, "unsuspendable"));
    record->former_claim = xstrdup(read_str(r, "former_claim"));
    state_paths_read(r, record);
    data_places_read(r, record);
    fitness_read(r, record);
    guest_use_read(r, record);
    role_read(record, r);
    held_guest_read(r, record);
    disk_state_read(r, &res->disk);
    record->plan = (enum plan)read_uint(r, "plan", PLAN_CYCLE);
    record->plan_cause = (enum cause)read_uint(r, "plan_cause", CAUSE_COUNT - 1);
    record->waits = read_bool(r, "waits");
    return true;
}

static void owners_read(struct cluster *c, struct field_reader *r, struct resource_record *record)
{
    struct resource *res = &record->resource;
    bool named = read_bool(r, "possible_named");

    res->possible_count = numbers_read(r, "possible", NODES_MAX, &res->possible);
    if (named && res->possible == NULL)
        res->possible = xcalloc(1, sizeof *res->possible);
    r->bad |= !named && res->possible_count > 0;
    res->refused_count = numbers_read(r, "refused", NODES_MAX, &res->refused);
    if (res->refused_count > 0)
        refusing_list_add(c, record);
}

/* Read a resource, but not its providers, which may come later in the tree: providers_read() is
 * called at the end. */
bool resource_read(struct cluster *c, const struct value *v)
{
    struct field_reader r;
    struct resource_record *record;
    struct group_record *g;
    const char *name, *type;
    uint64_t id;
    uint32_t provider_count;

    fields_begin(&r, v);
    id = read_uint(&r, "id", UINT64_MAX);
    name = read_str(&r, "name");
    g = find_group(c, read_uint(&r, "group", UINT64_MAX));
    if (id == 0 || g == NULL || !name_is_valid(name) || find_resource(c, id) ||
        find_resource_called(c, name) || c->resource_count == RESOURCES_MAX)
        return false;
    if (g->group.resource_count > 0 && g->group.resources[g->group.resource_count - 1]->id >= id)
        return false;
    type = read_str(&r, "type");
    if (type == NULL)
        return false;
    record = resource_insert(c, id, name, type, g);
    if (!link_copy_to_original(record) || !resource_read_life(&r, record) ||
        !properties_read(c, &r, record) || !in_force_read(&r, &record->resource))
        return false;
    policy_read(c, &r, record);
    owners_read(c, &r, record);
    read_array(&r, "providers", &provider_count);
    record->resource.expression_len =
        numbers_read(&r, "expression", 2 * PROVIDERS_MAX, &record->resource.expression);
    return fields_end(&r);
}

bool providers_read(struct cluster *c, const struct value *v)
{
    struct resource_record *r;
    const struct value *providers = value_get_array(v, "providers");

    r = find_resource(c, value_number(v, "id"));
    for (uint32_t i = 0; providers != NULL && i < providers->len; i++) {
        const struct value *item = &providers->items[i];
        struct resource_record *p = item->type == VALUE_UINT ? find_resource(c, item->uint) : NULL;

        if (i == PROVIDERS_MAX || p == NULL || p == r || p->resource.group != r->resource.group)
            return false;
        for (unsigned j = 0; j < r->resource.provider_count; j++)
            if (r->resource.providers[j] == &p->resource)
                return false;
        dependency_add(r, p);
    }
    return validate_dependency_expression(r) ==
           NULL; /* The checks of other groups may evaluate it. */
}
