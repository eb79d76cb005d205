/* Dependencies of a resource on others of its group, given by an expression. */
#include <stdlib.h>
#include <string.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/dependency.h"
#include "groupmgr/state/resources/expression.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/transition.h"

/* ------------------------------------------------------------------ walks
 * Each walk begins by incrementing c->visit. The walk has visited a record if the record's `visit`
 * equals c->visit. */

static bool reaches(struct cluster *c, struct resource_record *r,
                    const struct resource_record *provider)
{
    if (r == provider)
        return true;
    if (r->visit == c->visit)
        return false;
    r->visit = c->visit;
    for (unsigned i = 0; i < r->resource.provider_count; i++)
        if (reaches(c, resource_record(r->resource.providers[i]), provider))
            return true;
    return false;
}

/* Recursion is no deeper than DEPENDENCY_DEPTH_MAX: the present dependencies keep to that limit. */
static unsigned depth_below(struct cluster *c, struct resource_record *r)
{
    unsigned deepest = 0;

    if (r->visit == c->visit)
        return r->depth;
    for (unsigned i = 0; i < r->resource.provider_count; i++) {
        unsigned depth = depth_below(c, resource_record(r->resource.providers[i]));

        deepest = depth > deepest ? depth : deepest;
    }
    r->visit = c->visit;
    return r->depth = deepest + 1;
}

static unsigned depth_above(struct cluster *c, struct resource_record *r)
{
    unsigned deepest = 0;

    if (r->visit == c->visit)
        return r->depth;
    for (unsigned i = 0; i < r->dependent_count; i++) {
        unsigned depth = depth_above(c, r->dependents[i]);

        deepest = depth > deepest ? depth : deepest;
    }
    r->visit = c->visit;
    return r->depth = deepest + 1;
}

/* ------------------------------------------------------------------ shapes
 * A shape is what a resource is to depend on. It is checked before it is stored with the
 * resource. */

struct shape {
    struct resource_record *providers[PROVIDERS_MAX];
    struct expression expression; /* Operands are indices into `providers`. */
};

static void shape_of(const struct resource_record *r, struct shape *ret)
{
    const struct resource *res = &r->resource;

    expression_copy(&ret->expression, res->expression, res->expression_len, res->provider_count);
    for (unsigned i = 0; i < res->provider_count; i++)
        ret->providers[i] = resource_record(res->providers[i]);
}

static void names_of(const struct shape *shape, const char *ret[PROVIDERS_MAX])
{
    for (unsigned i = 0; i < shape->expression.count; i++)
        ret[i] = shape->providers[i]->resource.name;
}

static void shape_text(const struct shape *shape, struct bytes *text)
{
    const char *names[PROVIDERS_MAX];

    names_of(shape, names);
    expression_text(&shape->expression, names, text);
}

void resource_expression_text(const struct resource *r, struct bytes *text)
{
    struct shape shape;

    shape_of(resource_record(r), &shape);
    shape_text(&shape, text);
}

/* Check that each provider is another resource of the same group, and is named only once. */
static uint32_t providers_check(const struct resource_record *r, const struct shape *shape,
                                struct reply *reply)
{
    for (unsigned i = 0; i < shape->expression.count; i++) {
        const struct resource_record *p = shape->providers[i];

        if (r == p)
            return refuse(reply, ERROR_INVALID_PARAMETER, "%s on itself", r->resource.name);
        if (r->resource.group != p->resource.group)
            return refuse(reply, ERROR_INVALID_PARAMETER, "%s is in group %s, %s in %s",
                          r->resource.name, r->resource.group->name, p->resource.name,
                          p->resource.group->name);
        for (unsigned j = 0; j < i; j++)
            if (shape->providers[j] == p)
                return refuse(reply, ERROR_DEPENDENCY_ALREADY_EXISTS, "%s on %s", r->resource.name,
                              p->resource.name);
    }
    return 0;
}

