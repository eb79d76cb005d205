#include "groupmgr/state/access/preemption_ban.h"

#include "groupmgr/state/access/limited_operator.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/group_graph.h"

void preemption_ban_set(struct cluster *c, struct group_record *g, bool is_banned)
{
    if (g->must_not_preempt == is_banned)
        return;
    g->must_not_preempt = is_banned;
    digest_touch(c, &g->tracked);
    queue_on_group_changed(g);
}

void preemption_ban_lift(struct cluster *c, struct group_record *g)
{
    preemption_ban_set(c, g, false);
    if (g->group.set != NULL)
        preemption_ban_set(c, group_record(g->group.set), false);
}

void preemption_ban_on_operation(struct cluster *c, struct group_record *g, enum cause cause)
{
    if (cause == CAUSE_REQUESTED_OFFLINE && g->group.spare != CAUSE_NONE)
        return; /* No member will start in the place of a spare. */
    if (cause == CAUSE_REQUESTED_ONLINE || cause == CAUSE_REQUESTED_OFFLINE ||
        cause == CAUSE_REQUESTED_MOVE || cause == CAUSE_REQUESTED_RESTART)
        preemption_ban_set(c, g, c->by_limited_operator);
}

void preemption_ban_defer_to_move(struct cluster *c, struct group_record *g, bool was_banned)
{
    if (c->by_limited_operator)
        g->group.operation.flags |= QUEUED_MOVE_MUST_NOT_PREEMPT;
    preemption_ban_set(c, g, was_banned);
}

bool preemption_ban_covers_queued(const struct group_record *g)
{
    const struct operation *op = &g->group.operation;

    return op->kind == OPERATION_MOVE ? (op->flags & QUEUED_MOVE_MUST_NOT_PREEMPT) != 0
                                      : g->must_not_preempt;
}

void preemption_ban_inherit(struct cluster *c, struct group_record *g, const struct group *provider)
{
    const struct group_record *one;

    /* A member that was taken offline earlier is not the reason for this stop. */
    for (unsigned i = 0; (one = group_or_member_at(provider, i)) != NULL; i++)
        if (one->must_not_preempt && one->group.operation.kind != OPERATION_NONE)
            preemption_ban_set(c, g, true);
}

void preemption_ban_pass_to_spare(struct cluster *c, struct group_record *spare)
{
    const struct group *set = spare->group.set;
    struct group_record *replaced = NULL;

    for (unsigned i = 0; i < set->member_count && replaced == NULL; i++) {
        struct group_record *m = group_record(set->members[i]);

        if (m->must_not_preempt && m->group.spare != CAUSE_NONE)
            replaced = m;
    }
    if (replaced != NULL)
        preemption_ban_set(c, replaced, false);
    if (replaced != NULL || group_record(set)->must_not_preempt)
        preemption_ban_set(c, spare, true);
}

/* Return whether a ban must last for `op`. A queued move brings its own. */
static bool operation_keeps_ban(const struct operation *op)
{
    return op->kind != OPERATION_NONE && !(op->queued && op->kind == OPERATION_MOVE);
}

/* No spare is left to start for an earlier call, so the next one will start for a failover. A
 * locked member is different: its own start has only been put off. */
static void lift_bans_of_spares(struct cluster *c, const struct group *set)
{
    for (unsigned i = 0; i < set->member_count; i++)
        if (set->members[i]->spare != CAUSE_NONE && set->members[i]->spare != CAUSE_LOCKED)
            preemption_ban_set(c, group_record(set->members[i]), false);
}

void preemption_ban_review(struct cluster *c, struct group_record *g, enum group_state state)
{
    const struct group *group = &g->group;

    if (group->copies != 0 && state == GROUP_ONLINE)
        lift_bans_of_spares(c, group);
    if (!g->must_not_preempt || operation_keeps_ban(&group->operation) ||
        operation_keeps_ban(&group->next))
        return;
    /* A member that was taken offline keeps its ban for the spare that will replace it. */
    if (state == GROUP_ONLINE || state == GROUP_PARTIAL_ONLINE ||
        (!group_is_desired(g) && !group_is_desired(group_record(group_definition(group)))))
        preemption_ban_set(c, g, false);
}
