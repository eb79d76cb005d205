/* Turns the parameters of changing calls into commands, after checking all of them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/proplist.h"
#include "base/text.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/calls/commands/build.h"
#include "node/calls/server/server.h"
#include "node/quorum/membership/absent_member.h"
#include "node/replica/replica.h"
#include "node/services/redact.h"
#include "node/status/views/parts.h"
#include "node/status/views/view_role.h"
#include "node/status/warnings/settings_warnings.h"

/* Limit for all properties of a call. It leaves space in the frame for the rest of the message. */
enum { CALL_TEXT_BYTES_MAX = (4 << 20) - (64 << 10) };

/* ----------------------------------------------------------- single parameters */

/* Get the name under `key`; NULL if there is none. */
static const char *name_in(const struct building *b, const char *key)
{
    return value_text_or(b->params, key, NAME_BYTES_MAX, NULL);
}

static uint32_t take_flags(struct building *b, uint32_t *ret)
{
    if (!param_is_given(b->params, "flags") || value_get_u32(b->params, "flags", ret))
        return 0;
    return build_refuse_parameter(b, "flags must be a 32-bit number");
}

/* Take the flags of an operation, and its instructions for the resources. */
static uint32_t take_how(struct building *b)
{
    const struct value *list = value_get(b->params, "instructions");

    if (!param_is_given(b->params, "instructions"))
        return take_flags(b, &b->cmd.operate.flags);
    if (list->len > INSTRUCTIONS_BYTES_MAX)
        return build_refuse_parameter(b, "instructions must be at most %d bytes",
                                      INSTRUCTIONS_BYTES_MAX);
    uint32_t code = proplist_check(list->bin, list->len, PROPLIST_UTF16);
    if (code != 0)
        return build_refuse(b, code,
                            "the instructions are not a property list (names with values)");
    b->cmd.operate.instructions =
        (struct instructions){.data = list->len > 0 ? list->bin : NULL, .len = list->len};
    build_replace_instruction_synonyms(b);
    return take_flags(b, &b->cmd.operate.flags);
}

/* Join strings, each with its NUL, and add a last NUL. */
static uint32_t join_strings(struct building *b, const struct value *array, struct property *p)
{
    size_t len = 0;

    for (uint32_t i = 0; i < array->len; i++) {
        const struct value *item = &array->items[i];
        if (item->type != VALUE_STR || strlen(item->str) != item->len || item->len == 0)
            return ERROR_INVALID_PARAMETER;
        len += item->len + 1;
    }
    p->type = PROPERTY_MULTI_SZ;
    p->text = arena_alloc(&b->arena, len + 1);
    for (uint32_t i = 0; i < array->len; i++) {
        memcpy(p->text + p->text_len, array->items[i].str, array->items[i].len);
        p->text_len += array->items[i].len + 1;
    }
    return 0;
}

struct value build_float_to_integer(struct value v)
{
    if (v.type != VALUE_REAL || !(v.real >= INT32_MIN && v.real <= UINT32_MAX) ||
        (double)(int64_t)v.real != v.real)
        return v;
    return (struct value){.type = v.real < 0 ? VALUE_INT : VALUE_UINT, .integer = (int64_t)v.real};
}

/* Return whether the number `v` goes into the command as a text. The property `p` may be a text:
 * many programs send the rack "12" as a number. Or `v` is negative, and the property is unsigned: a
 * DWORD would lose the sign, and -5 ms would pass as 49 days. */
static bool is_sent_as_text(const struct common_property *p, const struct value *v)
{
    if (v->type == VALUE_INT)
        return p == NULL || !p->is_signed;
    return v->type == VALUE_UINT && p != NULL && p->type == PROPERTY_SZ;
}

static bool is_minus_one_with_meaning(const struct building *b, const struct common_property *p,
                                      const char *name, const struct value *v)
{
    return p != NULL && ((v->type == VALUE_INT && v->integer == -1) || value_is_str(v, "-1")) &&
           setting_accepts_minus_one(&common_meaning(b->object, name)->measure, p->max);
}

