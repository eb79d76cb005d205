/* Turns the properties of a process resource into the settings for its guardian process. */
#include "resources/driver/handler/service_variables.h"
#include "resources/os/secret_files.h"
#include "resources/schema/given_process.h"
#include "resources/schema/rlimits.h"
#include "resources/types/process/one_shot.h"
#include "resources/types/process/private.h"

static const char *get_text_property(struct handler *h, const char *name)
{
    return type_get_text(h->context->type, h->context->properties, name, &h->arena);
}

static const char *get_text_property_or_null(struct handler *h, const char *name)
{
    const char *found = get_text_property(h, name);

    return found[0] == '\0' ? NULL : found;
}

static uint32_t get_numeric_property(const struct handler *h, const char *name)
{
    return type_get_dword(h->context->type, h->context->properties, name);
}

static const char **get_list_property(struct handler *h, const char *name)
{
    return type_get_strings(h->context->type, h->context->properties, name, &h->arena);
}

static const char *describe_invalid_value(struct handler *h, const char *name, const char *value,
                                          const char *why)
{
    return arena_printf(&h->arena, "property %s: \"%.100s\": %s", name, value, why);
}

static const char *configure_rlimits(struct handler *h)
{
    const char **values = get_list_property(h, "Limits");
    struct rlimit_setting *settings;
    unsigned count = 0;

    while (values[count] != NULL)
        count++;
    settings = arena_alloc(&h->arena, (count + (size_t)1) * sizeof *settings);
    for (unsigned i = 0; i < count; i++) {
        const char *why = rlimit_parse(values[i], &settings[i]);

        if (why != NULL)
            return describe_invalid_value(h, "Limits", values[i], why);
    }
    h->plan.rlimits = settings;
    h->plan.rlimit_count = count;
    return NULL;
}

static const char *configure_environment_files(struct handler *h)
{
    h->plan.environment_files = get_list_property(h, "EnvironmentFiles");
    for (const char *const *file = h->plan.environment_files; *file != NULL; file++) {
        const char *why = given_check_environment_file(*file, &h->arena);

        if (why != NULL)
            return describe_invalid_value(h, "EnvironmentFiles", *file, why);
    }
    return NULL;
}

static void configure_secrets(struct handler *h)
{
    const char **items = get_list_property(h, "Secrets");

    if (items[0] == NULL)
        return;
    h->plan.secrets = items;
    h->plan.secrets_dir = secret_files_dir(h->context->dir, h->context->id, &h->arena);
}

const char *process_build_guardian_config(struct handler *h)
{
    const struct handler_context *c = h->context;
    uint32_t tasks = get_numeric_property(h, "TasksMax");
    const char *why;

    h->awaits_notice = get_numeric_property(h, "ReadyNotify") != 0;
    h->plan = (struct guardian_plan){
        .name = c->resource,
        .commands =
            {
                [GUARDIAN_MAIN] = get_text_property(h, "CommandLine"),
                [GUARDIAN_STOP] = get_text_property_or_null(h, "StopCommand"),
                [GUARDIAN_CONTROL] = get_text_property_or_null(h, "ControlCommand"),
            },
        .directory = get_text_property(h, "CurrentDirectory"),
        .user = get_text_property_or_null(h, "User"),
        .group = get_text_property_or_null(h, "Group"),
        .host_name = get_text_property(h, "HostName"),
        .environment = build_command_environment(c, &h->arena),
        .id = c->id,
        .identity = c->identity,
        .log_dir = arena_printf(&h->arena, "%s/resources", c->dir),
        .cgroup = c->cgroup,
        .host_processes = get_numeric_property(h, "HostProcesses") != 0,
        .budget_ms = c->budget_ms,
        .undo_ms = process_stop_timeout_ms(h),
        .limits = {[LIMIT_MEMORY] = get_numeric_property(h, "MemoryMax"),
                   [LIMIT_TASKS] = tasks != UINT32_MAX ? tasks : 0,
                   [LIMIT_CPU] = get_numeric_property(h, "CpuMax")},
        .any_tasks = tasks == UINT32_MAX,
        .output_mib_s = get_numeric_property(h, "OutputMax"),
        .check_scripts = {get_text_property_or_null(h, "ReadyCommand"),
                          get_text_property_or_null(h, "CheckCommand")},
        .stop_signal = (int)get_numeric_property(h, "StopSignal"),
        .one_shot = get_numeric_property(h, "OneShot") != 0,
        .notify = h->awaits_notice || get_numeric_property(h, "WatchdogTimeout") != 0,
        .watchdog_ms = get_numeric_property(h, "WatchdogTimeout"),
    };
    configure_secrets(h);
    why = configure_rlimits(h);
    why = why != NULL ? why : configure_environment_files(h);
    if (why == NULL)
        one_shot_plan_start_note(c, &h->plan, &h->arena);
    return why;
}
