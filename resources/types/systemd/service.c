#include "resources/types/systemd/service.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "resources/types/systemd/gate.h"

#define AT(member) offsetof(struct service, member)
#define COMMANDS "a(sasbttttuii)"
#define COMMAND_LIST "a(sasasttttuii)"
#define FILES "a(sb)"
#define CONDITIONS "a(sbbsi)"

static const struct field {
    const char *name, *signature;
    size_t offset;
} fields[] = {
    {"Id", "s", AT(id)},
    {"LoadState", "s", AT(load_state)},
    {"ActiveState", "s", AT(active_state)},
    {"SubState", "s", AT(sub_state)},
    {"FreezerState", "s", AT(freezer_state)},
    {"UnitFileState", "s", AT(unit_file_state)},
    {"Result", "s", AT(result)},
    {"Type", "s", AT(type)},
    {"Slice", "s", AT(slice)},
    {"ControlGroup", "s", AT(control_group)},
    {"StandardInput", "s", AT(standard_input)},
    {"PAMName", "s", AT(pam_name)},
    {"KillMode", "s", AT(kill_mode)},
    {"DropInPaths", "as", AT(drop_in_paths)},
    {"ConsistsOf", "as", AT(consists_of)},
    {"Names", "as", AT(names)},
    {"Before", "as", AT(before)},
    {"After", "as", AT(after)},
    {"Requires", "as", AT(required)},
    {"BindsTo", "as", AT(binds_to)},
    {"Wants", "as", AT(wants)},
    {"Upholds", "as", AT(upholds)},
    {"PartOf", "as", AT(part_of)},
    {"TriggeredBy", "as", AT(triggered_by)},
    {"WantedBy", "as", AT(wanted_by)},
    {"RequiredBy", "as", AT(required_by)},
    {"BoundBy", "as", AT(bound_by)},
    {"UpheldBy", "as", AT(upheld_by)},
    {"Requisite", "as", AT(requisite)},
    {"RequisiteOf", "as", AT(requisite_of)},
    {"PropagatesStopTo", "as", AT(propagates_stop_to)},
    {"OnSuccess", "as", AT(on_success)},
    {"OnFailure", "as", AT(on_failure)},
    {"OnSuccessOf", "as", AT(on_success_of)},
    {"OnFailureOf", "as", AT(on_failure_of)},
    {"Documentation", "as", AT(documentation)},
    {"Restart", "s", AT(restart)},
    {"Conditions", CONDITIONS, AT(conditions)},
    {"Asserts", CONDITIONS, AT(conditions)},
    {"Job", "(uo)", AT(job)},
    {"MainPID", "u", AT(main_pid)},
    {"ControlPID", "u", AT(control_pid)},
    {"InvocationID", "ay", AT(invocation_id)},
    {"ExecMainCode", "i", AT(main_code)},
    {"ExecMainStatus", "i", AT(main_status)},
    {"InactiveExitTimestampMonotonic", "t", AT(inactive_exit_us)},
    {"InactiveEnterTimestampMonotonic", "t", AT(inactive_enter_us)},
    {"ActiveEnterTimestampMonotonic", "t", AT(active_enter_us)},
    {"ActiveExitTimestampMonotonic", "t", AT(active_exit_us)},
    {"RemainAfterExit", "b", AT(remain_after_exit)},
    {"NeedDaemonReload", "b", AT(need_daemon_reload)},
    {"User", "s", AT(user)},
    {"Group", "s", AT(group)},
    {"SupplementaryGroups", "as", AT(supplementary_groups)},
    {"DynamicUser", "b", AT(dynamic_user)},
    {"Delegate", "b", AT(delegate)},
    {"RootDirectory", "s", AT(root_directory)},
    {"RootImage", "s", AT(root_image)},
    {"BindPaths", "a(ssbt)", AT(has_own_mounts)},
    {"BindReadOnlyPaths", "a(ssbt)", AT(has_own_mounts)},
    {"MountImages", "a(ssba(ss))", AT(has_own_mounts)},
    {"ExtensionImages", "a(sba(ss))", AT(has_own_mounts)},
    {"ExtensionDirectories", "as", AT(extension_directories)},
    {"ExecSearchPath", "as", AT(exec_search_path)},
    {"WorkingDirectory", "s", AT(working_directory)},
    {"RuntimeDirectory", "as", AT(directories[0])},
    {"StateDirectory", "as", AT(directories[1])},
    {"CacheDirectory", "as", AT(directories[2])},
    {"LogsDirectory", "as", AT(directories[3])},
    {"ConfigurationDirectory", "as", AT(directories[4])},
    {"Environment", "as", AT(environment)},
    {"EnvironmentFiles", FILES, AT(environment_files)},
    {"ExecCondition", COMMANDS, AT(exec_condition)},
    {"ExecStartPre", COMMANDS, AT(exec_start_pre)},
    {"ExecStart", COMMANDS, AT(exec_start)},
    {"ExecStop", COMMANDS, AT(exec_stop)},
    {"ExecStopPost", COMMANDS, AT(exec_stop_post)},
    {"ExecStartPreEx", COMMAND_LIST, AT(start_pre_list)},
    {"ExecStartEx", COMMAND_LIST, AT(start_list)},
    {"ExecStopEx", COMMAND_LIST, AT(stop_list)},
    {"ExecStopPostEx", COMMAND_LIST, AT(stop_post_list)},
    {"KillSignal", "i", AT(kill_signal)},
    {"TimeoutStopUSec", "t", AT(timeout_stop_us)},
    {"WatchdogUSec", "t", AT(watchdog_us)},
    {"RequiresMountsFor", "as", AT(requires_mounts_for)},
    {"ReadWritePaths", "as", AT(read_write_paths)},
    {"What", "s", AT(what)},
    {"Options", "s", AT(mount_options)},
    {"Unit", "s", AT(triggers)},
    {"Persistent", "b", AT(persistent)},
    {"LastTriggerUSec", "t", AT(last_trigger_us)},
    {"NextElapseUSecRealtime", "t", AT(next_realtime_us)},
    {"NextElapseUSecMonotonic", "t", AT(next_monotonic_us)},
    {NULL, NULL, 0},
};

