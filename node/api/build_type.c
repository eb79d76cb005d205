/* Checks and completes the commands that create and configure a resource, by its type. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "node/api/build.h"
#include "node/api/private.h"
#include "node/replica.h"
#include "resources/types/types.h"

const struct property *build_given(const struct building *b, const char *name)
{
    for (unsigned i = 0; i < b->cmd.settings.properties.count; i++)
        if (name_equal(b->cmd.settings.properties.items[i].name, name))
            return &b->cmd.settings.properties.items[i];
    return NULL;
}

void build_add(struct building *b, const struct property *p)
{
    unsigned count = b->cmd.settings.properties.count;
    struct property *list = arena_alloc(&b->arena, (count + 1) * sizeof *list);

    for (unsigned i = 0; i < count; i++)
        list[i] = b->cmd.settings.properties.items[i];
    list[count] = *p;
    b->cmd.settings.properties = (struct property_list){list, count + 1};
}

/* Check private properties by the type's table; groupmgr checks the common ones. */
static uint32_t check_private(struct building *b, const struct type *type)
{
    const struct value *map = value_get_map(b->params, "properties");

    for (uint32_t i = 0; map != NULL && i < map->len; i++) {
        const char *name = b->cmd.settings.properties.items[i].name;
        if (property_is_common(name))
            continue;
        uint32_t code =
            type_check_property(type, name, &map->pairs[i].value, b->fault, sizeof b->fault);
        if (code != 0)
            return code;
    }
    return 0;
}

/* Set the property that a shorthand such as "systemd:nginx" stands for. */
static uint32_t take_shorthand(struct building *b, const struct type *type, const char *name)
{
    const char *value = type_name_after(type->shorthand, name);
    const struct property *given;

    if (value == NULL || name_equal(name, type->name) || name_equal(name, type->alias))
        return 0;
    given = build_given(b, type->shorthand_property);
    if (value[0] == '\0') {
        snprintf(b->fault, sizeof b->fault, "the value of %s must follow \"%s\"",
                 type->shorthand_property, type->shorthand);
        return ERROR_INVALID_PARAMETER;
    }
    if (given != NULL && (given->type != PROPERTY_SZ || strcmp(given->text, value) != 0)) {
        snprintf(b->fault, sizeof b->fault, "type %.100s sets %s already: give only one of them",
                 name, type->shorthand_property);
        return ERROR_INVALID_PARAMETER;
    }
    if (given == NULL)
        build_add(
            b, &(struct property){.name = arena_printf(&b->arena, "%s", type->shorthand_property),
                                  .type = PROPERTY_SZ,
                                  .text = arena_printf(&b->arena, "%s", value),
                                  .text_len = strlen(value)});
    return 0;
}

/* Put the type's canonical name into the command. A member of a family keeps its own. */
static uint32_t take_name(struct building *b, const struct type *type, const char *name)
{
    const char *member = type_name_after(type->family, name);

    if (type->family != NULL && (member == NULL || member[0] == '\0')) {
        snprintf(b->fault, sizeof b->fault,
                 "%s is a family of types: name one of its members, which begin with \"%s\" in "
                 "`holdfast type list`",
                 type->name, type->family);
        return ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    }
    b->cmd.settings.type =
        member != NULL ? arena_printf(&b->arena, "%s%s", type->family, member) : type->name;
    return 0;
}

/* Add the budget. The call's own properties may have left no room for what was added. */
static uint32_t finish(struct building *b, const struct type *type, const struct resource *r)
{
    build_budget(b, type, r);
    if (b->cmd.settings.properties.count <= PROPERTIES_PER_RESOURCE_MAX)
        return 0;
    snprintf(b->fault, sizeof b->fault, "more than %d properties with those that the type adds",
             PROPERTIES_PER_RESOURCE_MAX);
    return ERROR_INVALID_PARAMETER;
}

uint32_t build_by_new_type(struct building *b, const char *name)
{
    const struct type *type = type_find(name);
    uint32_t code;

    if (type == NULL) {
        snprintf(b->fault, sizeof b->fault, "there is no resource type \"%.100s\"", name);
        return ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    }
    if (type->driver != NULL &&
        cluster_level(replica_cluster(b->api->config.replica)) < TYPES_LEVEL) {
        snprintf(b->fault, sizeof b->fault,
                 "type %s needs functional level %d: `holdfast cluster update-level` once all "
                 "nodes are upgraded",
                 type->name, TYPES_LEVEL);
        return ERROR_CLUSTER_INCOMPATIBLE_VERSIONS;
    }
    code = take_name(b, type, name);
    if (code == 0)
        code = check_private(b, type);
    if (code == 0)
        code = take_shorthand(b, type, name);
    return code != 0 ? code : finish(b, type, NULL);
}

/* However old this copy of the state is, the type is right, since it never changes. A resource that
 * the copy does not have yet is left to the state machine. */
uint32_t build_by_present_type(struct building *b)
{
    const struct resource *r =
        cluster_resource_by_name(replica_cluster(b->api->config.replica), b->cmd.name);
    const struct type *type = r != NULL ? type_find(r->type) : NULL;
    uint32_t code = type != NULL ? check_private(b, type) : 0;

    return code != 0 || type == NULL ? code : finish(b, type, r);
}