static uint32_t take_property(struct building *b, const struct value_pair *pair, struct property *p)
{
    const struct value whole = build_float_to_integer(pair->value), *v = &pair->value;
    uint32_t code = 0;

    if (pair->key.type != VALUE_STR || strlen(pair->key.str) != pair->key.len ||
        !name_is_valid(pair->key.str))
        return build_refuse_parameter(b, "a property has no valid name");
    p->name = arena_strndup(&b->arena, pair->key.str, pair->key.len);
    const struct common_property *common =
        b->object != 0 ? common_property_by_name(b->object, p->name) : NULL;
    /* A text must not take a float: version 1.0 is not version 1. The type of a resource checks
     * that for its private properties. */
    if (common != NULL ? common->type == PROPERTY_DWORD : b->object == OBJECT_RESOURCE)
        v = &whole;
    if (is_minus_one_with_meaning(b, common, p->name, v)) {
        p->type = PROPERTY_DWORD;
        p->dword = UINT32_MAX;
    } else if (is_sent_as_text(common, v)) {
        p->type = PROPERTY_SZ;
        p->text = v->type == VALUE_UINT ? arena_printf(&b->arena, "%" PRIu64, v->uint)
                                        : arena_printf(&b->arena, "%" PRId64, v->integer);
        p->text_len = strlen(p->text);
    } else if (v->type == VALUE_UINT && v->uint <= UINT32_MAX) {
        p->type = PROPERTY_DWORD;
        p->dword = (uint32_t)v->uint;
    } else if (v->type == VALUE_INT && v->integer >= INT32_MIN) {
        p->type = PROPERTY_DWORD;
        p->dword = (uint32_t)v->integer; /* Two's complement, as on Windows. */
    } else if (v->type == VALUE_STR && strlen(v->str) == v->len) {
        p->type = PROPERTY_SZ;
        p->text = arena_strndup(&b->arena, v->str, v->len);
        p->text_len = v->len;
    } else if (v->type == VALUE_ARRAY) {
        code = join_strings(b, v, p);
    } else {
        code = ERROR_INVALID_PARAMETER;
    }
    if (code == 0 && p->text_len > PROPERTY_BYTES_MAX)
        return build_refuse_parameter(b, "property %.100s has %zu bytes, but the limit is %d",
                                      p->name, p->text_len, PROPERTY_BYTES_MAX);
    if (code != 0)
        snprintf(b->fault, sizeof b->fault,
                 "property %.100s must be a string, a 32-bit integer or a list of strings",
                 p->name);
    return code;
}

static uint32_t take_properties(struct building *b, enum object_kind object)
{
    const struct value *map = value_get_map(b->params, "properties");
    size_t bytes = 0;

    b->object = object;
    if (map == NULL)
        return 0;
    if (map->len > PROPERTIES_PER_RESOURCE_MAX)
        return build_refuse_parameter(b, "more than %d properties", PROPERTIES_PER_RESOURCE_MAX);
    struct property *list = arena_alloc(&b->arena, (map->len + 1) * sizeof *list);
    for (uint32_t i = 0; i < map->len; i++) {
        uint32_t code = take_property(b, &map->pairs[i], &list[i]);
        if (code != 0)
            return code;
        bytes += list[i].text_len;
    }
    /* Leave space in the frame: the call is forwarded to the leader in a larger message. */
    if (bytes > CALL_TEXT_BYTES_MAX)
        return build_refuse_parameter(
            b,
            "the properties have %zu bytes, and one call takes at most %d: set them in "
            "several calls",
            bytes, CALL_TEXT_BYTES_MAX);
    b->cmd.settings.properties = (struct property_list){list, map->len};
    return 0;
}

/* Get the list `key`, NULL if it is not there. Some languages send an empty list as an empty
 * map. */
static const struct value *list_in(const struct building *b, const char *key)
{
    static const struct value empty = {.type = VALUE_ARRAY};
    const struct value *map = value_get_map(b->params, key);

    return map != NULL && map->len == 0 ? &empty : value_get_array(b->params, key);
}

/* Take a list of node names: preferred or possible owners. */
static uint32_t take_nodes(struct building *b, const char *key)
{
    const struct value *array = list_in(b, key);

    if (array == NULL)
        return 0;
    const char **names = arena_alloc(&b->arena, (array->len + 1) * sizeof *names);
    for (uint32_t i = 0; i < array->len; i++) {
        if (!name_is_valid(array->items[i].str) || i >= NODES_MAX)
            return build_refuse_parameter(b, "%s owners must be a list of node names", key);
        names[i] = array->items[i].str;
    }
    b->cmd.settings.owners = (struct name_list){names, array->len};
    b->cmd.settings.has_owners = true;
    return 0;
}

static void take_persistent(struct building *b)
{
    bool online;

    if (value_get_bool(b->params, "persistent", &online))
        b->cmd.settings.persistent = online ? PERSISTENT_ONLINE : PERSISTENT_OFFLINE;
}

/* -------------------------------------------------------------------- commands */

uint32_t build_named(struct building *b)
{
    b->cmd.name = name_in(b, "name");
    return 0;
}

