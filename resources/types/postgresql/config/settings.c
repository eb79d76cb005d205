#include "resources/types/postgresql/config/settings.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/schema/quote.h"
#include "resources/types/postgresql/config/access.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/sockets.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/tool.h"

/* File in DATA.holdfast with the restore_command that was last found in postgresql.auto.conf. */
#define FOUND_RESTORE_COMMAND "restore-command"

enum { CHECK_MS = 8000 };

const struct limit settings_limits[LIMIT_COUNT] = {
    {"max_connections", "max_connections setting", 100},
    {"max_worker_processes", "max_worker_processes setting", 8},
    {"max_wal_senders", "max_wal_senders setting", 10},
    {"max_prepared_transactions", "max_prepared_xacts setting", 0},
    {"max_locks_per_transaction", "max_locks_per_xact setting", 64},
};

/* wal_keep_size serves the standbys that stream, whatever becomes of the slot of retention.h. */
static const char defaults[] = "listen_addresses = '*'\n"
                               "wal_keep_size = 1GB\n"
                               "max_replication_slots = 20\n"
                               "recovery_init_sync_method = syncfs\n"
                               "wal_receiver_status_interval = 1s\n"
                               "wal_receiver_timeout = 10s\n"
                               "include_if_exists 'retention.conf'\n";

/* --------------------------------------------------------- postgresql.conf */

static const char *write_text_file(struct instance *in, const char *path, const char *text,
                                   enum file_durability durability)
{
    const struct file_options options = {.suffix = ".new", .durability = durability};

    return file_replace(path, text, strlen(text), options)
               ? NULL
               : instance_text(in, "%s cannot be written: %s", path, strerror(errno));
}

const char *settings_write(struct instance *in, const char *name, const char *text,
                           bool *ret_changed)
{
    const char *old = instance_read_file(in, work_path(in, name));

    if (old != NULL && strcmp(old, text) == 0)
        return NULL;
    *ret_changed = true;
    /* A failover waits for these two, and each start as the primary writes them again. */
    bool is_urgent = strcmp(name, "role.conf") == 0 || strcmp(name, "archive.conf") == 0;

    return write_text_file(in, work_path(in, name), text,
                           is_urgent ? FILE_SYNC_NOTHING : FILE_SYNC_CONTENTS);
}

const char *settings_given_value(struct instance *in, const char *name)
{
    const char *value = NULL;

    for (const char **item = instance_get_list_property(in, "Settings"); *item != NULL; item++)
        if (given_setting_is(*item, name))
            value = given_item_value(*item, &in->arena);
    return value;
}

/* Get the last value that `text`, which may be NULL, has for a setting; NULL if it has none. */
static const char *find_value(struct instance *in, const char *text, const char *name)
{
    char *rest = arena_strdup(&in->arena, text);
    const char *value = NULL;

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;)
        if (given_setting_is(line, name))
            value = given_line_value(line, &in->arena);
    return value;
}

static const char *auto_conf_directory(const struct instance *in)
{
    return in->trial_data != NULL ? in->trial_data : in->data;
}

static const char *auto_conf_path(struct instance *in)
{
    return instance_text(in, "%s/postgresql.auto.conf", auto_conf_directory(in));
}

const char *settings_altered_value(struct instance *in, const char *name)
{
    return find_value(in, instance_read_file(in, auto_conf_path(in)), name);
}

const char *settings_configured_value(struct instance *in, const char *name)
{
    const char *value = settings_altered_value(in, name);

    return value != NULL
               ? value
               : find_value(in, instance_read_file(in, work_path(in, "postgresql.conf")), name);
}

bool settings_archive_always(struct instance *in)
{
    /* A new clone has no composed postgresql.conf yet. */
    const char *mode = settings_given_value(in, "archive_mode");

    mode = mode != NULL ? mode : settings_altered_value(in, "archive_mode");
    mode = mode != NULL ? mode : find_value(in, node_files_read_settings(in).lines, "archive_mode");
    return mode != NULL && strcasecmp(mode, "always") == 0;
}

const char *settings_value_at_start(struct instance *in, const char *name)
{
    const char *options = instance_read_file(in, instance_text(in, "%s/postmaster.opts", in->data));
    const char *prefix = instance_text(in, "\"-c\" \"%s=", name);
    const char *value = options != NULL ? strstr(options, prefix) : NULL;

    if (value == NULL)
        return NULL;
    value += strlen(prefix);
    const char *end = strstr(value, "\" \"-"); /* The port follows all such options. */

    return end != NULL ? arena_strndup(&in->arena, value, (size_t)(end - value)) : NULL;
}

