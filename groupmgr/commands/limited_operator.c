#include "groupmgr/state/access/limited_operator.h"

#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/placement/target.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/auto_start.h"
#include "groupmgr/state/placement/affinity.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/group_graph.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/role.h"

enum object_kind limited_operator_object(enum command_kind kind)
{
    switch (kind) {
    case COMMAND_GROUP_ONLINE:
    case COMMAND_GROUP_OFFLINE:
    case COMMAND_GROUP_MOVE:
    case COMMAND_GROUP_CANCEL:
        return OBJECT_GROUP;
    case COMMAND_RESOURCE_ONLINE:
    case COMMAND_RESOURCE_OFFLINE:
    case COMMAND_RESOURCE_RESTART:
    case COMMAND_RESOURCE_RUN:
    case COMMAND_RESOURCE_MAINTENANCE:
    case COMMAND_RESOURCE_LOCK:
    case COMMAND_RESOURCE_UNLOCK:
        return OBJECT_RESOURCE;
    default:
        return 0;
    }
}

static const struct group_record *find_named_group(const struct cluster *c, enum object_kind object,
                                                   const char *name)
{
    if (object == OBJECT_GROUP)
        return find_group_by_name(c, name);
    const struct resource_record *r = find_resource_by_name(c, name);

    return r != NULL ? group_record(r->resource.group) : NULL;
}

/* Refuse `who` for lack of the right to operate `g`. `relation` says what the call does to `g`. */
static uint32_t refuse_other_group(const struct cluster *c, const struct author *who,
                                   const struct group *g, const char *relation, struct reply *ret)
{
    return refuse(
        ret, ERROR_ACCESS_DENIED,
        "%.48s lacks the access `operate` for the group %.64s%s. An administrator can add "
        "that group to the grant",
        author_name(c, who).text, group_definition(g)->name, relation);
}

uint32_t limited_operator_check_object(const struct cluster *c, const struct author *who,
                                       enum object_kind object, const char *name, struct reply *ret)
{
    const struct group_record *g = find_named_group(c, object, name);

    if (g == NULL)
        return refuse_unknown(
            ret, object == OBJECT_GROUP ? ERROR_GROUP_NOT_FOUND : ERROR_RESOURCE_NOT_FOUND, name);
    return author_may_operate_group(c, who, &g->group)
               ? 0
               : refuse_other_group(c, who, &g->group, "", ret);
}

/* ------------------------------------------------- what a command can do */

static bool command_is_online(const struct command *cmd)
{
    return cmd->kind == COMMAND_GROUP_ONLINE || cmd->kind == COMMAND_RESOURCE_ONLINE;
}

/* Return whether the online `cmd` can start `g` on another node than its owner. */
static bool online_can_leave_owner(const struct cluster *c, const struct command *cmd,
                                   const struct group_record *g)
{
    bool is_for_group = cmd->kind == COMMAND_GROUP_ONLINE;
    uint32_t best_node = is_for_group ? (uint32_t)GROUP_ONLINE_BEST_POSSIBLE_NODE
                                      : (uint32_t)RESOURCE_ONLINE_BEST_POSSIBLE_NODE;

    if (group_is_set(&g->group) || g->group.set != NULL)
        return false;
    if (is_for_group && cmd->operate.target != NULL)
        return find_node_by_name(c, cmd->operate.target) != g->owner;
    if (!group_runs(g) && (cmd->operate.flags & best_node) != 0)
        return true;
    if (!is_for_group)
        return false;
    if (!group_runs(g) &&
        (online_seeks_better_node(g->cluster, g) || group_awaited_provider(&g->group) != NULL))
        return true;
    return placement_exclusion(c, g, g->owner, &(struct question){.target = g->owner}) !=
           PLACEMENT_CHOSEN;
}

/* Return whether the resource that `cmd` names, or one of its copies, is Online. */
static bool named_resource_is_online(const struct cluster *c, const struct command *cmd)
{
    const struct resource *r = &find_resource_by_name(c, cmd->name)->resource, *copy;

    if (!group_is_set(r->group))
        return r->state == RESOURCE_ONLINE;
    for (unsigned i = 0; (copy = clone_instance_at(r, i)) != NULL; i++)
        if (copy->state == RESOURCE_ONLINE)
            return true;
    return false;
}

