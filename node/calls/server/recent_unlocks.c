#include "node/calls/server/recent_unlocks.h"

#include "groupmgr/state/resources/sets.h"

void recent_unlocks_record(struct recent_unlocks *u, const struct cluster *c,
                           const struct command *cmd, const struct reply *reply)
{
    if (cmd->kind != COMMAND_RESOURCE_UNLOCK || reply->code != 0)
        return;
    const struct resource *r = cluster_resource_by_name(c, cmd->name);

    if (r == NULL) /* A retried unlock whose resource has since been deleted. */
        return;
    u->all[u->next] = (struct recent_unlock){.index = reply->index,
                                             .resource = r->id,
                                             .lock = cmd->lock.id,
                                             .by_service = cmd->lock.by_service};
    u->next = (u->next + 1) % RECENT_UNLOCKS_MAX;
}

static bool id_is_resource_or_clone_instance(const struct resource *r, uint64_t id)
{
    for (unsigned i = 0; i < r->group->member_count; i++)
        if (clone_instance_in_member(r, r->group->members[i])->id == id)
            return true;
    return r->id == id || (r->original != NULL && r->original->id == id);
}

bool lock_was_recently_released(const struct recent_unlocks *u, const struct resource *r,
                                uint64_t lock, bool of_service)
{
    /* The id of a lock is the index of the command that took it. */
    for (const struct recent_unlock *one = u->all; one < u->all + RECENT_UNLOCKS_MAX; one++)
        if (one->index > lock && (one->lock == 0 || one->lock == lock) &&
            (of_service || !one->by_service) && id_is_resource_or_clone_instance(r, one->resource))
            return true;
    return false;
}
