#include "groupmgr/state/access/preemption_ban.h"

#include "groupmgr/state/digest.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/group_graph.h"

static void ban_set(struct cluster *c, struct group_record *g, bool is_banned)
{
    if (g->must_not_preempt == is_banned)
        return;
    g->must_not_preempt = is_banned;
    digest_touch(c, &g->tracked);
    queue_on_group_changed(g);
}

void preemption_ban_lift(struct cluster *c, struct group_record *g)
{
    ban_set(c, g, false);
}

void preemption_ban_on_operation(struct cluster *c, struct group_record *g, enum cause cause)
{
    if (cause == CAUSE_REQUESTED_ONLINE || cause == CAUSE_REQUESTED_OFFLINE ||
        cause == CAUSE_REQUESTED_MOVE || cause == CAUSE_REQUESTED_RESTART)
        ban_set(c, g, c->by_limited_operator);
}

void preemption_ban_inherit(struct cluster *c, struct group_record *g, const struct group *provider)
{
    const struct group_record *one;

    /* A member that was taken offline earlier is not the reason for this stop. */
    for (unsigned i = 0; (one = group_or_member_at(provider, i)) != NULL; i++)
        if (one->must_not_preempt && one->group.operation.kind != OPERATION_NONE)
            ban_set(c, g, true);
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
        ban_set(c, replaced, false);
    ban_set(c, spare, replaced != NULL || group_record(set)->must_not_preempt);
}

void preemption_ban_review(struct cluster *c, struct group_record *g, enum group_state state)
{
    const struct group *group = &g->group;

    if (!g->must_not_preempt || group->operation.kind != OPERATION_NONE ||
        group->next.kind != OPERATION_NONE)
        return;
    /* A member that was taken offline keeps its ban for the spare that will replace it. */
    if (state == GROUP_ONLINE || state == GROUP_PARTIAL_ONLINE ||
        !group_is_desired(group_record(group_definition(group))))
        ban_set(c, g, false);
}
