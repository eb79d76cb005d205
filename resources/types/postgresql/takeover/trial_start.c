#include "resources/types/postgresql/takeover/trial_start.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/types/postgresql/config/access.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/takeover/findings.h"
#include "resources/types/postgresql/takeover/old_server.h"
#include "resources/types/postgresql/tool.h"

enum {
    START_MS = 8000,
    CONTROL_BYTES = 512, /* The rest of the control file is padding. */
    CONTROL_FILE_BYTES_MAX = 1 << 20,
    RULE_WORDS_SHOWN = 4, /* The options of a rule, which may have passwords, come later. */
};

/* --------------------------------------------------------------- the directory */

static const char *trial_path(struct instance *in, const char *name)
{
    return instance_text(in, "%s/%s", in->trial_data, name);
}

static void write_trial_file(struct instance *in, const char *name, const void *data, size_t len)
{
    (void)file_replace(trial_path(in, name), data, len,
                       (struct file_options){.suffix = ".new", .durability = FILE_SYNC_NOTHING});
}

bool trial_open(struct instance *in)
{
    /* The postmaster needs the first of these, and libraries that it loads may use the others. */
    static const char *const needed[] = {"",     "global",  "pg_notify",  "pg_dynshmem",
                                         "base", "pg_stat", "pg_stat_tmp"};
    const char *altered =
        instance_read_file(in, instance_text(in, "%s/postgresql.auto.conf", in->data));
    const char *top = mkdtemp(arena_strdup(&in->d->arena, "/tmp/holdfast-plan-XXXXXX"));

    if (top == NULL)
        return false;
    in->work = top;
    in->trial_data = arena_printf(&in->d->arena, "%s/data", top);
    for (size_t i = 0; i < COUNT(needed); i++)
        mkdir(trial_path(in, needed[i]), 0700);
    altered = altered != NULL ? altered : "";
    write_trial_file(in, "postgresql.auto.conf", altered, strlen(altered));
    return true;
}

void trial_close(struct instance *in)
{
    if (in->trial_data != NULL)
        tool_run(in, ARGV("/bin/rm", "-rf", in->work), START_MS);
}

const char *trial_encode_control_file(struct instance *in)
{
    char *text = arena_alloc(&in->arena, 2 * CONTROL_BYTES + 1);
    [[gnu::cleanup(bytes_release)]] struct bytes control = BYTES_INIT;

    if (file_load(instance_text(in, "%s/global/pg_control", in->data), O_NONBLOCK,
                  CONTROL_FILE_BYTES_MAX, &control))
        for (size_t i = 0; i < MIN(control.len, CONTROL_BYTES); i++)
            snprintf(text + 2 * i, 3, "%02x", control.data[i]);
    return text;
}

static void write_database_stub(struct instance *in, const char *control)
{
    const char *version = instance_text(in, "%" PRIu64 "\n", in->database.major);
    uint8_t decoded[CONTROL_BYTES] = {0};

    for (size_t i = 0; i < MIN(strlen(control) / 2, CONTROL_BYTES); i++)
        decoded[i] = (uint8_t)strtoul((char[]){control[2 * i], control[2 * i + 1], '\0'}, NULL, 16);
    write_trial_file(in, "global/pg_control", decoded, sizeof decoded);
    write_trial_file(in, "PG_VERSION", version, strlen(version));
}

void trial_pretend_clone(struct instance *in, const char *settings)
{
    in->data = in->trial_data;
    write_trial_file(in, "postgresql.conf", settings, strlen(settings));
}

/* ----------------------------------------------------------- the configuration */

const char *trial_prepare(struct instance *in)
{
    const char *fault = settings_prepare_start(in, "", &(const char *const *){NULL});

    /* Without this file, the settings of the driver's login show the user's values. */
    settings_write(in, "login.conf", "", &(bool){false});
    return fault != NULL ? fault : access_write_unchecked(in);
}

static const char *const *configuration_options(struct instance *in)
{
    return argv_join(in, ARGV("-D", in->trial_data),
                     ARGV("-c", instance_text(in, "data_directory=%s", in->trial_data), "-c",
                          instance_text(in, "config_file=%s", work_path(in, "postgresql.conf"))));
}

const char *trial_setting(struct instance *in, const char *name)
{
    return setting_for_options(in, configuration_options(in), name);
}

/* -------------------------------------------------------------------- the start */

