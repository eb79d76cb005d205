/* Adds a TerminateBudget to a resource that gets its first StopCommand, unless the caller sets one.
 * The budget is as long as a stop may take. A StopCommand undoes changes to the machine, and it
 * must finish before the group starts on another node, even if the lease of the old node has
 * ended. */
#include <string.h>

#include "base/text.h"
#include "node/api/build.h"
#include "node/api/private.h"
#include "node/replica.h"
#include "node/stop_times.h"
#include "resources/types/types.h"

static const struct property *private_property(const struct resource *r, const char *name)
{
    for (unsigned i = 0; r != NULL && i < r->property_count; i++)
        if (name_equal(r->properties[i].name, name))
            return &r->properties[i];
    return NULL;
}

static bool is_given(const struct building *b, const char *name)
{
    for (unsigned i = 0; i < b->cmd.settings.properties.count; i++)
        if (name_equal(b->cmd.settings.properties.items[i].name, name))
            return true;
    return false;
}

void build_budget(struct building *b, const struct type *type, const struct resource *r)
{
    const struct value *map = value_get_map(b->params, "properties");
    const struct common_property *budget = common_named(OBJECT_RESOURCE, "TerminateBudget");
    unsigned count = b->cmd.settings.properties.count;

    if (type_find_property(type, "StopCommand") == NULL ||
        type_get_text(type, map, "StopCommand", &b->arena)[0] == '\0' ||
        private_property(r, "StopCommand") != NULL || (r != NULL && r->terminate_budget_ms != 0) ||
        is_given(b, budget->name) || count == PROPERTIES_PER_RESOURCE_MAX ||
        cluster_level(replica_cluster(b->api->config.replica)) <
            property_level(OBJECT_RESOURCE, budget->name))
        return;
    uint32_t ms = r != NULL && !is_given(b, "StopTimeout")
                      ? stop_timeout_of(type, r)
                      : type_get_dword(type, map, "StopTimeout");
    struct property *list = arena_alloc(&b->arena, (count + 1) * sizeof *list);
    memcpy(list, b->cmd.settings.properties.items, count * sizeof *list);
    list[count] =
        (struct property){.name = arena_strndup(&b->arena, budget->name, strlen(budget->name)),
                          .type = PROPERTY_DWORD,
                          .dword = ms < budget->max ? ms : budget->max};
    b->cmd.settings.properties = (struct property_list){list, count + 1};
}
