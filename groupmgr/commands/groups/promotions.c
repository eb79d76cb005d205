#include "groupmgr/commands/groups/promotions.h"

#include "groupmgr/commands/groups/mirrors.h"
#include "groupmgr/commands/groups/set_commands.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/sets/scores.h"
#include "groupmgr/rules/sets/steps.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/continuation.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/settings/property.h"

/* ------------------------------------------------------------------ checks */

static uint32_t check_promotion_target(const struct group_record *g, const char *of,
                                       struct reply *reply)
{
    const struct resource_record *found = find_resource_by_name(g->cluster, of);
    const struct resource *copy;

    if (found == NULL)
        return refuse(reply, ERROR_RESOURCE_NOT_FOUND, "%s, which Of names", of);
    const struct resource *original = &found->resource;
    if (why_not_promotable(original) != NULL)
        return refuse(reply, ERROR_INVALID_PARAMETER, "%s %s", original->name,
                      why_not_promotable(original));
    if (resource_promotion(original) != NULL)
        return refuse(reply, ERROR_OBJECT_ALREADY_EXISTS, "%s has the promotion %s already",
                      original->name, resource_promotion(original)->name);
    if (resource_fences_old_primary(original) && group_is_set(&g->group))
        return refuse(
            reply, ERROR_INVALID_PARAMETER,
            "%s can have only one primary: create the promotion in a group without Copies",
            original->name);
    uint32_t code = refuse_if_set_runs_without_lease(original->group, "a promotion", reply);
    if (code != 0)
        return code;
    if (original->group == &g->group)
        return refuse(reply, ERROR_CIRCULAR_DEPENDENCY,
                      "a promotion needs another group than the copies of %s", original->name);
    for (unsigned i = 0;
         resource_is_ocf_agent(original) && (copy = clone_instance_at(original, i)) != NULL; i++)
        if (resource_runs(resource_record(copy)))
            return refuse(reply, ERROR_RESOURCE_ONLINE,
                          "the agent must know at its start that it can be promoted: take %s "
                          "offline first",
                          original->name);
    return group_depend_check(g->cluster, g, group_record(original->group),
                              GROUP_DEPENDENCY_SAME_NODE, reply);
}

static bool promotion_is_in_use(const struct resource *p)
{
    return resource_runs(resource_record(p)) || resource_will_start(p) || p->restart_at_ms != 0;
}

/* Check that no clone instance is, or may be, promoted by the Promotion resource `p`. */
static uint32_t check_nothing_is_promoted(const struct resource *p, struct reply *reply)
{
    const struct resource *original = resource_promoted_by(p), *copy;

    for (unsigned i = 0; original != NULL && (copy = clone_instance_at(original, i)) != NULL; i++)
        if (role_has(copy, ROLE_PROMOTED | ROLE_MAY_STAY) ||
            (promotion_of_instance(copy) != NULL &&
             promotion_is_in_use(promotion_of_instance(copy))))
            return refuse(reply, ERROR_RESOURCE_ONLINE, "%s may be promoted: take %s offline first",
                          copy->name, p->name);
    return 0;
}

/* Check the property `Of` of a promotion; `r` is NULL for a new one. `Of` may be missing: the
 * Windows API sets that later. */
static uint32_t check_promotion_target_property(const struct command *cmd,
                                                const struct group_record *g,
                                                const struct resource_record *r,
                                                struct reply *reply)
{
    uint32_t code = resource_properties_check(g->cluster, r, &cmd->settings.properties, reply);
    const char *of = code == 0 ? promotion_original_name(&cmd->settings.properties) : NULL;
    const struct resource *old = r != NULL ? resource_promoted_by(&r->resource) : NULL;

    if (of == NULL || g->group.set != NULL)
        return code;
    if (old == NULL)
        return of[0] != '\0' ? check_promotion_target(g, of, reply) : 0;
    if (find_resource_by_name(g->cluster, of) == resource_record(old))
        return 0;
    return refuse(reply, ERROR_INVALID_PARAMETER,
                  "%s promotes %s, and Of cannot change: delete it, and create it again",
                  r->resource.name, old->name);
}

/* Refuse to start a Promotion on a node without a promotion score: the whole group would stop. */
static uint32_t promotion_start_check(const struct resource *p, struct reply *reply)
{
    struct phrase why;

    if (resource_promoted_by(p) == NULL || resource_runs(resource_record(p)) ||
        !group_runs(group_record(p->group)) || rule_blocking_promotion(p) == PLACEMENT_CHOSEN)
        return 0;
    return refuse(reply, ERROR_NODE_CANT_HOST_RESOURCE, "%s cannot start: %s %s", p->name,
                  group_record(p->group)->owner->node.name,
                  placement_rule_text(rule_blocking_promotion(p), NULL, &why));
}

static uint32_t promotion_command_check(const struct command *cmd, const struct resource *r,
                                        struct reply *reply)
{
    if (cmd->kind == COMMAND_RESOURCE_ONLINE)
        return promotion_start_check(r, reply);
    if (r->original != NULL) /* Any change of a clone instance is refused elsewhere. */
        return 0;
    if (cmd->kind == COMMAND_RESOURCE_SET && resource_is_mirror(r))
        return mirror_settings_check(resource_cluster(r), r, &cmd->settings.properties, reply);
    if (cmd->kind == COMMAND_RESOURCE_SET)
        return resource_is_promotion(r)
                   ? check_promotion_target_property(cmd, group_record(r->group),
                                                     resource_record(r), reply)
                   : 0;
    if (resource_promotion(r) != NULL)
        return refuse(reply, ERROR_DEPENDENT_RESOURCE_EXISTS,
                      "%s promotes %s: delete the promotion first", resource_promotion(r)->name,
                      r->name);
    return cmd->kind == COMMAND_RESOURCE_DELETE ? check_nothing_is_promoted(r, reply) : 0;
}

