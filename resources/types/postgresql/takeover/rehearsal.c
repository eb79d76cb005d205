#include "resources/types/postgresql/takeover/rehearsal.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/array.h"
#include "resources/driver/standby_question.h"
#include "resources/os/tcp_sockets.h"
#include "resources/schema/quote.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/takeover/changes.h"
#include "resources/types/postgresql/takeover/findings.h"
#include "resources/types/postgresql/takeover/objects.h"
#include "resources/types/postgresql/takeover/survey.h"
#include "resources/types/postgresql/takeover/trial_start.h"

/* Get the first other node that has `content`; NULL if there is none. */
static const struct survey *find_other(const struct instance *in, struct surveys all,
                                       enum content content)
{
    for (const struct survey *s = all.items; s < all.items + all.count; s++)
        if (s->content == content && strcmp(s->node, in->d->node) != 0)
            return s;
    return NULL;
}

/* ------------------------------------------------------------------ the port */

struct port_search {
    uint32_t port;
    bool is_used;
};

static void visit_socket(const struct tcp_socket *s, void *data)
{
    struct port_search *search = data;

    search->is_used |= s->is_listener && ntohs(s->kernel.id.idiag_sport) == search->port;
}

static void check_port(struct instance *in, const struct old_server *old)
{
    struct port_search search = {.port = driver_number(in->d, "Port")};

    if (old->pid == 0 || old->port != search.port)
        tcp_sockets_walk(true, visit_socket, &search);
    if (search.is_used)
        finding_print(in, FINDING_OBSTACLE,
                      "a program listens on the port %" PRIu32 ", and it is no server of %s: stop "
                      "it, or correct Port or DataDirectory",
                      search.port, in->data);
}

/* --------------------------------------------------------- a node without data */

static bool can_create(struct instance *in, const char *directory)
{
    char *path = arena_strdup(&in->arena, directory);

    while (access(path, F_OK) != 0 && errno == ENOENT && strlen(path) > 1)
        path = dirname(path);
    return eaccess(path, W_OK | X_OK) == 0;
}

static void check_paths_for_clone(struct instance *in, const struct survey *primary)
{
    char *files = arena_strdup(&in->arena, primary->outside);
    char *directories =
        instance_text(in, "%s%s", primary->tablespaces, driver_text(in->d, "WalDirectory"));

    for (const char *path = NULL; (path = strsep(&files, "\t")) != NULL;)
        if (path[0] != '\0' && eaccess(path, R_OK) != 0)
            finding_print(in, FINDING_OBSTACLE,
                          "the clone would lack %s, which the server on %s reads: move that file "
                          "into the data directory, or put it on each node",
                          path, primary->node);
    for (const char *path = NULL; (path = strsep(&directories, "\t")) != NULL;)
        if (path[0] != '\0' && !can_create(in, path))
            finding_print(
                in, FINDING_OBSTACLE,
                "the clone needs %s for a tablespace or its WAL: create that directory for %s",
                path, in->user);
}

/* The trial has no logging collector, which stops a start if it cannot open its file. */
static void check_log_directory(struct instance *in)
{
    const char *path = settings_configured_value(in, "log_directory");
    const char *collects =
        path != NULL && path[0] == '/' ? trial_setting(in, "logging_collector") : NULL;

    if (collects != NULL && strcmp(collects, "on") == 0 && eaccess(path, W_OK | X_OK) != 0 &&
        (errno != ENOENT || eaccess(dirname(arena_strdup(&in->arena, path)), W_OK | X_OK) != 0))
        finding_print(in, FINDING_OBSTACLE,
                      "PostgreSQL would not start, because it cannot write to its log_directory: "
                      "create %s for %s",
                      path, in->user);
}

/* The old manager may have made such files at each of its starts, so the next reboot would be the
 * first start without them. */
