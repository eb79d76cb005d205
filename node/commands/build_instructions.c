/* Checks the instructions of a call that stops resources, by their types. The state machine cannot
 * do this, since it does not know the types. So the check may miss a resource that is being created
 * at this moment. */
#include "base/log/log.h"
#include "base/proplist.h"
#include "node/commands/build.h"
#include "node/replica/replica.h"
#include "node/server/server.h"
#include "resources/schema/types.h"

enum { SHOWN_MAX = 3 }; /* Instructions that one warning names. */

/* Get the group whose resources `cmd` takes offline, or NULL. */
static const struct group *group_to_stop(const struct cluster *c, const struct command *cmd)
{
    const struct resource *r;

    switch (cmd->kind) {
    case COMMAND_GROUP_OFFLINE:
    case COMMAND_GROUP_MOVE:
        return cluster_group_by_name(c, cmd->name);
    case COMMAND_RESOURCE_OFFLINE:
    case COMMAND_RESOURCE_RESTART:
        r = cluster_resource_by_name(c, cmd->name);
        return r != NULL ? r->group : NULL;
    default:
        return NULL;
    }
}

/* Get why no resource of `g` takes the instruction `name`; NULL if one does. */
static const char *why_not_taken(const struct group *g, const char *name, struct arena *a)
{
    const struct type *named = type_find(name);
    bool is_there = false;

    if (named == NULL)
        return "no resource type has that name";
    if (type_is_member(name) && !type_takes_instruction(named))
        return "that type takes no instructions";
    if (!name_equal(name, named->name) && !name_equal(name, named->alias))
        return arena_printf(a, "instructions for that type are called \"%s\"", named->name);
    for (unsigned i = 0; i < g->resource_count; i++)
        is_there |= type_find(g->resources[i]->type) == named;
    if (!is_there)
        return arena_printf(a, "%s has no resource of that type", g->name);
    return type_takes_instruction(named) ? NULL : "that type takes no instructions";
}

/* The call goes on, as on Windows, where resources skip what is not meant for them. */
static void warn_not_taken(struct building *b, const struct group *g)
{
    const struct instructions *list = &b->cmd.operate.instructions;
    struct proplist_property one;
    struct proplist p;
    unsigned count = 0;
    bool forced = b->cmd.kind == COMMAND_RESOURCE_OFFLINE &&
                  (b->cmd.operate.flags & RESOURCE_OFFLINE_FORCE_WITH_TERMINATION) != 0;

    if (proplist_open(list->data, list->len, PROPLIST_UTF16, &p) != 0)
        return;
    while (proplist_next(&p, &one)) {
        const char *name = proplist_name(&one, &b->arena), *why;

        if (!name_is_valid(name))
            name = "?";
        why =
            forced ? "a forced offline terminates the resource" : why_not_taken(g, name, &b->arena);
        if (why != NULL && count++ < SHOWN_MAX)
            build_warn(b,
                       arena_printf(&b->arena, "the instruction \"%s\" is ignored: %s", name, why));
    }
    if (count > SHOWN_MAX)
        build_warn(b, arena_printf(&b->arena, "%u more are also ignored", count - SHOWN_MAX));
    if (count > 0)
        log_warn("api", "group %s: %s", g->name, b->warning);
}

/* Stopping a resource with an instruction that it cannot read would make it fail. */
uint32_t build_check_instructions(struct building *b)
{
    const struct command *cmd = &b->cmd;
    const struct group *g = group_to_stop(replica_cluster(b->api->config.replica), cmd);
    uint32_t code = 0;

    if (g == NULL || cmd->operate.instructions.data == NULL)
        return 0;
    for (unsigned i = 0; i < g->resource_count && code == 0; i++) {
        const struct type *t = type_find(g->resources[i]->type);
        if (t != NULL)
            code =
                type_check_instructions(t, cmd->operate.instructions.data,
                                        cmd->operate.instructions.len, b->fault, sizeof b->fault);
    }
    if (code == 0)
        warn_not_taken(b, g);
    return code;
}
