#include "resources/types/postgresql/takeover/changes.h"

#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/takeover/findings.h"
#include "resources/types/postgresql/takeover/overridden_rules.h"
#include "resources/types/postgresql/takeover/trial_start.h"

enum { ENVIRONMENT_BYTES_MAX = 1 << 20 };

/* ------------------------------------------------------------ single settings */

/* A setting is left out if it differs by design, is harmless, or has a finding of its own. */
static bool is_left_out(const char *name)
{
    return given_setting_is_managed(name, strlen(name)) ||
           name_is_in_list(name, "listen_addresses ident_file restore_command external_pid_file "
                                 "cluster_name log_min_messages");
}

/* A command or the setting of an extension may have a password in any form. */
static bool is_private(const char *name)
{
    return strchr(name, '.') != NULL || strstr(name, "_command") != NULL;
}

struct old_value {
    const char *base;  /* In base units. */
    const char *shown; /* As people write it. */
    bool is_of_command_line;
};

static void compare_setting(struct instance *in, const char *name, struct old_value old)
{
    const char *written = settings_configured_value(in, name);

    if (is_left_out(name) || old.base == NULL ||
        (written != NULL && (strcmp(written, old.base) == 0 || strcmp(written, old.shown) == 0)))
        return;
    const char *value = trial_setting(in, name);
    bool is_given = settings_given_value(in, name) != NULL;

    /* PostgreSQL cannot compute the setting of an extension without loading that. */
    if (strchr(name, '.') != NULL ? written != NULL && !is_given && !old.is_of_command_line
                                  : value == NULL || strcmp(value, old.base) == 0)
        return;
    const char *values =
        is_private(name)
            ? ""
            : instance_text(in, " from %s to %s", given_quote(old.shown, &in->arena),
                            given_quote(written != NULL ? written : value, &in->arena));

    finding_print(
        in, FINDING_CHANGE, "%s changes%s, %s", name, values,
        is_given ? "as Settings says"
        : old.is_of_command_line
            ? "because only the old command line has it: put it into Settings to keep it"
            : "because the files that Holdfast reads differ: put it into Settings to keep it");
}

/* The session's own settings hide the server's, and a default of Holdfast replaces PostgreSQL's by
 * design. So a setting that has its default counts only if the user's lines have it now. */
static bool compare_running_settings(struct instance *in, struct old_server *old,
                                     const struct node_settings *own)
{
    const struct session *s = old_server_query(
        in, old,
        "SELECT name, reset_val, current_setting(name) AS shown, source FROM pg_settings WHERE "
        "context <> 'internal' AND (source IN ('default', 'configuration file', 'command line') OR "
        "source = 'environment variable' AND name <> 'max_stack_depth') ORDER BY name",
        "the server's settings");
    const char *lines = instance_text(in, "\n%s", own->lines);

    for (int row = 0; s != NULL && row < PQntuples(s->result); row++) {
        const char *name = sql_text(s, row, "name"), *source = sql_text(s, row, "source");
        const char *line = strcasestr(lines, instance_text(in, "\n%s", name));

        if (strcmp(source, "default") != 0 || settings_given_value(in, name) != NULL ||
            settings_altered_value(in, name) != NULL ||
            (line != NULL && given_setting_is(line + 1, name)))
            compare_setting(in, name,
                            (struct old_value){sql_text(s, row, "reset_val"),
                                               sql_text(s, row, "shown"),
                                               strcmp(source, "command line") == 0});
    }
    return s != NULL;
}

static void compare_recorded_setting(struct instance *in, const struct old_server *old,
                                     const char *assignment, bool is_of_command_line)
{
    char *name = arena_strndup(&in->arena, assignment, strcspn(assignment, "="));

    for (char *dash = name; (dash = strchr(dash, '-')) != NULL;)
        *dash = '_';
    if (is_left_out(name) || (is_of_command_line && settings_given_value(in, name) != NULL))
        return;
    const char *value = old_server_setting(in, old, name);

    compare_setting(in, name, (struct old_value){value, value, is_of_command_line});
}

