/* The control codes that read one attribute of an object, or change one. */
#include "clients/clusapi/answer.h"
#include "clients/clusapi/control/control.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

static uint32_t reply_text(struct control *c, const char *text)
{
    wide_append(&c->out, text);
    return ERROR_SUCCESS;
}

static uint32_t reply_dword(struct control *c, DWORD number)
{
    bytes_append(&c->out, &number, sizeof number);
    return ERROR_SUCCESS;
}

/* Get the text in the input buffer, which must have its NUL. */
static uint32_t read_input_text(const struct control *c, const char **ret)
{
    size_t len = proplist_text_len(c->in, c->in_size, PROPLIST_WCHAR);

    if (len + sizeof(WCHAR) > c->in_size)
        return ERROR_INVALID_PARAMETER;
    *ret = proplist_text_to_utf8(c->in, len, PROPLIST_WCHAR, c->subject.arena);
    return *ret != NULL ? ERROR_SUCCESS : ERROR_INVALID_NAME;
}

uint32_t control_return_empty(struct control *)
{
    return ERROR_SUCCESS;
}

uint32_t control_return_zero(struct control *c)
{
    return reply_dword(c, 0);
}

uint32_t control_get_name(struct control *c)
{
    return reply_text(c, value_text(c->subject.answer, "name"));
}

uint32_t control_set_name(struct control *c)
{
    const char *name = NULL;
    uint32_t code = read_input_text(c, &name);

    if (code != ERROR_SUCCESS)
        return code;
    return SetClusterResourceName(c->handle, wide_from_utf8(name, c->subject.arena));
}

uint32_t control_get_members(struct control *c)
{
    VALUE_EACH (member, value_get(c->subject.answer, "members"))
        wide_append(&c->out, value_text(member, "name"));
    return reply_text(c, "");
}

static uint32_t reply_with_group_dependencies(struct control *c, bool sets)
{
    const struct value *group = NULL;

    VALUE_EACH (provider, value_get(c->subject.answer, "providers")) {
        const char *name = value_text(provider, "name");
        uint32_t code =
            object_look_up(c->subject.session, HANDLE_GROUP, name, c->subject.arena, &group);

        if (code != ERROR_SUCCESS)
            return code;
        if ((value_get(group, "copies") != NULL) == sets)
            wide_append(&c->out, name);
    }
    return reply_text(c, "");
}

uint32_t control_get_provider_groups(struct control *c)
{
    return reply_with_group_dependencies(c, false);
}

uint32_t control_get_provider_sets(struct control *c)
{
    return reply_with_group_dependencies(c, true);
}

uint32_t control_get_id(struct control *c)
{
    return reply_text(c, format_id(c->subject.answer, c->subject.kind, c->subject.arena));
}

uint32_t control_get_node(struct control *c)
{
    return reply_text(c, value_text(c->subject.answer, "node"));
}

uint32_t control_get_network(struct control *c)
{
    return reply_text(c, value_text(c->subject.answer, "network"));
}

uint32_t control_get_type(struct control *c)
{
    const char *type = "";
    uint32_t code = get_type_name(c->subject.session, c->subject.answer, c->subject.arena, &type);

    return code != ERROR_SUCCESS ? code : reply_text(c, type);
}

uint32_t control_get_class(struct control *c)
{
    const struct subject *of = &c->subject;
    CLUSTER_RESOURCE_CLASS class = get_resource_class(
        of->kind == HANDLE_RESOURCE ? value_text(of->answer, "type") : of->type.name);

    reply_dword(c, class);
    return reply_dword(c, class != CLUS_RESCLASS_UNKNOWN ? (DWORD)CLUS_RESSUBCLASS_SHARED : 0);
}

/* --------------------------------------------------------------- failures */

static uint32_t read_cluster_time(const struct subject *of, uint64_t *ret_ms)
{
    const struct value *time = NULL;
    uint32_t code =
        session_call(of->session, &(struct call){.method = "cluster.time"}, of->arena, &time);

    *ret_ms = value_number(time, "now_ms");
    return code;
}

static uint32_t get_failover_threshold(const struct subject *of, uint64_t *ret)
{
    const struct value *nodes = NULL;
    uint64_t hosts = 0;

    *ret = value_number(value_get(of->answer, "properties"), "FailoverThreshold");
    if (*ret != MAXDWORD)
        return ERROR_SUCCESS;
    uint32_t code = list_objects(of->session, HANDLE_NODE, LISTING_ALL, of->arena, &nodes);
    VALUE_EACH (node, nodes)
        hosts += !value_is_true(node, "witness");
    *ret = hosts > 0 ? hosts - 1 : 0;
    return code;
}

