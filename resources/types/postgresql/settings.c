#include "resources/types/postgresql/settings.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/file.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/tool.h"

#define HEADING \
    "# Holdfast writes this file. Change the resource's properties, or the node's own file.\n"
#define DEBIAN_DATA "/var/lib/postgresql/"

enum { CHECK_MS = 8000, INCLUDE_DEPTH_MAX = 10 };

const struct limit settings_limits[LIMIT_COUNT] = {
    {"max_connections", "max_connections setting", 100},
    {"max_worker_processes", "max_worker_processes setting", 8},
    {"max_wal_senders", "max_wal_senders setting", 10},
    {"max_prepared_transactions", "max_prepared_xacts setting", 0},
    {"max_locks_per_transaction", "max_locks_per_xact setting", 64},
};

/* Use wal_keep_size instead of replication slots, since it also applies on standbys. So a new
 * primary has the WAL that other standbys lack, and a former one the WAL that pg_rewind needs. */
static const char defaults[] = "wal_keep_size = 1GB\n"
                               "recovery_init_sync_method = syncfs\n"
                               "wal_receiver_status_interval = 1s\n"
                               "wal_receiver_timeout = 10s\n";
static const char required[] = "listen_addresses = '*'\n"
                               "wal_log_hints = on\n";

/* ------------------------------------------------------- the node's own files */

static bool line_sets_parameter(const char *line, const char *name)
{
    return given_setting_name_length(line) == strlen(name) &&
           strncasecmp(line, name, strlen(name)) == 0;
}

/* Get the value of a postgresql.conf line; the value must not contain a quote. */
static const char *parse_line_value(struct instance *in, const char *line)
{
    line += given_setting_name_length(line);
    line += strspn(line, " \t=");
    return *line == '\'' ? arena_strndup(&in->arena, line + 1, strcspn(line + 1, "'"))
                         : arena_strndup(&in->arena, line, strcspn(line, " \t\r#"));
}

/* Get the next line of `*rest` without its indentation, and cut it off; NULL after the last. */
static const char *next_line(char **rest)
{
    const char *line = strsep(rest, "\n");

    return line != NULL ? line + strspn(line, " \t\r") : NULL;
}

struct reading {
    struct bytes text;
    const char *access_file;
    const char *fault;
};

static void read_settings(struct instance *in, struct reading *r, const char *path, unsigned depth);

static void read_included_files(struct instance *in, struct reading *r, const char *line,
                                const char *from, unsigned depth)
{
    const char *path = parse_line_value(in, line);
    glob_t found;

    if (path[0] != '/')
        path = instance_text(in, "%s/%s", dirname(instance_text(in, "%s", from)), path);
    if (!line_sets_parameter(line, "include_dir")) {
        if (line_sets_parameter(line, "include") || access(path, F_OK) == 0)
            read_settings(in, r, path, depth);
    } else if (glob(instance_text(in, "%s/*.conf", path), 0, NULL, &found) == 0) {
        for (size_t i = 0; i < found.gl_pathc; i++)
            read_settings(in, r, found.gl_pathv[i], depth);
        globfree(&found);
    }
}

/* Append a configuration file and its includes, without comments and managed settings. */
static void read_settings(struct instance *in, struct reading *r, const char *path, unsigned depth)
{
    char *rest = depth <= INCLUDE_DEPTH_MAX ? instance_read_file(in, path) : NULL;

    if (rest == NULL)
        r->fault = instance_text(in, "%s cannot be read: %s", path,
                                 strerror(depth <= INCLUDE_DEPTH_MAX ? errno : ELOOP));
    for (const char *line = NULL; r->fault == NULL && (line = next_line(&rest)) != NULL;) {
        if (line_sets_parameter(line, "include") ||
            line_sets_parameter(line, "include_if_exists") ||
            line_sets_parameter(line, "include_dir"))
            read_included_files(in, r, line, path, depth + 1);
        else if (line_sets_parameter(line, "hba_file"))
            r->access_file = parse_line_value(in, line);
        else if (*line != '\0' && *line != '#' &&
                 !given_setting_is_managed(line, given_setting_name_length(line)))
            bytes_printf(&r->text, "%s # %s\n", line, path);
    }
}

