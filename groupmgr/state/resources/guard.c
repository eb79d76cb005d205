#include "groupmgr/state/resources/guard.h"

#include <string.h>

#include "base/mount_options.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/disk_fencing.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"

constexpr unsigned PROVIDERS_SEEN_MAX = 200;

bool resource_has_provider_with(const struct resource *r,
                                bool (*matches)(const struct resource *, const void *data),
                                const void *data)
{
    const struct resource *seen[PROVIDERS_SEEN_MAX];

    seen[0] = r;
    for (unsigned next = 0, count = 1; next < count; next++) {
        for (unsigned i = 0; i < seen[next]->provider_count && count < PROVIDERS_SEEN_MAX; i++) {
            if (matches(seen[next]->providers[i], data))
                return true;
            seen[count++] = seen[next]->providers[i];
        }
    }
    return false;
}

static bool call_predicate(const struct resource *r, const void *data)
{
    bool (*const *matches)(const struct resource *) = data;

    return (*matches)(r);
}

bool resource_has_provider_that(const struct resource *r, bool (*matches)(const struct resource *))
{
    return resource_has_provider_with(r, call_predicate, &matches);
}

const struct resource *provider_promoted_resource(const struct resource *r)
{
    return r->id == 0 && !resource_is_promotion(r) ? r : resource_promoted_by(r);
}

bool resource_promotes_drbd(const struct resource *r)
{
    const struct resource *original = provider_promoted_resource(r);

    return original != nullptr && strcmp(original->type, "ocf:linbit:drbd") == 0;
}

/* A service that is left over on a lost node cannot harm storage that has a guard of its own. */
static bool guards_its_storage(const struct resource *r)
{
    return resource_promotes_drbd(r) || resource_is_mirror(provider_promoted_resource(r)) ||
           (resource_has_disk(r) && mount_needs_disk_fencing(resource_text_property(r, "Type"),
                                                             resource_text_property(r, "Options")));
}

/* The default TerminateBudget of a script is never 0. With 0, the user says that no failover need
 * wait for its stop, as for a notification. */
static bool is_harmless_if_left(const struct resource *r)
{
    return (r->disk.flags & DISK_FLAG_FILE_SERVER) == 0 &&
           ((r->terminate_budget_ms == 0 && strcmp(r->type, "Generic Script") == 0) ||
            resource_has_provider_that(r, guards_its_storage));
}

enum disk_fencing service_fencing_setting(const struct resource *r)
{
    enum disk_fencing fencing = DISK_FENCING_AUTO;

    disk_fencing_parse(resource_text_property(r, "DiskFencing"), &fencing);
    return fencing;
}

enum disk_fencing service_fencing_for_start(const struct resource *r)
{
    enum disk_fencing fencing = service_fencing_setting(r);
    /* A promotion does not wait for the time that the watchdog of its copy would take. */
    bool spares_watchdog =
        r->self_fencing != 0 || r->group->set != nullptr || is_harmless_if_left(r);

    return fencing != DISK_FENCING_NONE && spares_watchdog ? DISK_FENCING_WAIT : fencing;
}

const struct resource *guard_source(const struct resource *r)
{
    const struct resource *copy =
        r->id != 0 && resource_is_promotion(r) ? promotion_target_instance(r) : nullptr;

    return copy != nullptr ? copy : r;
}

static bool runs_on_several_nodes(const struct resource *r)
{
    if (r->group->set != nullptr)
        return r->group->set->copies != 1;
    return r->id != 0 && group_is_set(r->group);
}

enum disk_guard service_guard(const struct resource *r)
{
    const struct resource *source = guard_source(r);
    enum disk_fencing fencing = service_fencing_setting(source);
    enum disk_guard guard = source->disk.guard;

    if (source == r && runs_on_several_nodes(r))
        return DISK_GUARD_UNNEEDED;
    if (fencing == DISK_FENCING_WAIT)
        return DISK_GUARD_WAIT;
    if (guard == DISK_GUARD_UNKNOWN && source->state == RESOURCE_ONLINE_PENDING)
        guard = source->disk.presumed;
    if (guard == DISK_GUARD_UNKNOWN || guard == DISK_GUARD_UNNEEDED)
        return DISK_GUARD_UNNEEDED;
    if (guard != DISK_GUARD_WATCHDOG && is_harmless_if_left(source))
        return DISK_GUARD_UNNEEDED;
    if (fencing == DISK_FENCING_NONE)
        return DISK_GUARD_NONE;
    return source->fenced_by_self ? DISK_GUARD_WATCHDOG : guard;
}

enum disk_guard resource_guard(const struct resource *r)
{
    if (resource_has_disk(r))
        return current_disk_protection(r);
    return resource_runs(resource_record(r)) ? service_guard(r) : DISK_GUARD_UNKNOWN;
}

const struct resource *group_resource_needing_fencing(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_guard(g->resources[i]) == DISK_GUARD_WAIT)
            return g->resources[i];
    return nullptr;
}