/* Refuse circles, chains that are too long, and expression texts that are too long. */
static uint32_t graph_check(struct cluster *c, struct resource_record *r, const struct shape *shape,
                            struct reply *reply)
{
    unsigned below = 0, depth;
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    c->visit++;
    for (unsigned i = 0; i < shape->expression.count; i++)
        if (reaches(c, shape->providers[i], r))
            return refuse(reply, ERROR_CIRCULAR_DEPENDENCY, "%s depends on %s already",
                          shape->providers[i]->resource.name, r->resource.name);
    c->visit++;
    for (unsigned i = 0; i < shape->expression.count; i++) {
        depth = depth_below(c, shape->providers[i]);
        below = depth > below ? depth : below;
    }
    c->visit++;
    depth = below + depth_above(c, r);
    if (depth > DEPENDENCY_DEPTH_MAX)
        return refuse(reply, ERROR_DEPENDENCY_TREE_TOO_COMPLEX, "a chain of %u resources", depth);
    shape_text(shape, &text);
    if (text.len > EXPRESSION_BYTES_MAX)
        return refuse(reply, ERROR_INVALID_PARAMETER, "an expression of %zu bytes", text.len);
    return 0;
}

/* Refuse if a running resource would depend on something that is not online: a change of
 * dependencies starts and stops nothing. */
static uint32_t running_check(const struct resource_record *r, const struct shape *shape,
                              struct reply *reply)
{
    const struct expression *e = &shape->expression;
    const struct resource *missing = NULL;
    bool held[PROVIDERS_MAX];

    for (unsigned i = 0; i < e->count; i++) {
        held[i] = resource_supports_dependents(shape->providers[i]);
        if (!held[i] && missing == NULL)
            missing = &shape->providers[i]->resource;
    }
    if (!resource_runs(r) || e->count == 0 || expression_holds(e->tokens, e->len, held, e->count))
        return 0;
    return refuse(reply, ERROR_RESOURCE_ONLINE, "%s, while %s is %s", r->resource.name,
                  missing->name, resource_state_name(missing->state));
}

/* Refuse to change dependencies while the group is starting or stopping: a walk that waits for
 * one set of dependents must not find another. */
static uint32_t idle_check(const struct resource_record *r, struct reply *reply)
{
    const struct group_record *g = group_record(r->resource.group);

    if (operation_runs(&g->group.operation) || group_has_pending_resource(g))
        return refuse(reply, ERROR_INVALID_STATE, "%s is pending", g->group.name);
    return 0;
}

static void shape_set(struct cluster *c, struct resource_record *r, const struct shape *shape)
{
    const struct expression *e = &shape->expression;
    struct resource *res = &r->resource;

    /* The group may lose its last alternatives. */
    recheck_group_alternatives(c, res->group, CAUSE_CONFIGURED);
    while (res->provider_count > 0)
        dependency_remove(r, resource_record(res->providers[res->provider_count - 1]));
    for (unsigned i = 0; i < e->count; i++)
        dependency_add(r, shape->providers[i]);
    free(res->expression);
    res->expression = NULL;
    res->expression_len = 0;
    if (!expression_is_plain(e)) {
        res->expression = xmalloc(e->len * sizeof *e->tokens);
        memcpy(res->expression, e->tokens, e->len * sizeof *e->tokens);
        res->expression_len = e->len;
    }
    assert(validate_dependency_expression(r) == NULL);
    resource_settings_changed(c, r);
    resource_note(c, r, CAUSE_CONFIGURED);
    group_touch(c, group_record(res->group), CAUSE_CONFIGURED);
    recheck_group_alternatives(c, res->group, CAUSE_CONFIGURED);
}

/* Get the copy of the original `r` in the set's member `at`, and its version of `shape`. */
static struct resource_record *shape_in_member(const struct resource_record *r, unsigned at,
                                               const struct shape *shape, struct shape *ret)
{
    const struct group *member = r->resource.group->members[at];

    ret->expression = shape->expression;
    for (unsigned i = 0; i < shape->expression.count; i++)
        ret->providers[i] =
            resource_record(clone_instance_in_member(&shape->providers[i]->resource, member));
    return resource_record(clone_instance_in_member(&r->resource, member));
}