/* Read the node's own postgresql.conf. The caller releases the member `text` of the result. */
static struct reading read_node_settings(struct instance *in)
{
    struct reading r = {.access_file = instance_text(in, "%s/pg_hba.conf", in->data)};
    const char *path = instance_text(in, "%s/postgresql.conf", in->data);

    if (access(path, F_OK) != 0 && strncmp(in->data, DEBIAN_DATA, strlen(DEBIAN_DATA)) == 0)
        path =
            instance_text(in, "/etc/postgresql/%s/postgresql.conf", in->data + strlen(DEBIAN_DATA));
    bytes_printf(&r.text, "%s%s", HEADING, defaults);
    if (access(path, F_OK) == 0)
        read_settings(in, &r, path, 0);
    return r;
}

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
    /* Skip fsync for role.conf: a failover waits for it, and each start writes it again. */
    return write_text_file(in, work_path(in, name), text,
                           strcmp(name, "role.conf") == 0 ? FILE_SYNC_NOTHING : FILE_SYNC_CONTENTS);
}

static const char **get_latest_list_property(struct instance *in, const char *name)
{
    return type_get_strings(in->d->type, in->d->newest, name, &in->arena);
}

static void append_setting(struct bytes *out, const char *item)
{
    size_t len = given_setting_name_length(item);

    bytes_printf(out, "%.*s = '", (int)len, item);
    for (const char *c = item + len + 1; *c != '\0'; c++)
        bytes_printf(out, "%.*s%c", *c == '\'' || *c == '\\', c, *c);
    bytes_printf(out, "' # the property Settings\n");
}

static bool setting_is_managed_by_cluster(struct instance *in, const char *line)
{
    size_t len = given_setting_name_length(line);

    for (const char **item = get_latest_list_property(in, "Settings"); *item != NULL; item++)
        if (len > 0 && strncasecmp(*item, line, len) == 0 && (*item)[len] == '=')
            return true;
    return given_setting_is_managed(line, len);
}