bool service_has_suffix(const char *name, const char *suffix)
{
    const char *dot = strrchr(name, '.');

    return dot != NULL && strcmp(dot, suffix) == 0;
}

static int read_invocation_id(sd_bus_message *reply, sd_id128_t *id)
{
    const void *bytes;
    size_t len = 0;
    int rc = sd_bus_message_read_array(reply, 'y', &bytes, &len);

    if (rc >= 0 && len == sizeof *id)
        memcpy(id, bytes, len);
    return rc;
}

static int read_string_array(sd_bus_message *reply, struct arena *a, const char ***ret)
{
    char **texts = NULL;
    size_t count = 0;
    int rc = sd_bus_message_read_strv(reply, &texts);

    while (texts != NULL && texts[count] != NULL)
        count++;
    *ret = arena_alloc(a, (count + 1) * sizeof **ret);
    for (size_t i = 0; i < count; i++) {
        (*ret)[i] = arena_printf(a, "%s", texts[i]);
        free(texts[i]);
    }
    free(texts);
    return rc;
}

static bool is_own_command(const char **arguments)
{
    return arguments != NULL && arguments[0] != NULL && strcmp(arguments[0], "/bin/rm") == 0 &&
           arguments[1] != NULL && arguments[2] != NULL &&
           strncmp(arguments[2], PERMITS "/", strlen(PERMITS "/")) == 0;
}

/* systemd encodes a command as path, arguments, whether its failure is ignored, and for its last
 * run four timestamps, the PID, and the code and status of waitid(2). */
static int read_command(sd_bus_message *reply, struct arena *a, struct service_commands *commands)
{
    const char *program = "", **arguments = NULL;
    int32_t ignored = 0, status = 0;
    int rc = sd_bus_message_enter_container(reply, 'r', "sasbttttuii");

    if (rc >= 0)
        rc = sd_bus_message_read(reply, "s", &program);
    if (rc >= 0)
        rc = read_string_array(reply, a, &arguments);
    if (rc >= 0)
        rc = sd_bus_message_read(reply, "bttttuii", &ignored, NULL, NULL, NULL, NULL, NULL, NULL,
                                 &status);
    if (commands->program == NULL && ignored == 0) {
        commands->program = arena_printf(a, "%s", program);
        commands->arguments = arguments;
        commands->has_optional_before = commands->any;
    }
    commands->any |= !is_own_command(arguments);
    commands->failed |= ignored == 0 && status != 0;
    return rc < 0 ? rc : sd_bus_message_exit_container(reply);
}