static void check_volatile_files(struct instance *in)
{
    static const struct {
        const char *name, *enabled_by;
    } files[] = {{"ssl_cert_file", "ssl"},      {"ssl_key_file", "ssl"},
                 {"ssl_ca_file", "ssl"},        {"ssl_crl_file", "ssl"},
                 {"ssl_dh_params_file", "ssl"}, {"log_directory", "logging_collector"}};
    const char *paths = "";

    for (size_t i = 0; i < COUNT(files); i++) {
        const char *path = settings_configured_value(in, files[i].name);
        struct statfs disk;

        if (path == NULL || path[0] != '/' || statfs(path, &disk) != 0 ||
            disk.f_type != TMPFS_MAGIC)
            continue;
        const char *is_used = trial_setting(in, files[i].enabled_by);

        if (is_used != NULL && strcmp(is_used, "on") == 0)
            paths = finding_append(in, paths, path);
    }
    if (paths[0] != '\0')
        finding_print(in, FINDING_CHANGE,
                      "a reboot removes %s, which the server needs to start: use a path on a disk, "
                      "unless something other than the old manager restores that at boot",
                      paths);
}

/* A refused line may have a password in any form, so only its name and its origin are kept. */
static const char *hide_refused_value(struct instance *in, const char *fault)
{
    char *text = arena_strdup(&in->arena, fault);

    message_reveal_quotes(text);
    const char *line = strstr(text, "the line: "), *origin = strrchr(text, '#');

    if (line == NULL)
        return text;
    line += strlen("the line: ");
    return instance_text(
        in, "%.*s = ... %s", (int)(line + given_setting_name_length(line) - text), text,
        origin != NULL && (origin[1] == ' ' &&
                           (origin[2] == '/' || strcmp(origin, "# the property Settings") == 0))
            ? origin
            : "");
}

static void try_start(struct instance *in, const char *control, struct old_server *old,
                      bool has_peers)
{
    const char *fault = trial_prepare(in);

    if (fault != NULL) {
        finding_print(in, FINDING_OBSTACLE, "the configuration cannot be used: %s",
                      hide_refused_value(in, fault));
        finding_print(in, FINDING_UNCHECKED,
                      "the libraries, TLS files, access rules and changes of settings were not "
                      "checked: correct the configuration, and plan again");
        return;
    }
    trial_start(in, control);
    check_log_directory(in);
    check_volatile_files(in);
    if (old != NULL)
        changes_print(in, old, has_peers);
}

static void rehearse_without_data(struct instance *in, struct surveys all)
{
    const struct survey *primary = find_other(in, all, CONTENT_PRIMARY);
    bool is_new = true;

    for (size_t i = 0; i < all.count; i++)
        is_new &= all.items[i].content == CONTENT_EMPTY;
    finding_print(in, FINDING_FOUND, "no database in %s%s", in->data,
                  is_new ? ", so a new one would be created"
                  : primary != NULL
                      ? instance_text(in, ", so that of %s would be cloned", primary->node)
                      : "");
    if (primary == NULL)
        return;
    const char *fault = directory_find_programs(in, primary->major);

    check_paths_for_clone(in, primary);
    if (fault != NULL) {
        finding_print(in, FINDING_OBSTACLE, "%s", fault);
        return;
    }
    in->database.major = primary->major;
    trial_pretend_clone(in, primary->settings);
    try_start(in, primary->control, NULL, true);
}

/* ------------------------------------------------------- a node with a database */

/* Each node checks its part of the conditions of may_become_first_primary() in rules.c. */
static void compare_with_other_nodes(struct instance *in, struct surveys all)
{
    const struct survey *primary = find_other(in, all, CONTENT_PRIMARY);
    bool is_standby = in->database.is_standby;

    if (find_other(in, all, CONTENT_COPY) != NULL || find_other(in, all, CONTENT_BACKUP) != NULL)
        finding_print(in, FINDING_UNCHECKED,
                      "another node has a restored backup or a copy of Holdfast, so this database "
                      "may be set aside");
    else if (primary == NULL && is_standby && find_other(in, all, CONTENT_UNKNOWN) == NULL)
        finding_print(in, FINDING_OBSTACLE,
                      "no node has the primary of this standby, so none would be promoted: "
                      "promote one, or add the primary's node");
    else if (primary != NULL && !is_standby)
        finding_print(in, FINDING_OBSTACLE,
                      "another node has a primary, too, so none would be promoted: move each data "
                      "directory aside but the right one");
    else if (primary != NULL && primary->system != in->database.system)
        finding_print(in, FINDING_OBSTACLE,
                      "%s holds a standby of another database than that of %s: move it aside, so "
                      "that Holdfast clones the primary",
                      in->data, primary->node);
    else if (primary != NULL && primary->timeline < in->database.timeline)
        finding_print(in, FINDING_OBSTACLE,
                      "the standby has a later timeline than the primary on %s, so none would be "
                      "promoted: move the outdated data directory aside",
                      primary->node);
}