/* Require Copies=all for a replicated PostgreSQL or a mirror. With fewer, the set chooses the
 * running clone instances without regard to their data, and could stop the only up-to-date
 * instance. */
static uint32_t check_replica_count(const struct group_record *g, const char *type, uint32_t copies,
                                    struct reply *reply)
{
    if (g == NULL || !group_is_set(&g->group) || copies == COPIES_ALL)
        return 0;
    return refuse(reply, ERROR_INVALID_PARAMETER,
                  "a %s needs Copies=all: choose the nodes of %s by its possible owners",
                  name_equal(type, MIRROR_TYPE) ? "mirror" : "replicated PostgreSQL",
                  g->group.name);
}

static uint32_t promotion_create_check(const struct cluster *c, const struct command *cmd,
                                       struct reply *reply)
{
    const struct group_record *g = find_group_by_name(c, cmd->settings.group);

    if (g == NULL || cmd->settings.type == NULL || find_resource_by_name(c, cmd->name) != NULL)
        return 0;
    if (name_equal(cmd->settings.type, POSTGRESQL_TYPE))
        return check_replica_count(g, POSTGRESQL_TYPE, g->group.copies, reply);
    if (name_equal(cmd->settings.type, MIRROR_TYPE)) {
        uint32_t code = check_replica_count(g, MIRROR_TYPE, g->group.copies, reply);

        return code != 0 ? code
                         : mirror_settings_check(c, nullptr, &cmd->settings.properties, reply);
    }
    return name_equal(cmd->settings.type, PROMOTION_TYPE)
               ? check_promotion_target_property(cmd, g, NULL, reply)
               : 0;
}

uint32_t check_command_against_promotions(const struct cluster *c, const struct command *cmd,
                                          struct reply *reply)
{
    const struct resource_record *r;
    const struct group_record *g;
    uint32_t code = 0;

    switch (cmd->kind) {
    case COMMAND_RESOURCE_CREATE:
        return promotion_create_check(c, cmd, reply);
    case COMMAND_GROUP_SET:
        g = find_group_by_name(c, cmd->name);
        for (unsigned i = 0; g != NULL && code == 0 && i < g->group.resource_count; i++)
            if (resource_fences_old_primary(g->group.resources[i]))
                code = check_replica_count(
                    g, g->group.resources[i]->type,
                    clone_count_from_properties(c, &cmd->settings.properties, g->group.copies),
                    reply);
        return code;
    case COMMAND_GROUP_ONLINE:
        g = cmd->operate.target == NULL ? find_group_by_name(c, cmd->name) : NULL;
        for (unsigned i = 0; g != NULL && code == 0 && i < g->group.resource_count; i++)
            code = promotion_start_check(g->group.resources[i], reply);
        return code;
    case COMMAND_RESOURCE_ONLINE:
    case COMMAND_RESOURCE_SET:
    case COMMAND_RESOURCE_DELETE:
    case COMMAND_RESOURCE_RENAME:
        r = find_resource_by_name(c, cmd->name);
        return r != NULL ? promotion_command_check(cmd, &r->resource, reply) : 0;
    default:
        return 0;
    }
}

uint32_t promotion_move_check(const struct resource_record *r, const struct group_record *to,
                              struct reply *reply)
{
    const struct resource *original = resource_promoted_by(&r->resource);

    return original == NULL ? 0
                            : group_depend_check(to->cluster, to, group_record(original->group),
                                                 GROUP_DEPENDENCY_SAME_NODE, reply);
}

/* ----------------------------------------------------------------- changes */

/* Make `g` depend on the set of `original` if and only if `g` promotes a resource of that set. */
static void update_implied_dependency(struct cluster *c, struct group *g,
                                      const struct resource *original)
{
    bool implied = false;

    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *promoted = resource_promoted_by(g->resources[i]);

        implied |= promoted != NULL && promoted->group == original->group;
    }
    group_set_implied_dependency(c, group_record(g), group_record(original->group), implied);
}

void promotion_attach(struct cluster *c, struct resource_record *r)
{
    if (resource_promoted_by(&r->resource) != NULL || !link_promotion_to_target(c, r))
        return;
    const struct resource *original = resource_promoted_by(&r->resource);

    if (original == NULL)
        return;
    update_implied_dependency(c, r->resource.group, original);
    clone_actions_reset(original);
}

void promotion_detach(struct cluster *c, struct resource_record *r)
{
    const struct resource *original = resource_promoted_by(&r->resource);

    if (original == NULL || r->resource.original != NULL)
        return;
    promotion_unlink(r);
    update_implied_dependency(c, r->resource.group, original);
    clone_actions_reset(original);
}

void promotion_on_group_change(struct cluster *c, const struct resource_record *r,
                               struct group_record *from)
{
    const struct resource *original = resource_promoted_by(&r->resource);

    if (original == NULL)
        return;
    update_implied_dependency(c, r->resource.group, original);
    update_implied_dependency(c, &from->group, original);
}