/* Settings from ALTER SYSTEM (postgresql.auto.conf) would override those of Holdfast. */
static const char *undo_alter_system(struct instance *in, bool *ret_changed)
{
    const char *path = instance_text(in, "%s/postgresql.auto.conf", in->data), *kept = "";
    char *rest = instance_read_file(in, path);
    bool has_dropped = false;

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;) {
        if (setting_is_managed_by_cluster(in, line)) {
            driver_log("removing %.*s from %s: Holdfast manages that setting",
                       (int)given_setting_name_length(line), line, path);
            has_dropped = *ret_changed = true;
        } else if (*line != '\0') {
            kept = instance_text(in, "%s%s\n", kept, line);
        }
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
        return instance_text(in, "PostgreSQL does not accept the line \"%s\"", line);
    return said != NULL ? arena_strndup(&in->arena, said + 6, strcspn(said + 6, "\n"))
                        : tool_error_line(in, output);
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
    const struct tool_result result = tool_run(in,
                                               ARGV("postgres", "-C", "port", "-D", in->data, "-c",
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

const char *settings_update(struct instance *in, bool *ret_changed)
{
    struct reading r = read_node_settings(in);
    const char *old = instance_read_file(in, work_path(in, "postgresql.conf"));
    const char *fault = undo_alter_system(in, ret_changed);

    bytes_printf(&r.text, "%s", required);
    for (const char **item = get_latest_list_property(in, "Settings"); *item != NULL; item++)
        append_setting(&r.text, *item);
    const char *text = instance_text(in, "%.*sinclude 'role.conf'\n", (int)r.text.len, r.text.data);

    bytes_release(&r.text);
    fault = fault != NULL ? fault : r.fault;
    if (fault == NULL && (old == NULL || strcmp(old, text) != 0))
        fault = validate_settings(in, text);
    return fault != NULL ? fault : settings_write(in, "postgresql.conf", text, ret_changed);
}

/* ------------------------------------------------------------- pg_hba.conf */

static const char *holdfast_access_rules(struct instance *in)
{
    return instance_text(in,
                         HEADING "local postgres \"%s\" peer\n"
                                 "host replication,postgres " REPLICATION_USER
                                 " all scram-sha-256\n",
                         in->user);
}

const char *settings_hba_text(struct instance *in)
{
    struct reading r = read_node_settings(in);
    const char *text = holdfast_access_rules(in), *file = instance_read_file(in, r.access_file);

    bytes_release(&r.text);
    if (r.fault != NULL) /* hba_file may be set in a file that could not be read. */
        return NULL;
    for (const char **item = get_latest_list_property(in, "Access"); *item != NULL; item++)
        text = instance_text(in, "%s%s\n", text, *item);
    return instance_text(in, "%s# %s\n%s", text, r.access_file, file != NULL ? file : "");
}

/* --------------------------------------------------------------- role.conf */

const char *settings_standby_conf(struct instance *in, const char *conninfo)
{
    /* Require a nonexistent synchronous standby, so that a manually promoted server cannot commit.
     * Without a primary, retry fetching WAL rarely: each attempt logs a line. */
    return instance_text(in,
                         HEADING "# timeline %" PRIu64 "\nprimary_conninfo = '%s'\n"
                                 "wal_retrieve_retry_interval = %s\n"
                                 "synchronous_standby_names = '%s'\n",
                         conninfo[0] != '\0' ? in->view.record.timeline : 0, conninfo,
                         conninfo[0] != '\0' ? "200ms" : "1min",
                         standbys_format(&in->view, (struct standbys){.quorum = 1}, &in->arena));
}

const char *settings_primary_conf(struct instance *in, struct standbys setting)
{
    return instance_text(in, HEADING "synchronous_standby_names = '%s'\n",
                         standbys_format(&in->view, setting, &in->arena));
}

const char *settings_conninfo(struct instance *in, const struct copy *copy, uint32_t timeout_ms)
{
    /* Keep the password out of the connection string, which the server writes to its log. */
    settings_write(in, "pgpass", instance_text(in, "*:*:*:" REPLICATION_USER ":%s\n", in->password),
                   &(bool){false});
    const char *file = "";

    for (const char *c = work_path(in, "pgpass"); *c != '\0'; c++)
        file = instance_text(in, "%s%s%c", file, *c == ' ' ? "\\" : "", *c);
    return instance_text(in,
                         "host=%s port=%" PRIu32 " user=" REPLICATION_USER " dbname=postgres "
                         "passfile=%s tcp_user_timeout=%" PRIu32
                         " keepalives_idle=1 keepalives_interval=1 gssencmode=disable",
                         copy->hosts, driver_number(in->d, "Port"), file, timeout_ms);
}

/* ---------------------------------------------------------------- the start */

static uint64_t configured_limit(struct instance *in, const struct limit *limit)
{
    const char *const files[] = {work_path(in, "postgresql.conf"),
                                 instance_text(in, "%s/postgresql.auto.conf", in->data)};
    uint64_t number = limit->preset;

    for (size_t i = 0; i < COUNT(files); i++) {
        char *rest = instance_read_file(in, files[i]);

        for (const char *line = NULL; (line = next_line(&rest)) != NULL;)
            if (line_sets_parameter(line, limit->name))
                number = strtoull(parse_line_value(in, line), NULL, 0);
    }
    return number;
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

const char *settings_prepare_start(struct instance *in, const char *role, const char *const **ret)
{
    const char *conf = work_path(in, "postgresql.conf"), *rules = work_path(in, "pg_hba.conf");
    bool changed = false;
    const char *fault = settings_write(in, "role.conf", role, &changed);

    if (fault == NULL && access(rules, F_OK) != 0)
        fault = settings_write(in, "pg_hba.conf", holdfast_access_rules(in), &changed);
    if (fault != NULL)
        return fault;
    fault = settings_update(in, &changed);
    if (fault != NULL && access(conf, F_OK) != 0) /* Fail only if there is no earlier good file. */
        return fault;
    *ret = argv_join(in, ARGV("postgres", "-D", in->data),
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
