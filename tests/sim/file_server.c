#include "tests/sim/file_server.h"

#include <string.h>

#include "base/text.h"
#include "node/services/first_start.h"
#include "tests/sim/excuse.h"

constexpr uint32_t GUARDS_LEVEL = 8;

static bool has_guards; /* The cluster has reached GUARDS_LEVEL. */
static uint64_t last_index_without_guards;

static const char *property(const struct handler_context *context, const char *name)
{
    const char *text;

    return value_get_str(context->properties, name, SIZE_MAX, &text) ? text : "";
}

static bool uses_file_server(const struct handler_context *context)
{
    return text_starts_with(property(context, "CommandLine"), "/nfs/");
}

/* The real function would read the mounts of the machine that runs the simulation. */
typeof(first_start_may_need_guard) __wrap_first_start_may_need_guard;
bool __wrap_first_start_may_need_guard(const struct resource *r)
{
    return text_starts_with(resource_text_property(r, "CommandLine"), "/nfs/");
}

void file_server_report_guard(const struct handler_context *context)
{
    char why_not[DISK_WHY_BYTES_MAX];

    if (!uses_file_server(context))
        return;
    bool is_armed = sim.profile.watchdog_s > 0 && context->disk.fencing == DISK_FENCING_AUTO &&
                    context->events->hold_watchdog(why_not, sizeof why_not, context->data) == 0;

    context->events->guard(&(struct disk_report){is_armed ? DISK_GUARD_WATCHDOG : DISK_GUARD_WAIT,
                                                 DISK_FLAG_FILE_SERVER, "it uses /nfs"},
                           context->data);
}

bool file_server_needs_guard(const struct handler_context *context)
{
    return uses_file_server(context) && strcmp(property(context, "DiskFencing"), "none") != 0;
}

void file_server_init()
{
    has_guards = false;
    last_index_without_guards = 0;
}

void file_server_follow(const struct cluster *c)
{
    has_guards = cluster_level(c) >= GUARDS_LEVEL;
    if (!has_guards)
        last_index_without_guards = cluster_index(c);
}

bool file_server_forbids_successor(const struct run *r)
{
    return r->needs_guard && has_guards &&
           !excuse(EXCUSE_UNREPORTED_GUARD, r->operation <= last_index_without_guards);
}