/* The real server finds a relative TLS file in its data directory. A clone gets the primary's. */
static const char *const *add_tls_paths(struct instance *in, const char *const *argv)
{
    static const struct {
        const char *name, *preset;
    } files[] = {{"ssl_cert_file", "server.crt"},
                 {"ssl_key_file", "server.key"},
                 {"ssl_ca_file", ""},
                 {"ssl_crl_file", ""},
                 {"ssl_crl_dir", ""},
                 {"ssl_dh_params_file", ""}};
    bool is_clone = in->data == in->trial_data;

    for (size_t i = 0; i < COUNT(files); i++) {
        const char *path = settings_configured_value(in, files[i].name);

        path = path != NULL ? path : files[i].preset;
        if (path[0] == '/' || path[0] == '\0')
            continue;
        const char *option = !is_clone
                                 ? instance_text(in, "%s=%s/%s", files[i].name, in->data, path)
                             : files[i].preset[0] != '\0' ? "ssl=off"
                                                          : instance_text(in, "%s=", files[i].name);

        argv = argv_join(in, argv, ARGV("-c", option));
    }
    return argv;
}

static const char *const *add_confinement(struct instance *in, const char *const *argv)
{
    static const char *const settings[] = {
        /* The trial must not use what the running server uses. */
        "listen_addresses=", "external_pid_file=", "logging_collector=off", "archive_mode=off",
        "shared_buffers=16MB", "huge_pages=off",
        /* The log must have a known form. */
        "log_destination=stderr", "log_line_prefix=", "log_min_messages=log", "lc_messages=C",
        "log_error_verbosity=default"};

    for (size_t i = 0; i < COUNT(settings); i++)
        argv = argv_join(in, argv, ARGV("-c", settings[i]));
    return argv_join(in, argv, ARGV("-k", in->work));
}

/* Get the beginning of the line of `path` whose number is in the log's text `place`. */
static const char *quote_rule(struct instance *in, const char *path, const char *place)
{
    const char *number = strstr(place, "line "), *line = NULL;
    char *rest = instance_read_file(in, path);

    for (long n = number != NULL ? strtol(number + strlen("line "), NULL, 10) : 0; n > 0; n--)
        line = next_line(&rest);
    const char *shown = "";

    for (unsigned i = 0; line != NULL && *line != '\0' && i < RULE_WORDS_SHOWN; i++) {
        size_t len = strcspn(line, " \t");

        shown = instance_text(in, "%s%s%.*s", shown, i > 0 ? " " : "", (int)len, line);
        line += len + strspn(line + len, " \t");
    }
    return shown;
}

/* PostgreSQL names the file of a wrong rule in its message, or in a line that follows it. After a
 * colon, the message may repeat a part of a password. */
static bool print_wrong_rule(struct instance *in, const char *line, const char *complaint)
{
    const char *rules = work_path(in, "pg_hba.conf"), *maps = work_path(in, "pg_ident.conf");
    const char *path = strstr(line, rules) != NULL ? rules : maps;
    const char *file = strstr(complaint, " in file \""), *colon = strstr(complaint, ": ");
    const char *end = file != NULL ? file : colon != NULL ? colon : strchr(complaint, '\0');

    if (strstr(line, path) == NULL || strstr(line, "line ") == NULL ||
        strstr(complaint, "cannot match because") != NULL)
        return false;
    finding_print(in, FINDING_OBSTACLE, "%s has a line that cannot be used (%.*s): correct `%s`",
                  path == rules ? "Access or pg_hba.conf" : "pg_ident.conf", (int)(end - complaint),
                  complaint, quote_rule(in, path, strstr(line, "line ")));
    return true;
}

static void print_complaints(struct instance *in, const char *log)
{
    char *rest = arena_strdup(&in->arena, log);
    const char *complaint = "", *fatal = NULL;
    bool has_wrong_rule = false;

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;) {
        if (text_starts_with(line, "LOG:  "))
            complaint = line + strlen("LOG:  ");
        if (text_starts_with(line, "FATAL:  ") && fatal == NULL)
            fatal = line + strlen("FATAL:  ");
        has_wrong_rule |= print_wrong_rule(in, line, complaint);
    }
    if (strstr(log, "startup process") != NULL || (has_wrong_rule && fatal != NULL))
        return;
    if (fatal != NULL)
        finding_print(
            in, FINDING_OBSTACLE,
            "PostgreSQL would not start: %s. Provide what it lacks, or correct its settings",
            fatal);
    else
        finding_print(in, FINDING_UNCHECKED,
                      "the trial of the libraries, TLS files and access rules has no result: %s",
                      tool_error_line(in, log));
}

void trial_start(struct instance *in, const char *control)
{
    const char *const *argv =
        argv_join(in, argv_join(in, ARGV("postgres"), configuration_options(in)),
                  ARGV("-c", instance_text(in, "hba_file=%s", work_path(in, "pg_hba.conf")), "-c",
                       instance_text(in, "ident_file=%s", work_path(in, "pg_ident.conf"))));

    write_database_stub(in, control);
    print_complaints(in,
                     tool_run(in, add_confinement(in, add_tls_paths(in, argv)), START_MS).output);
}