/* Return whether an item of Settings says just what the old server has taken from its files. */
static bool repeats_files(struct instance *in, const struct old_server *old,
                          const struct node_settings *own, const char *item)
{
    const char *name = arena_strndup(&in->arena, item, given_setting_name_length(item));
    const char *value = NULL;
    char *rest = arena_strdup(&in->arena, own->lines);

    for (const char *const *word = old->options; *word != NULL; word++)
        if (given_setting_is(*word + strspn(*word, "-"), name))
            return false;
    for (const char *line = NULL; (line = next_line(&rest)) != NULL;)
        if (given_setting_is(line, name))
            value = given_line_value(line, &in->arena);
    return value != NULL && settings_altered_value(in, name) == NULL &&
           strcmp(value, given_item_value(item, &in->arena)) == 0;
}

/* Without a session, only the last command line and Settings can be seen to make a difference. Each
 * comparison starts PostgreSQL twice, and `apply` waits for that while the database is down. */
static void compare_recorded_settings(struct instance *in, const struct old_server *old,
                                      const struct node_settings *own)
{
    for (const char *const *word = old->options; *word != NULL; word++)
        if (text_starts_with(*word, "--") || (strcmp(*word, "-c") == 0 && word[1] != NULL))
            compare_recorded_setting(in, old, (*word)[1] == '-' ? *word + 2 : word[1], true);
    for (const char **item = instance_get_list_property(in, "Settings"); *item != NULL; item++)
        if (!repeats_files(in, old, own, *item))
            compare_recorded_setting(in, old, *item, false);
}

/* ------------------------------------------------------------------- clients */

static const char *old_value(struct instance *in, struct old_server *old, const char *name)
{
    const struct session *s =
        old->is_logged_in
            ? old_server_query(in, old,
                               instance_text(in, "SELECT current_setting('%s') AS v", name), name)
            : NULL;

    return s != NULL ? arena_strdup(&in->arena, sql_text(s, 0, "v"))
                     : old_server_setting(in, old, name);
}

static bool is_only_local(struct instance *in, const char *addresses)
{
    char *rest = arena_strdup(&in->arena, addresses);

    for (const char *one = NULL; (one = strsep(&rest, ", ")) != NULL;)
        if (one[0] != '\0' && !text_starts_with(one, "127.") &&
            !name_is_in_list(one, "localhost ::1"))
            return false;
    return true;
}

static void compare_listen_addresses(struct instance *in, struct old_server *old, bool has_peers)
{
    const char *before = old_value(in, old, "listen_addresses");
    const char *after = settings_configured_value(in, "listen_addresses");

    if (after == NULL)
        return;
    if (has_peers && is_only_local(in, after))
        finding_print(in, FINDING_OBSTACLE,
                      "listen_addresses is '%s', so no other copy could connect: put "
                      "listen_addresses=* into Settings",
                      after);
    else if (!listen_addresses_has_wildcard(after) &&
             settings_given_value(in, "listen_addresses") == NULL)
        finding_print(in, FINDING_CHANGE,
                      "the server would go on listening only on '%s', and on no other floating "
                      "IP: put listen_addresses=* into Settings",
                      after);
    else if (before != NULL && listen_addresses_has_wildcard(after) &&
             !listen_addresses_has_wildcard(before))
        finding_print(in, FINDING_CHANGE, "listen_addresses widens to all addresses of the node");
    else if (before != NULL && !listen_addresses_has_wildcard(after) && strcmp(before, after) != 0)
        finding_print(in, FINDING_CHANGE,
                      "listen_addresses changes from '%s' to '%s', as Settings says", before,
                      after);
}

static void compare_port(struct instance *in, const struct old_server *old)
{
    const char *recorded = old->pid == 0 ? old_server_setting(in, old, "port") : NULL;
    uint32_t port = recorded != NULL ? (uint32_t)strtoul(recorded, NULL, 10) : old->port;

    if (port != 0 && port != driver_number(in->d, "Port"))
        finding_print(in, FINDING_OBSTACLE,
                      "the server has the port %" PRIu32 ", but Port is %" PRIu32
                      ", so its clients would be refused: set Port = %" PRIu32,
                      port, driver_number(in->d, "Port"), port);
}