static void log_in(struct instance *in, struct old_server *old)
{
    const char *fault = old->pid != 0 ? old_server_log_in(in, old) : NULL;

    if (old->pid == 0)
        finding_print(in, FINDING_UNCHECKED,
                      "the server is stopped, so its subscriptions and the settings of its roles "
                      "were not read");
    else if (fault != NULL)
        finding_print(in, FINDING_UNCHECKED,
                      "the subscriptions, the settings of roles and the settings in force were not "
                      "read, because the user %s cannot log in as a superuser (%s): admit it in "
                      "pg_hba.conf or by its ~/.pgpass, and plan again",
                      in->user, fault);
}

static void rehearse_with_database(struct instance *in, struct old_server *old, struct surveys all)
{
    const char *slots = "";

    for (size_t i = 0; i < all.count; i++)
        if (all.items[i].slot[0] != '\0')
            slots =
                instance_text(in, "%s%s%s", slots, slots[0] != '\0' ? " " : "", all.items[i].slot);
    finding_print(in, FINDING_FOUND, "a %s of PostgreSQL %" PRIu64 " %s",
                  in->database.is_standby ? "standby" : "primary", in->database.major,
                  old->pid != 0 ? "that runs, and must be stopped before the apply"
                                : "that is stopped");
    compare_with_other_nodes(in, all);
    log_in(in, old);
    try_start(in, trial_encode_control_file(in), old, all.count > 1);
    objects_print(in, old, slots);
    sql_close(&old->session);
}

static void rehearse(struct instance *in, struct old_server *old)
{
    enum content content = survey_classify(in, old);

    check_port(in, old);
    VALUE_EACH (other, value_get(in->d->question, "surveys"))
        if (content != CONTENT_COPY && value_get(other, "output") == NULL)
            finding_print(in, FINDING_UNCHECKED,
                          "the data was not compared with that of %s, for whose copy the first "
                          "promotion would wait",
                          value_text(other, "node"));
    if (content == CONTENT_EMPTY)
        rehearse_without_data(in, surveys_read(in));
    else if (content == CONTENT_COPY)
        finding_print(in, FINDING_FOUND, "a copy that Holdfast has run before");
    else if (content == CONTENT_BACKUP)
        finding_print(in, FINDING_FOUND, "a restored backup, whose recovery only a start can try");
    else
        rehearse_with_database(in, old, surveys_read(in));
}

void rehearsal_run(struct instance *in, const char *fault)
{
    bool is_survey = value_is_str(value_get(in->d->question, "task"), STANDBY_TASK_SURVEY);
    const char *of_data = in->data != NULL ? directory_inspect_database(in) : NULL;

    if (!is_survey && fault != NULL)
        finding_print(in, FINDING_OBSTACLE, "%s", fault);
    if (!is_survey && of_data != NULL)
        finding_print(in, FINDING_OBSTACLE, "%s", of_data);
    if (in->data == NULL || of_data != NULL)
        return;
    struct old_server old = old_server_find(in);

    if (!trial_open(in))
        finding_print(in, FINDING_UNCHECKED,
                      "nothing was tried, because %s cannot write to /tmp: %s", in->user,
                      strerror(errno));
    else if (is_survey)
        survey_print(in, &old);
    else
        rehearse(in, &old);
    trial_close(in);
}