static bool auto_conf_may_set(struct instance *in, const char *line)
{
    size_t len = given_setting_name_length(line);
    bool is_for_recovery = given_setting_is(line, "restore_command") ||
                           strncasecmp(line, RECOVERY_TARGET, strlen(RECOVERY_TARGET)) == 0;

    if (is_for_recovery)
        return in->database.is_prepared;
    if (given_setting_is(line, "wal_recycle") &&
        find_value(in, instance_read_file(in, work_path(in, SPOOL_SETTINGS)), "wal_recycle") !=
            NULL &&
        !name_is_in_list(given_line_value(line, &in->arena), "off false no 0"))
        return false;
    return len == 0 || (settings_given_value(in, arena_strndup(&in->arena, line, len)) == NULL &&
                        !given_setting_is_managed(line, len));
}

/* Settings from ALTER SYSTEM (postgresql.auto.conf) would override those of Holdfast. */
static const char *undo_alter_system(struct instance *in, bool *ret_changed)
{
    const char *path = auto_conf_path(in), *kept = "";
    char *rest = instance_read_file(in, path);
    bool has_dropped = false;

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;) {
        if (auto_conf_may_set(in, line)) {
            kept = *line != '\0' ? instance_text(in, "%s%s\n", kept, line) : kept;
            continue;
        }
        /* A standby that a backup tool has restored needs the command that the tool has left. */
        if (given_setting_is(line, "restore_command"))
            settings_write(in, FOUND_RESTORE_COMMAND, given_line_value(line, &in->arena),
                           &(bool){false});
        driver_log("removing %.*s from %s: Holdfast manages that setting",
                   (int)given_setting_name_length(line), line, path);
        has_dropped = *ret_changed = true;
    }
    return has_dropped ? write_text_file(in, path, kept, FILE_SYNC_DIRECTORY) : NULL;
}

/* Describe PostgreSQL's configuration error, quoting the line instead of its number. */
static const char *explain_config_error(struct instance *in, const char *output, const char *text)
{
    static const char line_prefix[] = "new.conf\" line ";
    const char *number = strstr(output, line_prefix), *said = strstr(output, "LOG:  ");
    char *rest = instance_text(in, "%s", text);
    const char *line = NULL;

    for (long n = number != NULL ? strtol(number + strlen(line_prefix), NULL, 10) : 0; n > 0; n--)
        line = next_line(&rest);
    if (line != NULL)
        return instance_text(in, "PostgreSQL does not accept the line: %s",
                             quote_private(line, &in->arena));
    return instance_text(in, "PostgreSQL does not accept the settings: %s",
                         said != NULL ? quote_first_line(said + 6, &in->arena)
                                      : tool_error_line(in, output));
}

static const char *validate_settings(struct instance *in, const char *text)
{
    static uint64_t refused_digest;
    static char refusal[DRIVER_TEXT_BYTES];
    const char *path = work_path(in, "new.conf"), *fault = NULL;
    const char *failed = instance_read_file(in, work_path(in, "refused.conf"));
    uint64_t digest = digest_bytes(text, strlen(text));

    if (failed != NULL && strcmp(failed, text) == 0)
        return instance_text(
            in,
            "it did not start with the new settings (see its log; removing %s allows "
            "another try)",
            work_path(in, "refused.conf"));
    if (digest == refused_digest)
        return refusal;
    fault = write_text_file(in, path, text, FILE_SYNC_NOTHING);
    if (fault != NULL)
        return fault;
    const struct tool_result result =
        tool_run(in,
                 ARGV("postgres", "-C", "port", "-D", auto_conf_directory(in), "-c",
                      instance_text(in, "config_file=%s", path)),
                 CHECK_MS);

    unlink(path);
    if (result.has_succeeded)
        return NULL;
    if (strstr(result.output, "new.conf") != NULL)
        refused_digest = digest;
    snprintf(refusal, sizeof refusal, "%s", explain_config_error(in, result.output, text));
    return refusal;
}