static int read_commands(sd_bus_message *reply, struct arena *a, struct service_commands *commands)
{
    int rc = sd_bus_message_enter_container(reply, 'a', &COMMANDS[1]);

    while (rc >= 0 && sd_bus_message_at_end(reply, false) == 0)
        rc = read_command(reply, a, commands);
    return rc < 0 ? rc : sd_bus_message_exit_container(reply);
}

static bool has_flag(const char **flags, const char *flag)
{
    while (*flags != NULL && strcmp(*flags, flag) != 0)
        flags++;
    return *flags != NULL;
}

/* These properties have the names of a command's prefixes in place of one boolean. */
static int read_command_list(sd_bus_message *reply, struct arena *a, struct service_command **end)
{
    int rc = sd_bus_message_enter_container(reply, 'a', &COMMAND_LIST[1]);

    while (rc >= 0 && (rc = sd_bus_message_enter_container(reply, 'r', "sasasttttuii")) > 0) {
        struct service_command *c = arena_alloc(a, sizeof *c);
        const char *program, **flags;

        if ((rc = sd_bus_message_read(reply, "s", &program)) < 0 ||
            (rc = read_string_array(reply, a, &c->arguments)) < 0 ||
            (rc = read_string_array(reply, a, &flags)) < 0 ||
            (rc = sd_bus_message_skip(reply, "ttttuii")) < 0)
            return rc;
        c->program = arena_strdup(a, program);
        c->may_fail = has_flag(flags, "ignore-failure");
        c->is_privileged = has_flag(flags, "privileged") || has_flag(flags, "no-setuid");
        c->is_literal = has_flag(flags, "no-env-expand");
        *end = c;
        end = &c->next;
        rc = sd_bus_message_exit_container(reply);
    }
    return rc < 0 ? rc : sd_bus_message_exit_container(reply);
}

static int read_environment_files(sd_bus_message *reply, struct arena *a, const char ***ret)
{
    enum { FILES_MAX = 32 };
    int rc = sd_bus_message_enter_container(reply, 'a', &FILES[1]);
    const char *path;
    int may_lack;

    *ret = arena_alloc(a, (FILES_MAX + 1) * sizeof **ret);
    for (size_t i = 0;
         rc >= 0 && (rc = sd_bus_message_read(reply, &FILES[1], &path, &may_lack)) > 0;)
        if (i < FILES_MAX)
            (*ret)[i++] = arena_printf(a, "%s%s", may_lack ? "-" : "", path);
    return rc < 0 ? rc : sd_bus_message_exit_container(reply);
}

static int read_conditions(sd_bus_message *reply, struct arena *a, struct service_condition **list)
{
    int rc = sd_bus_message_enter_container(reply, 'a', &CONDITIONS[1]);
    struct service_condition c;

    while (rc >= 0 && (rc = sd_bus_message_read(reply, &CONDITIONS[1], &c.name, &c.is_trigger,
                                                &c.is_negated, &c.parameter, NULL)) > 0) {
        c.next = *list;
        c.name = arena_printf(a, "%s", c.name);
        c.parameter = arena_printf(a, "%s", c.parameter);
        *list = memcpy(arena_alloc(a, sizeof c), &c, sizeof c);
    }
    return rc < 0 ? rc : sd_bus_message_exit_container(reply);
}

static int skip_array_and_flag_nonempty(sd_bus_message *reply, const char *item, bool *any)
{
    int rc = sd_bus_message_enter_container(reply, 'a', item);

    while (rc >= 0 && sd_bus_message_at_end(reply, false) == 0) {
        *any = true;
        rc = sd_bus_message_skip(reply, item);
    }
    return rc < 0 ? rc : sd_bus_message_exit_container(reply);
}

static int read_dbus_value(sd_bus_message *reply, const char *signature, struct arena *a, void *to)
{
    const char *text = "";
    int rc;

    if (strcmp(signature, "as") == 0)
        return read_string_array(reply, a, to);
    if (strcmp(signature, "ay") == 0)
        return read_invocation_id(reply, to);
    if (strcmp(signature, COMMANDS) == 0)
        return read_commands(reply, a, to);
    if (strcmp(signature, COMMAND_LIST) == 0)
        return read_command_list(reply, a, to);
    if (strcmp(signature, FILES) == 0)
        return read_environment_files(reply, a, to);
    if (strcmp(signature, CONDITIONS) == 0)
        return read_conditions(reply, a, to);
    if (signature[0] == 'a')
        return skip_array_and_flag_nonempty(reply, signature + 1, to);
    if (strcmp(signature, "s") != 0) /* A number, or a job's id and path; the path is skipped. */
        return sd_bus_message_read(reply, signature, to, NULL);
    rc = sd_bus_message_read(reply, "s", &text);
    *(const char **)to = arena_printf(a, "%s", text);
    return rc;
}

