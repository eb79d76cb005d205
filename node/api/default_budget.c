/* Adds a TerminateBudget to a command that sets none, if the resource needs one: what it has in the
 * machine must be gone before its group starts on another node, even if the lease of the old node
 * has ended.
 *
 * A new resource gets the ending time of its type. As long as its budget equals that time, the
 * budget follows the properties that the time comes from. Any other budget is the administrator's
 * choice and stays; the caller is warned if the ending time grows beyond it.
 *
 * A process has no ending time. It gets a budget with its first StopCommand. */
#include <inttypes.h>

#include "base/text.h"
#include "node/api/build.h"
#include "node/api/private.h"
#include "node/replica.h"
#include "node/stop_times.h"
#include "resources/types/types.h"

static const struct common_property *budget_property(void)
{
    return common_named(OBJECT_RESOURCE, "TerminateBudget");
}

static uint32_t capped(uint32_t ms)
{
    return ms < budget_property()->max ? ms : budget_property()->max;
}

static void add_budget(struct building *b, uint32_t ms)
{
    build_add(b, &(struct property){.name = arena_printf(&b->arena, "%s", budget_property()->name),
                                    .type = PROPERTY_DWORD,
                                    .dword = capped(ms)});
}

static bool has_stop_command(struct building *b, const struct type *type, const struct value *map)
{
    return type_find_property(type, "StopCommand") != NULL &&
           type_get_text(type, map, "StopCommand", &b->arena)[0] != '\0';
}

static void warn_too_short(struct building *b, uint32_t ending_ms, uint32_t budget_ms)
{
    static const struct measure ms = {.unit = UNIT_MS};
    struct arena *a = &b->arena;

    const char *text = arena_printf(
        a,
        "%s may take %s to end, but its TerminateBudget is %s: it is killed sooner if its node "
        "loses the lease; %s",
        b->cmd.name, measure_text(a, &ms, ending_ms), measure_text(a, &ms, budget_ms),
        ending_ms > budget_property()->max
            ? "no budget can be that long, so give the nodes a fence device"
            : arena_printf(a,
                           "`holdfast resource set %s TerminateBudget=%" PRIu32 "` gives it "
                           "that time",
                           b->cmd.name, ending_ms));
    build_warn(b, text);
}

void build_budget(struct building *b, const struct type *former, const struct type *type,
                  const struct resource *r)
{
    struct value before = properties_map(NULL, r, &b->arena);
    struct value after = properties_map(&b->cmd.settings.properties, r, &b->arena);
    uint32_t before_ms = r != NULL ? type_ending_ms(former, &before) : 0;
    uint32_t after_ms = type_ending_ms(type, &after);
    uint32_t budget_ms = r != NULL ? r->terminate_budget_ms : 0;

    if (build_given(b, budget_property()->name) != NULL ||
        cluster_level(replica_cluster(b->api->config.replica)) <
            property_level(OBJECT_RESOURCE, budget_property()->name))
        return;
    if (after_ms != before_ms && budget_ms == capped(before_ms)) {
        add_budget(b, after_ms);
        budget_ms = capped(after_ms);
    } else if (budget_ms == 0 && has_stop_command(b, type, &after) &&
               !has_stop_command(b, type, &before)) {
        add_budget(b, type_get_dword(type, &after, "StopTimeout"));
    }
    if (after_ms > before_ms && after_ms > budget_ms)
        warn_too_short(b, after_ms, budget_ms);
}
