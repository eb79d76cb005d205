/* Validates a call's stop instructions: options that tell resources of one type how to stop. The
 * state machine cannot do this, since it does not know the types. So the check may miss a resource
 * that is being created at this moment. */
#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/log/log.h"
#include "base/proplist.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/held_guest.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/calls/commands/build.h"
#include "node/calls/server/server.h"
#include "node/replica/replica.h"
#include "resources/schema/given_vm.h"
#include "resources/schema/types.h"

enum { SHOWN_MAX = 3 }; /* Ignored stop instructions that one warning lists. */

/* The groups whose resources receive a call's stop instructions. */
struct affected_groups {
    const struct group *named;
    const struct group **dependents; /* The groups that depend on `named`; an owned array. */
    unsigned dependent_count;
};

static const struct group *find_group_stopped_by_command(const struct cluster *c,
                                                         const struct command *cmd)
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

/* Get the resource type whose stop instructions apply to `r`. A resource that promotes a clone
 * instance may use that instance's type, since a demotion may shut the whole instance down. */
static const struct type *get_type_for_stop_instruction(const struct resource *r)
{
    const struct resource *original = resource_promoted_by(r);

    return type_find(resource_fences_old_primary(original) ? original->type : r->type);
}

static bool group_has_resource_of_type(const struct group *g, const struct type *t)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (get_type_for_stop_instruction(g->resources[i]) == t)
            return true;
    return false;
}

static const char *explain_ignored_stop_instruction(const struct affected_groups *affected,
                                                    const char *name, struct arena *a)
{
    const struct type *named = type_find(name);

    if (named == NULL)
        return "no resource type has that name";
    if (!name_equal(name, named->name) && !name_equal(name, named->alias))
        return arena_printf(a, "instructions for that type are called \"%s\"", named->name);
    bool is_there = group_has_resource_of_type(affected->named, named);
    for (unsigned i = 0; i < affected->dependent_count; i++)
        is_there |= group_has_resource_of_type(affected->dependents[i], named);
    if (!is_there)
        return arena_printf(a, "%s has no resource of that type", affected->named->name);
    return type_takes_instruction(named) ? NULL : "that type takes no instructions";
}

/* Only warn: as on Windows, a resource skips the stop instructions that are meant for others. */
static void warn_of_ignored_stop_instructions(struct building *b,
                                              const struct affected_groups *affected)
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
        why = forced ? "a forced offline terminates the resource"
                     : explain_ignored_stop_instruction(affected, name, &b->arena);
        if (why != NULL && count++ < SHOWN_MAX)
            build_warn(b,
                       arena_printf(&b->arena, "the instruction \"%s\" is ignored: %s", name, why));
    }
    if (count > SHOWN_MAX)
        build_warn(b,
                   arena_printf(&b->arena, "%u more instructions are ignored", count - SHOWN_MAX));
    if (count > 0)
        log_warn("api", "group %s: %s", affected->named->name, b->warning);
}

/* Return whether `r` is stopped, and its last stop did not follow the instructions `given`. */
static bool is_stopped_otherwise(const struct resource *r, const struct instructions *given)
{
    if (r->operation == 0) /* A resource that has never run has kept no state. */
        return false;
    bool has_followed = r->state == RESOURCE_OFFLINE && r->why.cause == CAUSE_REPORTED &&
                        r->status_code == 0 &&
                        r->stop_digest == digest_bytes(given->data, given->len);

    return (r->state == RESOURCE_OFFLINE || r->state == RESOURCE_FAILED) && !has_followed &&
           !resource_is_unused(r);
}

/* Return whether `given` comes too late for `r`, or for all its clone instances. */
static bool instructions_come_too_late(const struct resource *r, const struct instructions *given)
{
    const struct group *g = r->group;

    for (unsigned i = 0; i < g->member_count; i++)
        if (!is_stopped_otherwise(clone_instance_in_member(r, g->members[i]), given))
            return false;
    return group_is_set(g) || is_stopped_otherwise(r, given);
}

static bool asks_to_keep_memory(const struct proplist_property *one)
{
    uint32_t action;

    return proplist_value_dword(&one->value, &action) == 0 &&
           (action == ACTION_SAVE || action == ACTION_MIGRATE);
}

/* Refuse an instruction that a stopped guest cannot follow, and warn of the other ones for
 * resources that are stopped already. The caller would otherwise count on their effect. */
