/* Turns the properties of a process into the plan of its guardian. */
#include "resources/handler/service_variables.h"
#include "resources/os/secret_files.h"
#include "resources/schema/rlimits.h"
#include "resources/types/process/given.h"
#include "resources/types/process/private.h"

static const char *text_property(struct handler *h, const char *name)
{
    return type_get_text(h->context->type, h->context->properties, name, &h->arena);
}

static const char *optional_text(struct handler *h, const char *name)
{
    const char *found = text_property(h, name);

    return found[0] == '\0' ? NULL : found;
}

static uint32_t get_number(const struct handler *h, const char *name)
{
    return type_get_dword(h->context->type, h->context->properties, name);
}

static const char **list_property(struct handler *h, const char *name)
{
    return type_get_strings(h->context->type, h->context->properties, name, &h->arena);
}

static const char *bad_value(struct handler *h, const char *name, const char *value,
                             const char *why)
{
    return arena_printf(&h->arena, "property %s: \"%.100s\": %s", name, value, why);
}

static const char *plan_rlimits(struct handler *h)
{
    const char **values = list_property(h, "Limits");
    struct rlimit_setting *settings;
    unsigned count = 0;

    while (values[count] != NULL)
        count++;
    settings = arena_alloc(&h->arena, (count + (size_t)1) * sizeof *settings);
    for (unsigned i = 0; i < count; i++) {
        const char *why = rlimit_parse(values[i], &settings[i]);

        if (why != NULL)
            return bad_value(h, "Limits", values[i], why);
    }
    h->plan.rlimits = settings;
    h->plan.rlimit_count = count;
    return NULL;
}

static const char *plan_environment_files(struct handler *h)
{
    h->plan.environment_files = list_property(h, "EnvironmentFiles");
    for (const char *const *file = h->plan.environment_files; *file != NULL; file++) {
        const char *why = given_environment_file_fault(*file, &h->arena);

        if (why != NULL)
            return bad_value(h, "EnvironmentFiles", *file, why);
    }
    return NULL;
}

static void plan_secrets(struct handler *h)
{
    const char **items = list_property(h, "Secrets");

    if (items[0] == NULL)
        return;
    h->plan.secrets = items;
    h->plan.secrets_dir = secret_files_dir(h->context->dir, h->context->id, &h->arena);
}

const char *process_make_plan(struct handler *h)
{
    const struct handler_context *c = h->context;
    uint32_t tasks = get_number(h, "TasksMax");
    const char *why;

    h->awaits_notice = get_number(h, "ReadyNotify") != 0;
    h->plan = (struct guardian_plan){
        .name = c->resource,
        .commands =
            {
                [GUARDIAN_MAIN] = text_property(h, "CommandLine"),
                [GUARDIAN_STOP] = optional_text(h, "StopCommand"),
                [GUARDIAN_CONTROL] = optional_text(h, "ControlCommand"),
            },
        .directory = text_property(h, "CurrentDirectory"),
        .user = optional_text(h, "User"),
        .group = optional_text(h, "Group"),
        .environment = environment_of_commands(c, &h->arena),
        .id = c->id,
        .identity = c->identity,
        .log_dir = arena_printf(&h->arena, "%s/resources", c->dir),
        .cgroup = c->cgroup,
        .host_processes = get_number(h, "HostProcesses") != 0,
        .budget_ms = c->budget_ms,
        .undo_ms = process_stop_timeout_ms(h),
        .limits = {[LIMIT_MEMORY] = get_number(h, "MemoryMax"),
                   [LIMIT_TASKS] = tasks != UINT32_MAX ? tasks : 0,
                   [LIMIT_CPU] = get_number(h, "CpuMax")},
        .any_tasks = tasks == UINT32_MAX,
        .output_mib_s = get_number(h, "OutputMax"),
        .check_scripts = {optional_text(h, "ReadyCommand"), optional_text(h, "CheckCommand")},
        .stop_signal = (int)get_number(h, "StopSignal"),
        .one_shot = get_number(h, "OneShot") != 0,
        .notify = h->awaits_notice || get_number(h, "WatchdogTimeout") != 0,
        .watchdog_ms = get_number(h, "WatchdogTimeout"),
    };
    plan_secrets(h);
    why = plan_rlimits(h);
    return why != NULL ? why : plan_environment_files(h);
}