static int read_property(sd_bus_message *reply, struct arena *a, struct service *s)
{
    const struct field *f = fields;
    const char *name;
    int rc = sd_bus_message_read(reply, "s", &name);

    if (rc < 0)
        return rc;
    while (f->name != NULL && strcmp(f->name, name) != 0)
        f++;
    /* Other unit types have properties with the same name but another D-Bus signature. */
    if (f->name == NULL || sd_bus_message_enter_container(reply, 'v', f->signature) < 0)
        return sd_bus_message_skip(reply, "v");
    rc = read_dbus_value(reply, f->signature, a, (char *)s + f->offset);
    return rc < 0 ? rc : sd_bus_message_exit_container(reply);
}

static void service_init(struct service *s, struct arena *a)
{
    *s = (struct service){0};
    for (const struct field *f = fields; f->name != NULL; f++) {
        void *member = (char *)s + f->offset;

        if (strcmp(f->signature, "s") == 0)
            *(const char **)member = "";
        else if (strcmp(f->signature, "as") == 0 || strcmp(f->signature, FILES) == 0)
            *(const char ***)member = arena_alloc(a, sizeof(const char *));
    }
}

int service_parse(sd_bus_message *message, struct arena *a, struct service *ret)
{
    int rc = sd_bus_message_enter_container(message, 'a', "{sv}");

    service_init(ret, a);
    while (rc >= 0 && (rc = sd_bus_message_enter_container(message, 'e', "sv")) > 0) {
        rc = read_property(message, a, ret);
        if (rc >= 0)
            rc = sd_bus_message_exit_container(message);
    }
    return rc;
}

/* One D-Bus call reads all properties, so they form a consistent snapshot. */
int service_read(struct manager *m, const char *name, struct arena *a, struct service *ret)
{
    sd_bus_message *reply = NULL;
    char *path = NULL;
    int rc = sd_bus_path_encode(MANAGER_PATH "/unit", name, &path);

    service_init(ret, a);
    if (rc >= 0)
        rc = manager_call(m, path, MANAGER_PROPERTIES, "GetAll", &reply, "s", "");
    if (rc >= 0)
        rc = service_parse(reply, a, ret);
    sd_bus_message_unref(reply);
    free(path);
    return rc;
}

bool service_is_up(const struct service *s)
{
    return strcmp(s->active_state, "active") == 0 || strcmp(s->active_state, "reloading") == 0 ||
           strcmp(s->active_state, "refreshing") == 0;
}

bool service_is_up_without_job(const struct service *s)
{
    return service_is_up(s) && s->job == 0;
}

bool service_is_down(const struct service *s)
{
    return strcmp(s->active_state, "inactive") == 0 || strcmp(s->active_state, "failed") == 0;
}

bool service_has_stop_command(const struct service *s)
{
    return s->exec_stop.any || s->exec_stop_post.any;
}

/* Without a main process, systemd takes a kill for a clean exit, and runs ExecStop. */
bool service_runs_command_after_kill(const struct service *s)
{
    return s->exec_stop_post.any || (s->exec_stop.any && s->main_pid == 0);
}

/* Many services exit with a nonzero status when asked to stop, or die of the signal. */
bool service_was_interrupted(const struct service *s)
{
    if (strcmp(s->result, "signal") == 0 || strcmp(s->result, "core-dump") == 0)
        return (s->main_code == CLD_KILLED || s->main_code == CLD_DUMPED) &&
               s->main_status != s->kill_signal;
    return strcmp(s->result, "success") != 0 && strcmp(s->result, "exit-code") != 0;
}

bool service_needs_exec_stop(const struct service *s)
{
    return s->remain_after_exit && service_has_stop_command(s);
}

const char *service_describe_result(const struct service *s, struct arena *a)
{
    if (s->main_code == 0 || s->main_status == 0)
        return arena_printf(a, "result %s", s->result);
    return arena_printf(a, "result %s; its main process %s %d", s->result,
                        s->main_code == CLD_EXITED ? "exited with status" : "was killed by signal",
                        (int)s->main_status);
}