uint32_t build_resource_delete(struct building *b)
{
    build_named(b);
    if (b->is_dry_run || b->cmd.name == NULL)
        return 0;
    const struct resource *r =
        cluster_resource_by_name(replica_cluster(b->api->config.replica), b->cmd.name);
    const char *misgiving = r != NULL ? get_warning_for_resource_deletion(r, &b->arena) : NULL;
    if (misgiving != NULL)
        build_warn(b, misgiving);
    return 0;
}

uint32_t build_cluster_set(struct building *b)
{
    const struct settings *s = cluster_settings(api_cluster(b->api));
    uint32_t code = take_properties(b, OBJECT_CLUSTER);

    return code != 0 ? code : restore_masked_common_properties(b, s, s->changed_index);
}

uint32_t build_placed(struct building *b)
{
    uint32_t code = take_how(b);

    b->cmd.operate.target = name_in(b, "node");
    return code != 0 ? code : build_named(b);
}

uint32_t build_group(struct building *b)
{
    uint32_t code = take_properties(b, OBJECT_GROUP);

    take_persistent(b);
    if (code == 0)
        code = take_nodes(b, "preferred");
    build_named(b);
    const struct group *g = b->cmd.kind == COMMAND_GROUP_SET && b->cmd.name != nullptr
                                ? cluster_group_by_name(api_cluster(b->api), b->cmd.name)
                                : nullptr;

    return code != 0 ? code
                     : restore_masked_common_properties(b, g, g != nullptr ? g->changed_index : 0);
}

uint32_t build_resource_create(struct building *b)
{
    uint32_t code = take_properties(b, OBJECT_RESOURCE);

    if (code != 0)
        return code;
    build_named(b);
    b->cmd.settings.group = name_in(b, "group");
    return complete_resource_create_command(b, name_in(b, "type"));
}

uint32_t build_resource_set(struct building *b)
{
    uint32_t code = take_properties(b, OBJECT_RESOURCE);

    take_persistent(b);
    if (code == 0)
        code = take_nodes(b, "possible");
    if (code != 0)
        return code;
    build_named(b);
    return complete_resource_set_command(b);
}

uint32_t build_depend(struct building *b)
{
    b->cmd.depend.provider = name_in(b, "on");
    return build_named(b);
}

uint32_t build_group_depend(struct building *b)
{
    const char *name = param_is_given(b->params, "kind") ? "" : "any-node";

    value_get_str(b->params, "kind", NAME_BYTES_MAX, &name);
    for (enum group_dependency_kind k = GROUP_DEPENDENCY_ANY_NODE; k <= GROUP_DEPENDENCY_START_ONLY;
         k++) {
        b->cmd.depend.kind = k;
        if (strcmp(name, group_dependency_kind_name(k)) == 0)
            return build_depend(b);
    }
    return build_refuse_parameter(b, "kind must be any-node, same-node or start-only");
}

uint32_t build_dependencies(struct building *b)
{
    if (param_is_given(b->params, "expression") &&
        !value_get_str(b->params, "expression", EXPRESSION_BYTES_MAX,
                       &b->cmd.dependencies.expression))
        return build_refuse_parameter(
            b, "a dependency expression must be a string of at most %d bytes",
            EXPRESSION_BYTES_MAX);
    return build_named(b);
}

uint32_t build_owner(struct building *b)
{
    b->cmd.possible_owner.node = name_in(b, "node");
    return build_named(b);
}

uint32_t build_resource_move(struct building *b)
{
    b->cmd.regroup.group = name_in(b, "group");
    return build_named(b);
}

uint32_t build_rename(struct building *b)
{
    b->cmd.rename.new_name = name_in(b, "new_name");
    return build_named(b);
}

uint32_t build_maintenance(struct building *b)
{
    b->cmd.maintenance.on = value_is_true(b->params, "on");
    return build_named(b);
}

uint32_t build_cluster_maintenance(struct building *b)
{
    b->cmd.maintenance.on = value_is_true(b->params, "on");
    return 0;
}

uint32_t build_management(struct building *b)
{
    static const char *const modes[] = {[MANAGEMENT_MANAGED] = "managed",
                                        [MANAGEMENT_RELEASED] = "released",
                                        [MANAGEMENT_ADOPTING] = "adopting"};

    for (uint32_t i = 0; i < MANAGEMENT_COUNT; i++)
        if (value_is_str(value_get(b->params, "mode"), modes[i]))
            b->cmd.maintenance.on = MAINTENANCE_FOR_MANAGEMENT + i;
    if (b->cmd.maintenance.on != 0)
        return 0;
    return build_refuse_parameter(b, "`mode` must be managed, released or adopting");
}

