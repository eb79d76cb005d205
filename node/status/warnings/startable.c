#include "node/status/warnings/startable.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "node/services/executor/stop_timeouts.h"
#include "node/services/type_names.h"
#include "resources/monitor/self_fencing.h"
#include "resources/schema/given_ocf_agents.h"
#include "resources/schema/types.h"

static const struct property *find_property(const struct property *list, unsigned count,
                                            const char *name)
{
    for (unsigned i = 0; i < count; i++)
        if (name_equal(list[i].name, name))
            return &list[i];
    return NULL;
}

/* Get the value of the numeric property `name` after `changes`. groupmgr refuses non-numbers. */
static uint32_t get_number_after_changes(const struct property_list *changes, const char *name,
                                         uint32_t before)
{
    const struct property *p =
        changes != NULL ? find_property(changes->items, changes->count, name) : NULL;

    if (p == NULL)
        return before;
    return p->text_len > 0 ? (uint32_t)strtoul(p->text, NULL, 10) : p->dword;
}

static const char *check_budget_allows_self_fencing(const struct resource *r,
                                                    const struct property_list *changes,
                                                    struct arena *a)
{
    if (get_number_after_changes(changes, "SelfFencing", r != NULL ? r->self_fencing : 0) != 1 ||
        get_number_after_changes(changes, "TerminateBudget",
                                 r != NULL ? r->terminate_budget_ms : 0) >=
            SELF_FENCING_BUDGET_MS_MIN)
        return NULL;
    return arena_printf(a, "SelfFencing needs a TerminateBudget of %d ms at least",
                        SELF_FENCING_BUDGET_MS_MIN);
}

const char *find_settings_error_preventing_start(const struct type *t, const struct resource *r,
                                                 struct arena *a)
{
    const struct value properties = make_property_map(NULL, r, a);
    const char *fault = type_start_fault(t, &properties, a);

    return fault != NULL ? fault : check_budget_allows_self_fencing(r, NULL, a);
}

static bool resource_may_need_to_start(const struct resource *r)
{
    return (r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED) ||
           (r->persistent < 0 ? r->group->persistent_online : r->persistent > 0);
}

static const char *find_property_value_error(const struct type *t, const struct property *p,
                                             struct arena *a)
{
    const struct value alone = make_property_map(&(struct property_list){p, 1}, NULL, a);

    return type_values_fault(t, &alone, a);
}

static const char *find_new_property_error(const struct type *t, const struct resource *r,
                                           const struct property *p, struct arena *a)
{
    const struct type_property *known = type_find_property(t, p->name);
    const struct property *old =
        r != NULL ? find_property(r->properties, r->property_count, p->name) : NULL;
    bool removes = old != NULL && p->type != PROPERTY_DWORD && p->text_len == 0;

    if (removes && known != NULL && known->required && resource_may_need_to_start(r))
        return arena_printf(a,
                            "property %s is required: without it the resource cannot start again "
                            "after a failover. Keep it, or take the resource offline first",
                            known->name);
    const char *fault = find_property_value_error(t, p, a);
    const char *former = fault != NULL && old != NULL ? find_property_value_error(t, old, a) : NULL;
    return former != NULL && strcmp(fault, former) == 0 ? NULL : fault;
}

static const char *find_property_combination_error(const struct type *t, const struct resource *r,
                                                   const struct property_list *changes,
                                                   struct arena *a)
{
    char lack[NAME_BYTES_MAX];

    if (t->fault == NULL)
        return NULL;
    const struct value all = make_property_map(changes, r, a);
    return type_check_required(t, &all, lack, sizeof lack) == 0 ? t->fault(t, &all, a) : NULL;
}

static const char *find_new_settings_error(const struct type *t, const struct resource *r,
                                           const struct property_list *changes, struct arena *a)
{
    const char *fault = NULL;

    for (unsigned i = 0; fault == NULL && i < changes->count; i++)
        fault = find_new_property_error(t, r, &changes->items[i], a);
    if (fault == NULL && (r == NULL || find_property_combination_error(t, r, NULL, a) == NULL))
        fault = find_property_combination_error(t, r, changes, a);
    if (fault == NULL && check_budget_allows_self_fencing(r, NULL, a) == NULL)
        fault = check_budget_allows_self_fencing(r, changes, a);
    return fault;
}

/* A cluster on loopback is for trying out client programs. They may define floating IPs in
 * 127.0.0.0/8, although none can start there; the API call only warns. */
static bool is_loopback_demo_address(const struct cluster *c, const struct command *cmd,
                                     const char *type)
{
    const struct property_list *changes = &cmd->settings.properties;
    const struct property *p = find_property(changes->items, changes->count, "Address");
    struct ip_address address;

    return strcmp(type, ADDRESS_TYPE) == 0 && p != NULL && p->text_len > 0 &&
           strncmp(p->text, "127.", 4) == 0 && ip_parse(p->text, &address) &&
           network_containing_address(c, &address) != NULL;
}

static uint32_t set_refusal(struct reply *reply, uint32_t code, const char *fault)
{
    snprintf(reply->detail, sizeof reply->detail, "%s", fault);
    for (size_t len = strlen(reply->detail); !utf8_is_valid(reply->detail, len);)
        reply->detail[--len] = '\0';
    reply->code = code;
    return reply->code;
}

uint32_t check_resource_can_start(const struct cluster *c, const struct command *cmd,
                                  struct reply *ret)
{
    const struct resource *r =
        cmd->kind == COMMAND_RESOURCE_SET ? cluster_resource_by_name(c, cmd->name) : NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (r == NULL && cmd->kind != COMMAND_RESOURCE_CREATE)
        return 0;
    /* A retried call must get its original reply, whatever has happened since. */
    if (cmd->client != 0 && cluster_knows_call(c, cmd->client, cmd->seq))
        return 0;
    const char *name = r != NULL ? r->type : cmd->settings.type;
    if (is_loopback_demo_address(c, cmd, name))
        return 0;
    const struct type *member = load_agent_type_from_state(c, name, &a);
    const struct type *t = member != NULL ? member : type_find(name);
    const char *fault =
        t != NULL ? find_new_settings_error(t, r, &cmd->settings.properties, &a) : NULL;
    const char *obstacle = r == NULL ? given_why_agent_unsupported(name) : NULL;
    uint32_t code = 0;

    if (obstacle != NULL)
        code = set_refusal(ret, ERROR_NOT_SUPPORTED,
                           arena_printf(&a, "%s does not work under Holdfast: %s", name, obstacle));
    else if (fault != NULL)
        code = set_refusal(ret, ERROR_INVALID_PARAMETER, fault);
    return code;
}