static void compare_replication(struct instance *in, struct old_server *old, bool has_peers)
{
    const char *names =
        in->database.is_standby ? NULL : old_value(in, old, "synchronous_standby_names");
    bool waits = has_peers && driver_number(in->d, "Replication") != REPLICATION_ASYNCHRONOUS;
    const char *tls = conninfo_requires_tls(in) ? trial_setting(in, "ssl") : NULL;
    const char *delay = settings_configured_value(in, "recovery_min_apply_delay");
    const char *level = has_peers ? trial_setting(in, "wal_level") : NULL;
    const char *senders = has_peers ? trial_setting(in, "max_wal_senders") : NULL;

    if (names != NULL && names[0] != '\0')
        finding_print(in, FINDING_CHANGE,
                      "synchronous_standby_names is %s now; commits would wait %s",
                      given_quote(names, &in->arena),
                      waits ? "for the other copies instead" : "for no standby");
    else if (names != NULL && waits)
        finding_print(in, FINDING_CHANGE,
                      "commits would begin to wait for a standby, so that a failover loses none");
    if (delay != NULL && strtol(delay, NULL, 10) != 0)
        finding_print(in, FINDING_CHANGE,
                      "recovery_min_apply_delay would keep this copy from replicating after a "
                      "restart or failover: run a delayed standby outside the set");
    if (tls != NULL && strcmp(tls, "on") != 0)
        finding_print(in, FINDING_OBSTACLE,
                      "ReplicationOptions requires TLS, which the server lacks: set ssl=on");
    if ((level != NULL && strcmp(level, "minimal") == 0) ||
        (senders != NULL && strcmp(senders, "0") == 0))
        finding_print(in, FINDING_OBSTACLE,
                      "no standby could stream from the server: put wal_level=replica and "
                      "max_wal_senders=10 into Settings");
}

/* --------------------------------------------------------------------- files */

/* Get the lines of a file that are neither empty nor comments. */
static const char *read_entries(struct instance *in, const char *path)
{
    char *rest = instance_read_file(in, path);
    const char *entries = "";

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;)
        if (line[0] != '\0' && line[0] != '#')
            entries = instance_text(in, "%s%s\n", entries, line);
    return entries;
}

static void compare_file(struct instance *in, struct old_server *old, const char *setting,
                         const char *path)
{
    const char *before = old_value(in, old, setting);

    if (before != NULL && path != NULL && read_entries(in, before)[0] != '\0' &&
        strcmp(read_entries(in, before), read_entries(in, path)) != 0)
        finding_print(in, FINDING_CHANGE,
                      "%s changes from %s to %s, which has other entries: copy the first file to "
                      "the second",
                      setting, before, path);
}

static void compare_files(struct instance *in, struct old_server *old,
                          const struct node_settings *own)
{
    const char *maps = NULL, *before = old->is_logged_in ? NULL : old_value(in, old, "config_file");

    if (before != NULL && !file_is_same(before, own->settings_file) &&
        strcmp(read_entries(in, before), read_entries(in, own->settings_file)) != 0)
        finding_print(in, FINDING_UNCHECKED,
                      "the settings were not compared with %s, which Holdfast does not read",
                      before);
    compare_file(in, old, "hba_file", own->access_file);
    if (own->access_file != NULL)
        overridden_rules_print(in, old, read_entries(in, own->access_file));
    node_files_read_maps(in, &maps, &(const char *){NULL});
    compare_file(in, old, "ident_file", maps);
}

/* ------------------------------------------------------------------ commands */

static const char *find_manager_in(const char *command)
{
    static const char *const managers[] = {"patroni",   "repmgr",        "pg_autoctl",
                                           "stolonctl", "crm_attribute", "crm_resource"};

    for (size_t i = 0; i < COUNT(managers); i++) {
        for (const char *at = command; (at = strstr(at, managers[i])) != NULL; at++) {
            size_t word = strcspn(at, " \t;&|'\"");

            /* The name of a directory, a stanza or a file of settings is no program. */
            if ((at == command || strchr(" /;&|(", at[-1]) != NULL) && strcspn(at, "/.") >= word)
                return managers[i];
        }
    }
    return NULL;
}