uint32_t build_pause(struct building *b)
{
    uint32_t code = take_flags(b, &b->cmd.pause.flags);

    value_get_bool(b->params, "drain", &b->cmd.pause.drain);
    b->cmd.pause.target = name_in(b, "target");
    build_named(b);
    /* The rules of level 7 respect locks only if they are asked to. A dry run shows the drain after
     * that wait, which the plans of a roll and a drill rely on. */
    if (b->cmd.pause.drain && !b->is_dry_run &&
        cluster_level(replica_cluster(b->api->config.replica)) < 8 &&
        (b->cmd.pause.flags & NODE_PAUSE_ADMITS_LOCKS) == 0)
        b->cmd.pause.flags |= NODE_PAUSE_WAIT_FOR_LOCKS;
    return code;
}

uint32_t build_resume(struct building *b)
{
    uint32_t code = take_flags(b, &b->cmd.resume.failback);

    return code != 0 ? code : build_named(b);
}

/* Get the id of the initial member that `name` means, if it has never been up; else 0. */
static uint32_t absent_founder_id(const struct api *a, const char *name)
{
    const struct cluster *c = replica_cluster(a->config.replica);

    if (name == NULL || cluster_node_by_name(c, name) != NULL)
        return 0;
    return absent_member_find(c, a->consensus, a->config.file, name);
}

uint32_t build_evict(struct building *b)
{
    uint32_t code = take_flags(b, &b->cmd.evict.flags);

    build_named(b);
    if ((b->cmd.evict.flags & ~(uint32_t)NODE_EVICT_FORCE) == 0)
        b->cmd.evict.founder = absent_founder_id(b->api, b->cmd.name);
    if (!b->is_dry_run) /* This warning checks all resources, and is no matter for a reader. */
        warn_of_secrets_on_evicted_node(b);
    return code;
}

uint32_t build_fence_node(struct building *b)
{
    uint32_t code = take_flags(b, &b->cmd.fence_node.action);

    return code != 0 ? code : build_named(b);
}

uint32_t build_operation(struct building *b)
{
    uint32_t code = take_how(b);

    return code != 0 ? code : build_named(b);
}

/* Build the command that raises the functional level. Without `level` the command raises it to the
 * highest one that all nodes know. */
uint32_t build_level(struct building *b)
{
    if (!param_is_given(b->params, "level") ||
        (value_get_u32(b->params, "level", &b->cmd.cluster.level) && b->cmd.cluster.level > 0))
        return 0;
    return build_refuse_parameter(b, "`level` must be a functional level, 1 or more");
}

uint32_t build_node_set(struct building *b)
{
    uint32_t code = take_properties(b, OBJECT_NODE);

    build_named(b);
    const struct node *n =
        b->cmd.name != nullptr ? cluster_node_by_name(api_cluster(b->api), b->cmd.name) : nullptr;

    return code != 0 ? code
                     : restore_masked_common_properties(b, n, n != nullptr ? n->changed_index : 0);
}

uint32_t build_network_set(struct building *b)
{
    uint32_t code = take_properties(b, OBJECT_NETWORK);

    build_named(b);
    const struct network *n = b->cmd.name != nullptr
                                  ? cluster_network_by_name(api_cluster(b->api), b->cmd.name)
                                  : nullptr;

    return code != 0 ? code : restore_masked_common_properties(b, n, 0);
}

/* All properties of a fence device are private ones. */
uint32_t build_fence_create(struct building *b)
{
    uint32_t code = take_properties(b, 0);

    build_named(b);
    return code != 0 ? code : restore_masked_device_secrets(b);
}

/* Take the devices of a fence level, "DEVICE[:OUTLET]" each. */
uint32_t build_fence_level(struct building *b)
{
    const struct value *array = list_in(b, "devices");

    if (array == NULL || array->len > FENCE_ITEMS_MAX ||
        !value_get_u32(b->params, "level", &b->cmd.fence_level.level))
        return build_refuse_parameter(b, "`level` must be a number, and `devices` up to %d names",
                                      FENCE_ITEMS_MAX);
    const char **names = arena_alloc(&b->arena, (array->len + 1) * sizeof *names);
    for (uint32_t i = 0; i < array->len; i++)
        names[i] = array->items[i].str;
    b->cmd.fence_level.devices = (struct name_list){names, array->len};
    return build_named(b);
}

void build_warn(struct building *b, const char *text)
{
    b->warning =
        b->warning != NULL ? arena_printf(&b->arena, "%s. Also, %s", b->warning, text) : text;
}