static uint32_t check_instructions_for_stopped(struct building *b, const struct group *g)
{
    const struct instructions *given = &b->cmd.operate.instructions;
    const struct resource *named =
        b->cmd.kind == COMMAND_RESOURCE_OFFLINE
            ? cluster_resource_by_name(replica_cluster(b->api->config.replica), b->cmd.name)
            : NULL;
    bool knows_saves = cluster_level(api_cluster(b->api)) >= GUEST_FILES_LEVEL;
    bool saves = false, has_memory = false;
    unsigned count = 0;

    for (unsigned i = 0; b->cmd.kind != COMMAND_RESOURCE_RESTART && i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];
        const struct type *t = get_type_for_stop_instruction(r);
        struct proplist_property one;
        struct phrase advice;

        if (t == NULL || !type_takes_instruction(t) || (named != NULL && r != named) ||
            type_find_instruction(t, given->data, given->len, &one) != 0)
            continue;
        if (resource_is_saved(r) && !asks_to_keep_memory(&one))
            return build_refuse(b, ERROR_INVALID_STATE,
                                "%s is saved, so it cannot follow the instruction: bring it online "
                                "first, with --set vm=discard-state to boot it without its memory",
                                r->name);
        bool is_too_late = instructions_come_too_late(r, given);
        bool has_never_run = r->operation == 0 && !group_is_set(g);

        if (strcmp(r->type, GUEST_TYPE) == 0 && asks_to_keep_memory(&one)) {
            saves = true;
            has_memory |= resource_is_saved(r) || (!is_too_late && !has_never_run);
        }
        if (!is_too_late || count++ >= SHOWN_MAX)
            continue;
        const char *text = arena_printf(
            &b->arena, "the instruction \"%s\" has no effect on %s, which was already %s",
            proplist_name(&one, &b->arena), r->name,
            r->state == RESOURCE_FAILED ? "stopped by a failure" : "offline");

        if (t->idle_advice != NULL && !knows_saves)
            text = arena_printf(
                &b->arena, "%s. %s", text,
                phrase_fill(t->idle_advice, shell_operand(g->name).text, NULL, &advice));
        build_warn(b, text);
    }
    /* A guest that is off keeps neither its group from moving, nor another from being saved. */
    if (knows_saves && saves && !has_memory && b->cmd.kind != COMMAND_GROUP_MOVE)
        return build_refuse(b, ERROR_INVALID_STATE,
                            "the guest is off, so it has no memory to save: omit the instruction");
    if (count > SHOWN_MAX)
        build_warn(b, arena_printf(&b->arena, "%u more were already offline", count - SHOWN_MAX));
    return 0;
}

/* A resource would fail to stop if it could not parse its stop instruction, so check first. */
static uint32_t check_group_stop_instructions(struct building *b, const struct group *g)
{
    const struct instructions *list = &b->cmd.operate.instructions;
    uint32_t code = 0;

    for (unsigned i = 0; i < g->resource_count && code == 0; i++) {
        const struct type *t = get_type_for_stop_instruction(g->resources[i]);
        if (t != NULL)
            code = type_check_instructions(t, list->data, list->len, b->fault, sizeof b->fault);
    }
    return code;
}

/* Return whether a shell would find no command in `text`, even if it evaluated it. */
static bool is_plain_text(const char *text)
{
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++)
        if (*at < ' ' || strchr("$`;&|<>()[]{}'\"\\", *at) != NULL)
            return false;
    return true;
}

/* A script gets a text instruction in its environment, and usually runs as root. Even a comparison
 * such as `[[ $HOLDFAST_INSTRUCTION -eq 1 ]]` makes bash run a command in that text. */
static uint32_t check_texts_of_operator(struct building *b)
{
    const struct instructions *list = &b->cmd.operate.instructions;
    struct proplist_property one;
    struct proplist p;
    const char *text;

    if (proplist_open(list->data, list->len, PROPLIST_UTF16, &p) != 0)
        return 0;
    while (proplist_next(&p, &one))
        if (proplist_value_sz(&one.value, &b->arena, &text) == 0 && !is_plain_text(text))
            return build_refuse(
                b, ERROR_ACCESS_DENIED,
                "an instruction with quotes, brackets, control characters or one of "
                "$`;&|<>\\ needs full access, since a script could run it as a "
                "command: use plain words");
    return 0;
}

uint32_t build_check_stop_instructions(struct building *b)
{
    const struct cluster *c = replica_cluster(b->api->config.replica);
    struct affected_groups affected = {.named = find_group_stopped_by_command(c, &b->cmd)};

    if (!param_is_given(b->params, "instructions") || b->cmd.operate.instructions.data == NULL)
        return 0;
    if (cluster_access(c, &b->cmd.by) < ACCESS_FULL && check_texts_of_operator(b) != 0)
        return ERROR_ACCESS_DENIED;
    if (affected.named == NULL)
        return 0;
    affected.dependents = groups_stopped_with(affected.named, &affected.dependent_count);
    uint32_t code = check_group_stop_instructions(b, affected.named);
    for (unsigned i = 0; i < affected.dependent_count && code == 0; i++)
        code = check_group_stop_instructions(b, affected.dependents[i]);
    if (code == 0) {
        warn_of_ignored_stop_instructions(b, &affected);
        code = check_instructions_for_stopped(b, affected.named);
    }
    free((void *)affected.dependents);
    return code;
}