/* Get the variables of the old server that the driver lacks, and that are not those of any login
 * or unit. An archive tool often has its credentials there. */
static const char *list_lost_variables(struct instance *in, pid_t pid)
{
    static const char common[] =
        "HOME PWD OLDPWD SHELL SHLVL USER LOGNAME MAIL TERM LANG LANGUAGE LS_COLORS _ HOSTNAME "
        "INVOCATION_ID JOURNAL_STREAM NOTIFY_SOCKET RUNTIME_DIRECTORY PGDATA PGLOCALEDIR "
        "PGSYSCONFDIR PG_GRANDPARENT_PID PG_OOM_ADJUST_FILE PG_OOM_ADJUST_VALUE";
    static const char *const families[] = {
        "LC_", "XDG_", "SUDO_", "SSH_", "SYSTEMD_", "DBUS_", "MEMORY_PRESSURE_", "PATRONI_"};
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    const char *lost = "";

    (void)file_load(instance_text(in, "/proc/%d/environ", pid), 0, ENVIRONMENT_BYTES_MAX, &all);
    bytes_append(&all, "", 1);
    for (size_t at = 0; at < all.len; at += strlen((char *)all.data + at) + 1) {
        const char *item = (char *)all.data + at;
        const char *name = arena_strndup(&in->arena, item, strcspn(item, "="));
        bool is_lost =
            strchr(item, '=') != NULL && getenv(name) == NULL && !name_is_in_list(name, common);

        for (size_t i = 0; i < COUNT(families); i++)
            is_lost &= !text_starts_with(name, families[i]);
        lost = is_lost ? finding_append(in, lost, name) : lost;
    }
    return lost;
}

static void review_commands(struct instance *in, const struct old_server *old)
{
    static const char *const names[] = {"archive_command", "restore_command",
                                        "archive_cleanup_command", "recovery_end_command",
                                        "ssl_passphrase_command"};
    bool has_commands = false;

    for (size_t i = 0; i < COUNT(names); i++) {
        const char *command = strcmp(names[i], "restore_command") == 0
                                  ? settings_restore_command(in)
                                  : settings_configured_value(in, names[i]);
        const char *manager = command != NULL ? find_manager_in(command) : NULL;

        has_commands |= command != NULL && command[0] != '\0';
        if (manager != NULL)
            finding_print(in, FINDING_CHANGE,
                          "%s calls a program of %s, which would no longer manage the server: "
                          "put another command into Settings",
                          names[i], manager);
    }
    const char *lost = has_commands && old->pid != 0 ? list_lost_variables(in, old->pid) : "";

    if (lost[0] != '\0')
        finding_print(in, FINDING_CHANGE,
                      "the server's commands would lose the environment variables %s: if a "
                      "command needs one, set it in that command",
                      lost);
}

static void compare_programs(struct instance *in, const struct old_server *old)
{
    const char *directory = dirname(arena_strdup(&in->arena, old->program));

    if (access(old->program, F_OK) == 0 &&
        !file_is_same(old->program, instance_text(in, "%s/postgres", in->bin)))
        finding_print(
            in, FINDING_CHANGE,
            "the server would run from %s, and no longer from %s: set BinDirectory to keep "
            "its programs and extensions",
            in->bin, directory);
}

void changes_print(struct instance *in, struct old_server *old, bool has_peers)
{
    const struct node_settings own = node_files_read_settings(in);

    compare_port(in, old);
    compare_programs(in, old);
    compare_listen_addresses(in, old, has_peers);
    compare_replication(in, old, has_peers);
    if (!old->is_logged_in || !compare_running_settings(in, old, &own))
        compare_recorded_settings(in, old, &own);
    compare_files(in, old, &own);
    review_commands(in, old);
}