/* Change all copies of `r`, or none. */
static uint32_t copies_change(struct cluster *c, const struct resource_record *r,
                              const struct shape *shape, struct reply *reply)
{
    unsigned count = r->resource.group->member_count;
    struct shape own;
    uint32_t code = 0;

    for (unsigned i = 0; code == 0 && i < count; i++) {
        const struct resource_record *copy = shape_in_member(r, i, shape, &own);

        code = running_check(copy, &own, reply);
        if (code == 0)
            code = idle_check(copy, reply);
    }
    for (unsigned i = 0; code == 0 && i < count; i++)
        shape_set(c, shape_in_member(r, i, shape, &own), &own);
    return code;
}

static uint32_t shape_change(struct cluster *c, struct resource_record *r,
                             const struct shape *shape, struct reply *reply)
{
    uint32_t code = providers_check(r, shape, reply);

    if (code == 0)
        code = graph_check(c, r, shape, reply);
    if (code == 0)
        code = running_check(r, shape, reply);
    if (code == 0)
        code = idle_check(r, reply);
    if (code == 0)
        code = copies_change(c, r, shape, reply);
    if (code == 0)
        shape_set(c, r, shape);
    return code;
}

/* --------------------------------------------------------------- commands */

uint32_t apply_resource_depend(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r, *provider;
    struct shape shape;
    uint32_t code = resource_find(c, cmd->name, reply, &r);

    if (code == 0)
        code = resource_find(c, cmd->depend.provider, reply, &provider);
    if (code != 0)
        return code;
    if (r->resource.provider_count == PROVIDERS_MAX)
        return refuse(reply, ERROR_INVALID_PARAMETER, "%s depends on %u already", r->resource.name,
                      r->resource.provider_count);
    shape_of(r, &shape);
    shape.providers[shape.expression.count] = provider;
    expression_add(&shape.expression);
    return shape_change(c, r, &shape, reply);
}

uint32_t apply_resource_undepend(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct resource_record *r, *provider;
    struct shape shape;
    uint32_t code = resource_find(c, cmd->name, reply, &r);
    unsigned at = 0;

    if (code == 0)
        code = resource_find(c, cmd->depend.provider, reply, &provider);
    if (code != 0)
        return code;
    shape_of(r, &shape);
    while (at < shape.expression.count && shape.providers[at] != provider)
        at++;
    if (at == shape.expression.count)
        return refuse(reply, ERROR_DEPENDENCY_NOT_FOUND, "%s on %s", r->resource.name,
                      provider->resource.name);
    expression_remove(&shape.expression, at);
    memmove(&shape.providers[at], &shape.providers[at + 1],
            (shape.expression.count - at) * sizeof(struct resource_record *));
    return shape_change(c, r, &shape, reply);
}

/* Find a resource by name, else by id. */
static struct resource_record *operand_find(const struct cluster *c, const char *name)
{
    struct resource_record *r = find_resource_by_name(c, name);
    uint64_t id = 0;

    for (const char *digit = name; r == NULL && *digit != '\0'; digit++) {
        if (*digit < '0' || *digit > '9' || id > UINT64_MAX / 10 - 1)
            return NULL;
        id = 10 * id + (uint64_t)(*digit - '0');
    }
    return r != NULL ? r : find_resource(c, id);
}

static uint32_t shape_parse(const struct cluster *c, const char *text, struct arena *a,
                            struct reply *reply, struct shape *ret)
{
    const char *names[PROVIDERS_MAX];
    struct expression_error error;

    if (!expression_parse(text, a, &ret->expression, names, &error))
        return refuse(reply, ERROR_INVALID_PARAMETER, "expression, position %zu: %s",
                      error.position, error.what);
    for (unsigned i = 0; i < ret->expression.count; i++) {
        ret->providers[i] = operand_find(c, names[i]);
        if (ret->providers[i] == NULL)
            return refuse(reply, ERROR_RESOURCE_NOT_FOUND, "%s", names[i]);
    }
    return 0;
}

uint32_t apply_resource_dependencies(struct cluster *c, const struct command *cmd,
                                     struct reply *reply)
{
    struct resource_record *r;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct shape shape;
    uint32_t code = resource_find(c, cmd->name, reply, &r);

    if (code != 0)
        return code;
    code = shape_parse(c, cmd->dependencies.expression, &a, reply, &shape);
    return code != 0 ? code : shape_change(c, r, &shape, reply);
}