/* Return whether `cmd` can stop a part of `g`, or keep one from starting. */
static bool command_can_stop(const struct cluster *c, const struct command *cmd,
                             const struct group_record *g)
{
    switch (cmd->kind) {
    case COMMAND_GROUP_ONLINE:
    case COMMAND_RESOURCE_ONLINE: /* In maintenance, dependents run on with a Failed provider. */
        return online_can_leave_owner(c, cmd, g) &&
               (group_runs(g) || group_running_dependent(g) != NULL);
    case COMMAND_RESOURCE_LOCK:
        /* The lock of a stopped resource forbids its start. A renewal must pass, or the resource
         * would start in the middle of the restore that the lock protects. */
        return cmd->lock.id == 0 && !named_resource_is_online(c, cmd);
    case COMMAND_RESOURCE_MAINTENANCE: /* Maintenance suspends the recovery of a Failed resource. */
        return cmd->maintenance.on != 0 && !named_resource_is_online(c, cmd);
    case COMMAND_GROUP_OFFLINE:
    case COMMAND_GROUP_MOVE:
    case COMMAND_GROUP_CANCEL:
    case COMMAND_RESOURCE_OFFLINE:
    case COMMAND_RESOURCE_RESTART:
        return true;
    default:
        return false;
    }
}

/* Return whether `cmd` can start `g` on a node on which it does not run now. */
static bool command_can_place(const struct cluster *c, const struct command *cmd,
                              const struct group_record *g)
{
    if (command_is_online(cmd))
        return !group_runs(g) || online_can_leave_owner(c, cmd, g);
    /* A spare starts in the place of a member that goes offline. */
    return cmd->kind == COMMAND_GROUP_MOVE ||
           (cmd->kind == COMMAND_GROUP_OFFLINE && g->group.set != NULL &&
            g->group.set->copies != COPIES_ALL);
}

/* Get the node on which `cmd` would start `g`; NULL: it may be any. */
static const struct node_record *command_destination(const struct cluster *c,
                                                     const struct command *cmd,
                                                     const struct group_record *g)
{
    if ((cmd->kind == COMMAND_GROUP_ONLINE || cmd->kind == COMMAND_GROUP_MOVE) &&
        cmd->operate.target != NULL)
        return find_node_by_name(c, cmd->operate.target);
    if (command_is_online(cmd) && !group_is_set(&g->group) && !online_can_leave_owner(c, cmd, g))
        return g->owner;
    return NULL;
}

/* ------------------------------------------------------------ other groups */

static bool has_other_online_member(const struct group *member)
{
    for (unsigned i = 0; i < member->set->member_count; i++)
        if (member->set->members[i] != member && member->set->members[i]->state == GROUP_ONLINE)
            return true;
    return false;
}

/* Return whether `dependent`, which `w` has found, cannot run without the group `w->from`. */
static bool dependent_needs(const struct group_walk *w, const struct group *dependent,
                            bool others_stay)
{
    enum group_dependency_kind kind = group_dependency_kind(w->dependency);

    if (kind == GROUP_DEPENDENCY_START_ONLY)
        return false;
    if (!others_stay)
        return true;
    return kind == GROUP_DEPENDENCY_SAME_NODE && dependent->owner == w->from->owner;
}

/* List `g` or its members, and then all groups that cannot run without them. Unless `at_any_time`,
 * only groups that run or should run count. The caller releases the list. */
static struct group_search list_with_dependents(const struct group_record *g, bool at_any_time)
{
    bool others_stay = g->group.set != NULL && has_other_online_member(&g->group);
    struct group_search s = {0};

    for (unsigned i = 0; group_or_member_at(&g->group, i) != NULL; i++)
        group_search_add(&s, &group_or_member_at(&g->group, i)->group);
    for (unsigned i = 0; i < s.found.count; i++) {
        struct group_walk w = {.from = &s.found.groups[i]->group};

        for (const struct group *d; (d = group_next_dependent(&w)) != NULL;)
            if (dependent_needs(&w, d, i == 0 && others_stay) &&
                (at_any_time || group_runs(group_record(d)) || group_is_desired(group_record(d))))
                group_search_add(&s, d);
    }
    return s;
}

/* Refuse if `g` promotes the copies of a set that `who` may not operate. A demotion can restart a
 * copy, and the call's instructions say how. */
static uint32_t check_promoted_sets(const struct cluster *c, const struct author *who,
                                    const struct group *g, struct reply *ret)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *promoted = resource_promoted_by(g->resources[i]);

        if (promoted != NULL && !author_may_operate_group(c, who, promoted->group))
            return refuse_other_group(c, who, promoted->group,
                                      ", whose primary this call would change", ret);
    }
    return 0;
}