static void warn_of_cluster_stop(struct building *b)
{
    struct cluster_stop stop;

    if ((b->cmd.kind == COMMAND_GROUP_ONLINE || b->cmd.kind == COMMAND_RESOURCE_ONLINE) &&
        (b->cmd.operate.flags & ONLINE_AFTER_CLUSTER_STOP) == 0 && !b->is_dry_run &&
        cluster_management(replica_cluster(b->api->config.replica)) == MANAGEMENT_MANAGED &&
        cluster_is_stopped(replica_cluster(b->api->config.replica), &stop))
        build_warn(b, "this starts a service although the cluster is stopped; `holdfast cluster "
                      "start` ends the stop");
}

static void warn_of_unused(struct building *b)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);
    const struct resource *r = cluster_resource_by_name(c, b->cmd.name);
    struct phrase phrase;

    if (r != NULL && resource_is_unused(r))
        build_warn(b, arena_printf(&b->arena, "resource %s is %s: it starts on a node that it fits",
                                   r->name,
                                   view_unused_text(r, cluster_node(c, r->group->owner), &phrase)));
}

static void warn_of_restart(struct building *b)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);
    const char *warning = get_warning_for_resource_restart(c, b->cmd.name, &b->arena);

    if (warning != NULL)
        build_warn(b, warning);
}

static void warn_of_last_standby(struct building *b)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);

    for (const struct group *g = cluster_first_member(c); g != NULL; g = cluster_next_group(c, g))
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];
            const char *name = b->cmd.kind == COMMAND_NODE_PAUSE ? cluster_node(c, g->owner)->name
                               : b->cmd.kind == COMMAND_GROUP_OFFLINE ? g->name
                                                                      : r->name;

            if (name_equal(name, b->cmd.name) &&
                (instance_is_promoted(r) || standby_can_be_promoted(r)) &&
                count_other_promotable_instances(r) == 1)
                build_warn(b, arena_printf(&b->arena,
                                           "stopping %s leaves no standby that could take over",
                                           r->name));
        }
}

static void warn_of_lost_grants(struct building *b)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);
    const struct group *g = cluster_group_by_name(c, b->cmd.name);
    const struct access_entry *e = NULL, *first = NULL;
    unsigned count = 0;

    while (g != NULL && (e = cluster_next_access_entry(c, e)) != NULL)
        for (unsigned i = 0; i < e->operated.count; i++)
            if (e->operated.ids[i] == g->id && count++ == 0)
                first = e;
    if (first == NULL)
        return;
    const char *others = count > 1 ? arena_printf(&b->arena, " and %u more", count - 1) : "";

    build_warn(b, arena_printf(&b->arena,
                               "the right of %s%s to operate %s ends with the group. If you create "
                               "the group again, repeat `holdfast access grant`",
                               first->name, others, g->name));
}

uint32_t build_command(struct building *b, const struct method *m, build_fn *build)
{
    b->cmd.kind = m->command;
    value_get_bool(b->params, "risk_running_twice", &b->cmd.risk_running_twice);
    value_get_bool(b->params, "ignore_locked", &b->cmd.ignore_locked);
    /* The previous level knows of no saved guests, and its daemons cannot read this field. */
    b->cmd.discard_state = value_is_true(b->params, "discard_state") &&
                           cluster_level(api_cluster(b->api)) >= GUEST_FILES_LEVEL;
    if (param_is_given(b->params, "expect") &&
        (!value_get_uint(b->params, "expect", &b->cmd.expect) || b->cmd.expect == 0))
        return build_refuse_parameter(b, "`expect` must be a changed_index, 1 or more");
    uint32_t code = build(b);
    if (code == 0)
        warn_of_cluster_stop(b);
    if (code == 0 && m->command == COMMAND_RESOURCE_ONLINE &&
        (b->cmd.operate.flags & RESOURCE_ONLINE_BEST_POSSIBLE_NODE) == 0)
        warn_of_unused(b);
    if (code == 0 && m->command == COMMAND_RESOURCE_RESTART && b->cmd.name != NULL &&
        !b->is_dry_run)
        warn_of_restart(b);
    if (code == 0 && b->cmd.name != NULL &&
        (m->command == COMMAND_GROUP_OFFLINE || m->command == COMMAND_RESOURCE_OFFLINE ||
         (m->command == COMMAND_NODE_PAUSE && b->cmd.pause.drain)))
        warn_of_last_standby(b);
    if (code == 0 && m->command == COMMAND_GROUP_DELETE && b->cmd.name != NULL)
        warn_of_lost_grants(b);
    return code;
}