static const char *compose_settings(struct instance *in, const struct node_settings *own)
{
    const char *listen = node_files_listen_addresses(in, own);
    const char *text = instance_text(
        in, SETTINGS_HEADING "%s%s%s", defaults,
        in->database.major >= FAILOVER_SLOTS_MAJOR ? "include_if_exists 'capture.conf'\n" : "",
        own->lines);

    if (strcmp(listen, own->listen_addresses) != 0)
        text = instance_text(in, "%slisten_addresses = %s # as before on this node\n", text,
                             given_quote(listen[0] != '\0' ? listen : "*", &in->arena));
    text = instance_text(in, "%swal_log_hints = on\n", text);
    for (const char **item = instance_get_list_property(in, "Settings"); *item != NULL; item++)
        if (!given_setting_is(*item, "restore_command"))
            text = instance_text(in, "%s%.*s = %s # the property Settings\n", text,
                                 (int)given_setting_name_length(*item), *item,
                                 given_quote(given_item_value(*item, &in->arena), &in->arena));
    return instance_text(in,
                         "%sinclude_if_exists 'login.conf'\ninclude_if_exists 'archive.conf'\n"
                         "include_if_exists '" SPOOL_SETTINGS "'\ninclude 'role.conf'\n",
                         text);
}

/* The server logs each missing file whenever it reads its settings. */
static void create_included_files(struct instance *in)
{
    static const char *const names[] = {"retention.conf", "capture.conf", "archive.conf",
                                        "login.conf", SPOOL_SETTINGS};

    for (size_t i = 0; i < COUNT(names); i++)
        if (access(work_path(in, names[i]), F_OK) != 0)
            settings_write(in, names[i], "", &(bool){false});
}

const char *settings_update(struct instance *in, bool *ret_changed)
{
    create_included_files(in);
    const struct node_settings own = node_files_read_settings(in);
    const char *old = instance_read_file(in, work_path(in, "postgresql.conf"));
    const char *fault = undo_alter_system(in, ret_changed);

    if (fault != NULL || own.fault != NULL)
        return fault != NULL ? fault : own.fault;
    const char *text = compose_settings(in, &own);

    if (old == NULL || strcmp(old, text) != 0)
        fault = validate_settings(in, text);
    return fault != NULL ? fault : settings_write(in, "postgresql.conf", text, ret_changed);
}

/* ---------------------------------------------------------------- recovery */

const char *settings_restore_command(struct instance *in)
{
    const char *command = settings_given_value(in, "restore_command");

    if (command != NULL)
        return command;
    command = node_files_read_settings(in).restore_command;
    if (command[0] == '\0')
        command = instance_read_file(in, work_path(in, FOUND_RESTORE_COMMAND));
    return command != NULL ? command : "";
}

const char *settings_restore_command_up_to(struct instance *in, uint64_t timeline)
{
    const char *command = settings_restore_command(in);

    /* The name of each file begins with its timeline. A skipped timeline has a placeholder
     * (timelines.h). Some exit statuses would stop the server. */
    return command[0] == '\0' ? ""
                              : instance_text(in,
                                              "[ $((0x$(printf %%%%.8s %%f))) -le %" PRIu64
                                              " ] && ! grep -qs '^#' pg_wal/$(printf %%%%.8s "
                                              "%%f).history && (%s\n) || exit 1",
                                              timeline, command);
}

bool settings_have_recovery_target(struct instance *in)
{
    static const char *const endings[] = {"", "_lsn", "_name", "_time", "_xid"};
    const char *automatic = instance_read_file(in, auto_conf_path(in));
    const char *text = instance_text(in, "%s%s", node_files_read_settings(in).lines,
                                     automatic != NULL ? automatic : "");

    for (size_t i = 0; i < COUNT(endings) && in->database.is_prepared; i++) {
        const char *value =
            find_value(in, text, instance_text(in, RECOVERY_TARGET "%s", endings[i]));

        if (value != NULL && value[0] != '\0')
            return true;
    }
    return false;
}

/* --------------------------------------------------------------- role.conf */

const char *settings_standby_conf(struct instance *in, struct upstream upstream)
{
    bool streams = upstream.conninfo != NULL;
    /* Require a nonexistent synchronous standby, so that a manually promoted server cannot commit.
     * Without a source, retry fetching WAL rarely: each attempt logs a line. */
    const char *text =
        instance_text(in,
                      SETTINGS_HEADING "# timeline %" PRIu64 "\nprimary_conninfo = %s\n"
                                       "wal_retrieve_retry_interval = %s\n"
                                       "synchronous_standby_names = '%s'\n",
                      streams ? in->view.record.timeline : 0,
                      given_quote(streams ? upstream.conninfo : "", &in->arena),
                      upstream.uses_archive ? "1s"
                      : streams             ? "200ms"
                                            : "1min",
                      standbys_format(&in->view, (struct standbys){.quorum = 1}, &in->arena));

    if (upstream.slot != NULL)
        text = instance_text(in, "%sprimary_slot_name = '%s'\n", text, upstream.slot);
    else if (in->database.major >= FAILOVER_SLOTS_MAJOR) /* Without a slot it only logs errors. */
        text = instance_text(in, "%ssync_replication_slots = off\n", text);
    if (upstream.uses_archive)
        text = instance_text(
            in, "%srestore_command = %s\n", text,
            given_quote(settings_restore_command_up_to(in, in->view.record.timeline), &in->arena));
    return text;
}