uint32_t control_get_failure_info(struct control *c)
{
    const struct subject *of = &c->subject;
    const struct value *properties = value_get(of->answer, "properties");
    bool is_group = of->kind == HANDLE_GROUP;
    uint64_t used = value_number(of->answer, is_group ? "failovers" : "restarts");
    uint64_t until_ms = is_group ? value_number(of->answer, "failovers_since_ms") +
                                       value_number(properties, "FailoverPeriod") * 3600000
                                 : value_number(of->answer, "restarts_since_ms") +
                                       value_number(properties, "RestartPeriod");
    uint64_t allowed = value_number(properties, "RestartThreshold"), now_ms = 0;

    uint32_t code = read_cluster_time(of, &now_ms);
    if (code == ERROR_SUCCESS && is_group)
        code = get_failover_threshold(of, &allowed);
    if (used == 0 || until_ms <= now_ms) { /* No failures are counted in the current period. */
        used = 0;
        until_ms = now_ms;
    }
    reply_dword(c, (DWORD)(allowed > used ? allowed - used : 0));
    reply_dword(c, (DWORD)((until_ms - now_ms + 999) / 1000));
    return code;
}

uint32_t control_get_last_move(struct control *c)
{
    const struct subject *of = &c->subject;
    const struct value *why = value_get(value_get(of->answer, "placement"), "why"), *owner = NULL;
    uint64_t moved_ms = value_number(why, "stamp_ms"), now_ms = 0, up_ms = GetTickCount64();
    CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT move;
    FILETIME when = filetime_from_unix_ms(moved_ms);

    uint32_t code = read_cluster_time(of, &now_ms);
    if (code == ERROR_SUCCESS)
        code = object_look_up(of->session, HANDLE_NODE, value_text(of->answer, "owner"), of->arena,
                              &owner);
    uint64_t ago_ms = now_ms > moved_ms ? now_ms - moved_ms : 0;
    memset(&move, 0, sizeof move);
    move.GetTickCount64 = up_ms > ago_ms ? up_ms - ago_ms : 0;
    move.NodeId = (DWORD)value_number(owner, "id");
    FileTimeToSystemTime(&when, &move.GetSystemTime);
    bytes_append(&c->out, &move, sizeof move);
    return code;
}

uint32_t control_get_state_time(struct control *c)
{
    FILETIME when = filetime_from_unix_ms(value_number(c->subject.answer, "since_ms"));

    bytes_append(&c->out, &when, sizeof when);
    return ERROR_SUCCESS;
}

/* ---------------------------------------------------------- quorum queries */

uint32_t control_query_delete(struct control *c)
{
    struct call call = {.method =
                            c->subject.kind == HANDLE_GROUP ? "group.delete" : "resource.delete"};
    uint32_t code = object_dry_run(c->object, &call);

    return code == ERROR_RESOURCE_ONLINE ? ERROR_INVALID_STATE : code;
}

uint32_t control_query_maintenance(struct control *c)
{
    return reply_dword(c, value_is_true(c->subject.answer, "maintenance"));
}

uint32_t control_set_maintenance(struct control *c)
{
    CLUS_MAINTENANCE_MODE_INFO info;

    if (c->in_size < sizeof info)
        return ERROR_INVALID_PARAMETER;
    memcpy(&info, c->in, sizeof info);
    const struct value *on = TREE_OF(TREE_PAIR("on", tree_bool(info.InMaintenance != FALSE)));
    return object_send_change(c->object,
                              &(struct call){.method = "resource.maintenance", .fields = on});
}

/* Return whether the node `name` could get the third vote of a pair. */
static bool can_go_on_alone(const struct value *tiebreaker, const char *name)
{
    VALUE_EACH (side, value_get(tiebreaker, "nodes"))
        if (text_field_is(side, "name", name))
            return value_is_true(side, "can_go_on");
    return false;
}

/* Report whether a majority of the voters is up without the node that the input names. An evicted
 * voter no longer counts among the voters. */
uint32_t control_check_quorum_without_node(struct control *c)
{
    const struct subject *of = &c->subject;
    const struct value *node = NULL, *nodes = NULL, *tiebreaker = NULL;
    const char *name = NULL;
    unsigned voters = 0, up = 0;
    bool has_third_vote = false;

    uint32_t code = read_input_text(c, &name);
    if (code == ERROR_SUCCESS)
        code = object_look_up(of->session, HANDLE_NODE, name, of->arena, &node);
    if (code == ERROR_SUCCESS)
        code = list_objects(of->session, HANDLE_NODE, LISTING_ALL, of->arena, &nodes);
    if (code == ERROR_SUCCESS)
        code = fetch_voting_tiebreaker(of->session, of->arena, &tiebreaker);
    VALUE_EACH (n, nodes) {
        bool is_asked = value_number(n, "id") == value_number(node, "id");

        if (!text_field_is(n, "role", "voter") ||
            (is_asked && c->code == CLUSCTL_CLUSTER_CHECK_VOTER_EVICT))
            continue;
        voters++;
        if (is_asked || value_number(n, "state_code") == ClusterNodeDown)
            continue;
        up++;
        has_third_vote |= can_go_on_alone(tiebreaker, value_text(n, "name"));
    }
    bool is_kept = up > voters / 2 || has_third_vote;

    reply_dword(c, is_kept ? CLUSTER_QUORUM_MAINTAINED : CLUSTER_QUORUM_LOST);
    return code;
}
