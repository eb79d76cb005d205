#include "node/status/views/view_set.h"

#include "groupmgr/state/resources/double_run.h"
#include "node/status/views/parts.h"
#include "node/status/views/view_role.h"

static const char *get_reason_member_is_spare(const struct group *member)
{
    return member->spare != CAUSE_NONE ? cause_name(member->spare) : NULL;
}

/* Return whether the instance `r` was on a lost node, where it may keep running without a lease. */
static bool instance_may_run_on_lost_node(const struct resource *r)
{
    return r->continues && r->state == RESOURCE_OFFLINE && cause_ends_lives(r->why.cause);
}

/* For a clone, count only instances that should be offline: clients show true as a failed stop. */
bool resource_may_run_on_lost_node(const struct resource *r)
{
    for (unsigned i = 0; i < r->group->member_count; i++)
        if (r->group->members[i]->spare == CAUSE_NOT_WANTED &&
            instance_may_run_on_lost_node(clone_instance_in_member(r, r->group->members[i])))
            return true;
    return instance_may_run_on_lost_node(r);
}

bool group_may_run_on_lost_node(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_may_run_on_lost_node(g->resources[i]))
            return true;
    return false;
}

static const char *describe_failed_member_stop(const struct group *m, struct arena *a)
{
    for (unsigned i = 0; i < m->resource_count; i++) {
        const struct resource *r = m->resources[i];

        if (r->why.cause == CAUSE_STAYED_ONLINE && r->status_code != 0)
            return arena_printf(a, "%s could not be stopped: %s", r->name,
                                r->status_text != NULL ? r->status_text : "no details");
    }
    return NULL;
}

static const char *describe_set_member_status(const struct view *v, const struct group *m,
                                              struct arena *a)
{
    const struct node *n = cluster_node(v->cluster, m->owner);
    const struct resource *failed = view_failed_resource(m);
    struct phrase *phrase = arena_alloc(a, sizeof *phrase);

    if (m->state == GROUP_ONLINE)
        return describe_failed_member_stop(m, a);
    if (failed != NULL)
        return arena_printf(a, "%s failed: %s", failed->name,
                            failed->status_text != NULL ? failed->status_text : "no details");
    if (view_group_may_still_run(v, m) || (n->state == NODE_DOWN && group_may_run_on_lost_node(m)))
        return arena_printf(a, "%s is down, and the copy may still run there", n->name);
    if (m->spare == CAUSE_NOT_WANTED)
        return "its desired state is Offline";
    if (n->state == NODE_DOWN)
        return arena_printf(a, "%s is down", n->name);
    if (m->spare == CAUSE_COPY_NODE_UNAVAILABLE && (n->paused || n->quarantined_until_ms != 0))
        return arena_printf(a, "%s is %s", n->name, n->paused ? "paused" : "in quarantine");
    if (m->spare == CAUSE_ENOUGH_COPIES && cold_start_wait_deadline_ms(v->cluster) != 0)
        return "the cluster has just started, and waits for its other nodes";
    if (m->spare != CAUSE_NONE)
        return cause_text(m->spare, n->name, phrase);
    for (unsigned i = 0; m->operation.queued && i < m->resource_count; i++)
        if (!node_has_type_of(n, m->resources[i]))
            return arena_printf(a, "%s lacks the type %s", n->name, m->resources[i]->type);
    if (m->operation.queued || m->held != CAUSE_NONE)
        return cause_text(m->operation.queued ? m->operation.wait : m->held, n->name, phrase);
    return view_group_cause(v, m, &m->why, group_state_name(m->state), phrase);
}

/* Write the nodes that run a clone instance of `original`; if NULL, of any resource in `set`. */
static void write_nodes_running_instances(const struct view *v, const struct group *set,
                                          const struct resource *original, struct sink *s)
{
    uint32_t nodes[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < set->member_count; i++) {
        const struct group *m = set->members[i];
        bool runs = false;

        for (unsigned k = 0; k < m->resource_count; k++) {
            const struct resource *r = m->resources[k];

            runs |= (original == NULL || original == r->original) &&
                    ((r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED) ||
                     resource_may_still_run(r) ||
                     (m->spare == CAUSE_NOT_WANTED && instance_may_run_on_lost_node(r)));
        }
        if (runs)
            nodes[count++] = m->owner;
    }
    view_node_names(v, "runs_on", nodes, count, s);
}

void view_set(const struct view *v, const struct group *g, struct sink *s)
{
    if (g->set != NULL) {
        sink_kv_str(s, "set", g->set->name);
        sink_kv_str(s, "spare", get_reason_member_is_spare(g));
    }
    if (!group_is_set(g))
        return;
    struct set_state_summary census = set_state_summary(g);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_kv_uint(s, "copies", g->copies);
    sink_kv_uint(s, "copies_online", census.online);
    sink_kv_uint(s, "copies_expected", census.expected);
    write_nodes_running_instances(v, g, NULL, s);
    view_roles(v, g, s);
    sink_kv_array(s, "members", g->member_count);
    for (unsigned i = 0; i < g->member_count; i++) {
        const struct group *m = g->members[i];

        sink_map(s, 6);
        sink_kv_str(s, "name", m->name);
        sink_kv_str(s, "owner", view_node_name(v, m->owner));
        sink_kv_str(s, "state", group_state_name(m->state));
        sink_kv_uint(s, "since_ms", m->since_ms);
        sink_kv_str(s, "spare", get_reason_member_is_spare(m));
        sink_kv_str(s, "reason", describe_set_member_status(v, m, &a));
    }
}

void view_clone_fields(const struct view *v, const struct resource *r, struct sink *s)
{
    if (r->original != NULL)
        sink_kv_str(s, "original", r->original->name);
    else if (group_is_set(r->group))
        write_nodes_running_instances(v, r->group, r, s);
}

static unsigned rank_instance_by_severity(const struct resource *r)
{
    if (resource_may_still_run(r))
        return 6;
    if (r->state == RESOURCE_FAILED)
        return 5;
    if (r->in_force_count > 0)
        return 4;
    if (r->maintenance || r->notice != NULL)
        return 3;
    return r->state != RESOURCE_OFFLINE ? 2 : r->operation != 0;
}

const struct resource *find_instance_in_worst_state(const struct resource *r)
{
    const struct resource *worst = r;

    for (unsigned i = 0; i < r->group->member_count; i++) {
        const struct resource *copy = clone_instance_in_member(r, r->group->members[i]);

        if (rank_instance_by_severity(copy) > rank_instance_by_severity(worst))
            worst = copy;
    }
    return worst;
}