/* Refuse if a group that `who` may not operate would give way to `g` on `node` (NULL: any node). */
static uint32_t check_groups_that_give_way(const struct cluster *c, const struct author *who,
                                           const struct group_record *g,
                                           const struct node_record *node, struct reply *ret)
{
    for (unsigned i = 0; i < c->yielding.count; i++) {
        const struct group_record *other = c->yielding.groups[i];

        if (other->share.at != NULL && groups_are_anti_affine(g, other) &&
            (node == NULL || other->share.at == node || other->share.toward == node) &&
            !author_may_operate_group(c, who, &other->group))
            return refuse_other_group(c, who, &other->group, ", which would have to give way", ret);
    }
    return 0;
}

static uint32_t check_other_groups(const struct cluster *c, const struct command *cmd,
                                   const struct group_record *g, struct reply *ret)
{
    bool stops = command_can_stop(c, cmd, g), places = command_can_place(c, cmd, g);
    bool only_holds =
        cmd->kind == COMMAND_RESOURCE_LOCK || cmd->kind == COMMAND_RESOURCE_MAINTENANCE;
    /* A dependent may be started while a queued move waits. */
    bool may_wait =
        cmd->kind == COMMAND_GROUP_MOVE && (cmd->operate.flags & GROUP_MOVE_QUEUE_ENABLED) != 0;
    const struct node_record *target = command_destination(c, cmd, g);
    struct group_search s = list_with_dependents(g, may_wait);
    uint32_t code = 0;

    for (unsigned i = 0; i < s.found.count && code == 0; i++) {
        const struct group_record *one = s.found.groups[i];
        bool is_named = group_definition(&one->group) == group_definition(&g->group);

        if (!stops && !is_named)
            break; /* An administrator or its own operator has asked for a dependent's start. */
        if (!author_may_operate_group(c, &cmd->by, &one->group))
            code = refuse_other_group(c, &cmd->by, &one->group,
                                      only_holds ? ", a dependent that this call would keep waiting"
                                                 : ", a dependent that this call would stop",
                                      ret);
        if (code == 0 && !only_holds && (stops || places))
            code = check_promoted_sets(c, &cmd->by, &one->group, ret);
        if (code == 0 && places)
            code = check_groups_that_give_way(c, &cmd->by, one, target, ret);
    }
    group_search_release(&s);
    return code;
}

uint32_t limited_operator_check_command(const struct cluster *c, const struct command *cmd,
                                        struct reply *ret)
{
    enum object_kind object = limited_operator_object(cmd->kind);
    uint32_t code = limited_operator_check_object(c, &cmd->by, object, cmd->name, ret);

    return code != 0 ? code
                     : check_other_groups(c, cmd, find_named_group(c, object, cmd->name), ret);
}

/* ------------------------------------------------------------- preemption */

static bool start_is_due(const struct group_record *g)
{
    const struct operation *op = &g->group.operation;

    return node_is_up(g->owner) ? op->queued && op->kind == OPERATION_ONLINE
                                : group_would_auto_start(g);
}

bool limited_operator_repeats_start(const struct cluster *c, const struct command *cmd)
{
    const struct group_record *g = find_group_by_name(c, cmd->name), *one;
    bool is_due = false;

    if (cmd->kind != COMMAND_GROUP_ONLINE || cmd->operate.target != NULL ||
        (cmd->operate.flags & GROUP_ONLINE_IGNORE_RESOURCE_STATUS) != 0 || g->must_not_preempt)
        return false;
    for (unsigned i = 0; (one = group_or_member_at(&g->group, i)) != NULL; i++) {
        if (one->must_not_preempt || !group_is_desired(one))
            return false;
        is_due |= start_is_due(one);
    }
    return is_due;
}

bool group_waits_instead_of_preempting(const struct group *g)
{
    const struct group_record *record = group_record(g);
    const struct settings *settings = &record->cluster->settings;
    bool conflicts = settings->enforced_anti_affinity != 0 && record->apart.count > 0;

    return record->must_not_preempt && g->operation.queued && g->operation.kind != OPERATION_MOVE &&
           g->priority >= settings->preemptor_priority &&
           (g->operation.wait == CAUSE_WAITS_FOR_CAPACITY ||
            (g->operation.wait == CAUSE_WAITS_FOR_NODE && conflicts));
}