const char *settings_primary_conf(struct instance *in, struct standbys setting)
{
    return instance_text(in, SETTINGS_HEADING "synchronous_standby_names = '%s'\n",
                         standbys_format(&in->view, setting, &in->arena));
}

/* ---------------------------------------------------------------- the start */

static uint64_t configured_limit(struct instance *in, const struct limit *limit)
{
    const char *value = settings_configured_value(in, limit->name);

    return value != NULL ? strtoull(value, NULL, 0) : limit->preset;
}

/* A standby refuses to start if max_connections or the like is below its primary's last value. */
static const char *const *add_limit_options(struct instance *in, const char *const *options)
{
    const char *control = directory_run_pg_controldata(in);

    for (const struct limit *l = settings_limits; l < settings_limits + LIMIT_COUNT; l++) {
        uint64_t needed = strtoull(controldata_field(control, l->label), NULL, 10);

        if (needed > configured_limit(in, l))
            options = argv_join(in, options,
                                ARGV("-c", instance_text(in, "%s=%" PRIu64, l->name, needed)));
    }
    return options;
}

/* Get the options by which the driver can log in. Only the command line overrides ALTER SYSTEM.
 * login.conf repeats them, or the server would complain of the user's values at each reload. */
static const char *const *prepare_login_options(struct instance *in)
{
    const char *sockets = sockets_prepare_start(in), *maps = work_path(in, "pg_ident.conf");

    settings_write(in, "login.conf",
                   instance_text(in,
                                 SETTINGS_HEADING "unix_socket_directories = %s\nident_file = %s\n",
                                 given_quote(sockets, &in->arena), given_quote(maps, &in->arena)),
                   &(bool){false});
    return argv_join(in, ARGV("-c", instance_text(in, "unix_socket_directories=%s", sockets)),
                     ARGV("-c", instance_text(in, "ident_file=%s", maps)));
}

const char *settings_prepare_start(struct instance *in, const char *role, const char *const **ret)
{
    const char *conf = work_path(in, "postgresql.conf"), *rules = work_path(in, "pg_hba.conf");
    bool changed = false;
    const char *fault = settings_write(in, "role.conf", role, &changed);

    if (fault == NULL)
        fault = access_prepare_start(in);
    if (fault != NULL)
        return fault;
    fault = settings_update(in, &changed);
    /* Go on with an earlier good file, unless that could lack the target of a recovery. */
    if (fault != NULL && (access(conf, F_OK) != 0 || in->database.is_prepared))
        return fault;
    *ret = argv_join(in, argv_join(in, ARGV("postgres", "-D", in->data), prepare_login_options(in)),
                     ARGV("-c", instance_text(in, "config_file=%s", conf), "-c",
                          instance_text(in, "hba_file=%s", rules), "-p",
                          instance_text(in, "%" PRIu32, driver_number(in->d, "Port"))));
    if (in->database.is_standby)
        *ret = add_limit_options(in, *ret);
    return NULL;
}

void settings_record_start_result(struct instance *in, bool has_answered)
{
    const char *tried = instance_read_file(in, work_path(in, "postgresql.conf"));
    const char *good = instance_read_file(in, work_path(in, "started.conf"));
    bool changed = false;

    if (tried != NULL && has_answered)
        settings_write(in, "started.conf", tried, &changed);
    else if (tried != NULL && good != NULL && strcmp(tried, good) != 0 &&
             settings_write(in, "refused.conf", tried, &changed) == NULL)
        settings_write(in, "postgresql.conf", good, &changed);
}

void settings_forget_refusal(struct instance *in)
{
    unlink(work_path(in, "refused.conf"));
}

void settings_record_reload(struct instance *in, const char *held)
{
    static uint64_t last_digest;
    const char *text = instance_read_file(in, work_path(in, "postgresql.conf"));
    uint64_t digest = text != NULL ? digest_bytes(text, strlen(text)) : 0;

    if (text != NULL && digest == last_digest)
        settings_write(in, "started.conf", instance_text(in, "%s%s", text, held), &(bool){false});
    last_digest = digest;
}
