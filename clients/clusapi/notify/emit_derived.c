/* Reports the states that have no cluster events: those of a group set's resources, of resources
 * that may still run on a lost node, and in older clusters of group sets. */
#include "clients/clusapi/answer.h"
#include "clients/clusapi/notify/emitter.h"

/* Derive a clone's state from its instances, like combined_clone_state() in groupmgr/status.c. */
static int mirrored_clone_state(const struct mirrored *original)
{
    int sum = ClusterResourceOffline;

    for (const struct mirrored *copy = original->copies; copy != NULL; copy = copy->next_copy) {
        if ((copy->state & ClusterResourcePending) != 0)
            return copy->state;
        if (copy->state == ClusterResourceOnline || sum == ClusterResourceOffline)
            sum = copy->state;
    }
    return sum;
}

/* COMPAT(level 4): ask the cluster for a group set's state: only it knows the expected number of
 * members. Take Pending from the cached members, since a query could miss that brief state. */
static int get_group_set_state(struct emitter *t, const struct mirrored *set)
{
    for (const struct mirrored *member = set->copies; member != NULL; member = member->next_copy)
        if (member->state == ClusterGroupPending)
            return ClusterGroupPending;
    const struct value *now = emitter_fetch_object(t, set);

    return now != NULL ? (int)value_number(now, "state_code") : set->state;
}

static bool cluster_reports_group_set_events(const struct emitter *t)
{
    return t->level >= SET_OPERATION_LEVEL;
}

void emit_state_derived_from_copies(struct emitter *t, struct mirrored *o)
{
    if (o == NULL || (o->kind == HANDLE_GROUP && cluster_reports_group_set_events(t)))
        return;
    int state = o->kind == HANDLE_GROUP ? get_group_set_state(t, o) : mirrored_clone_state(o);

    if (state != o->state)
        emit_state_change(t, o, state);
}

void emit_group_set_states(struct emitter *t)
{
    if (cluster_reports_group_set_events(t))
        return;
    for (struct mirrored *o = t->mirror.by_id[HANDLE_GROUP]; o != NULL; o = o->by_id.next)
        if (o->copies != NULL)
            emit_state_derived_from_copies(t, o);
}

/* ------------------------------------------------- resources of lost nodes */

static void emit_resource_state(struct emitter *t, struct mirrored *o, int state)
{
    if (o->state != state)
        emit_state_change(t, o, state);
    emit_state_derived_from_copies(t, o->definition);
}

void emit_unconfirmed_stop(struct emitter *t, struct mirrored *o)
{
    mirror_mark_stop_unconfirmed(&t->mirror, o);
    emit_resource_state(t, o, ClusterResourceOfflinePending);
}

void emit_confirmed_stop(struct emitter *t, struct mirrored *o)
{
    if (o == NULL || !o->is_unconfirmed)
        return;
    o->is_unconfirmed = false;
    emit_resource_state(t, o, ClusterResourceOffline);
}

static void emit_unconfirmed_stops_in_group(struct emitter *t, const struct mirrored *group)
{
    VALUE_EACH (now, value_get(emitter_fetch_object(t, group), "resources")) {
        struct mirrored *o = mirror_find(&t->mirror, HANDLE_RESOURCE, value_number(now, "id"));

        if (o != NULL && o->state == ClusterResourceOffline && resource_stop_is_unconfirmed(now))
            emit_unconfirmed_stop(t, o);
    }
}

void update_unconfirmed_stops(struct emitter *t, struct mirrored *group, const struct value *event)
{
    const struct mirrored *owner = mirror_find(&t->mirror, HANDLE_NODE, group->parent);
    struct bytes *ids = &group->unconfirmed;

    if (value_number(event, "to_code") != ClusterGroupPending) {
        for (size_t i = 0; i < ids->len / sizeof(uint64_t); i++)
            emit_confirmed_stop(t, mirror_find(&t->mirror, HANDLE_RESOURCE,
                                               ((const uint64_t *)(const void *)ids->data)[i]));
        bytes_release(ids);
    } else if (owner != NULL && owner->state == ClusterNodeDown &&
               text_field_is(event, "cause", "requested-offline")) {
        emit_unconfirmed_stops_in_group(t, group);
    }
}
