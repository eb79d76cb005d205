#include "resources/types/postgresql/takeover/old_server.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/types/postgresql/config/sockets.h"
#include "resources/types/postgresql/config/superuser.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/takeover/findings.h"
#include "resources/types/postgresql/tool.h"

enum { ANSWER_MS = 3000 };

/* ------------------------------------------------------------------ its files */

/* postmaster.opts has the program, and then each argument in double quotes, without escapes. */
static const char *const *read_options(struct instance *in, const char *text)
{
    const char *const *options = argv_join(in, ARGV(NULL), ARGV(NULL));

    for (const char *at = text != NULL ? strstr(text, " \"") : NULL; at != NULL;) {
        const char *word = at + strlen(" \""), *end = strstr(word, "\" \"");

        at = end != NULL ? end + 1 : NULL;
        end = end != NULL ? end : strrchr(word, '"');
        if (end != NULL)
            options =
                argv_join(in, options, ARGV(arena_strndup(&in->arena, word, (size_t)(end - word))));
    }
    return options;
}

struct old_server old_server_find(struct instance *in)
{
    enum { PID, DIRECTORY, STARTED, PORT, SOCKET_DIRECTORY, ADDRESS, LINE_COUNT };
    char *rest = instance_read_file(in, instance_text(in, "%s/postmaster.pid", in->data));
    const char *command = instance_read_file(in, instance_text(in, "%s/postmaster.opts", in->data));
    const char *lines[LINE_COUNT];

    for (size_t i = 0; i < LINE_COUNT; i++)
        lines[i] = rest != NULL ? strsep(&rest, "\n") : "";
    struct old_server old = {
        .pid = (pid_t)strtol(lines[PID], NULL, 10),
        .port = (uint32_t)strtoul(lines[PORT], NULL, 10),
        .socket_directory = lines[SOCKET_DIRECTORY],
        .address = lines[ADDRESS],
        .program =
            command != NULL ? arena_strndup(&in->arena, command, strcspn(command, " \n")) : "",
        .options = read_options(in, command)};

    if (old.pid <= 0 || !file_is_same(in->data, instance_text(in, "/proc/%d/cwd", old.pid)))
        old.pid = 0;
    for (const char *const *word = old.options; *word != NULL; word++)
        old.is_holdfasts |= text_starts_with(*word, "config_file=") &&
                            strstr(*word, ".holdfast/postgresql.conf") != NULL;
    return old;
}

const char *setting_for_options(struct instance *in, const char *const *options, const char *name)
{
    const struct tool_result result =
        tool_run(in,
                 argv_join(in, argv_join(in, ARGV("postgres", "-C", name), options),
                           ARGV("-c", "log_min_messages=panic")),
                 ANSWER_MS);
    size_t len = strlen(result.output);

    return result.has_succeeded && len > 0 ? arena_strndup(&in->arena, result.output, len - 1)
                                           : NULL;
}

const char *old_server_setting(struct instance *in, const struct old_server *old, const char *name)
{
    const char *const *options = old->options;
    bool has_directory = false;

    /* -D may name a directory that has only the configuration. A relative one is of no use. */
    for (const char *const *word = options; *word != NULL; word++)
        has_directory |= strcmp(*word, "-D") == 0 && word[1] != NULL && word[1][0] == '/';
    return setting_for_options(
        in, has_directory ? options : argv_join(in, options, ARGV("-D", in->data)), name);
}

/* ------------------------------------------------------------------ a session */

/* Returns the outcome of the login. SQL_FAILED: the role is no superuser. */
static enum sql_outcome try_login(struct instance *in, struct old_server *old, const char *host,
                                  const char *role, const char *database)
{
    enum sql_outcome outcome =
        sql_run(&old->session, server_session_conninfo(in, host, old->port, role, database),
                "SELECT rolsuper FROM pg_roles WHERE rolname = session_user", ANSWER_MS);

    old->is_logged_in = outcome == SQL_DONE && sql_is_true(&old->session, 0, "rolsuper");
    if (!old->is_logged_in)
        sql_close(&old->session);
    return outcome == SQL_DONE && !old->is_logged_in ? SQL_FAILED : outcome;
}

static const char *explain_failed_login(struct instance *in, const struct old_server *old,
                                        enum sql_outcome outcome, const char *role)
{
    const char *error = old->session.error;

    if (outcome == SQL_SILENT)
        return "the server does not answer";
    if (outcome == SQL_FAILED)
        return instance_text(in, "%s is no superuser", role);
    return strstr(error, "no password supplied") != NULL ? "pg_hba.conf asks for a password"
                                                         : arena_strdup(&in->arena, error);
}

static const char *find_tcp_host(const struct old_server *old)
{
    if (name_is_in_list(old->address, "* 0.0.0.0"))
        return "localhost";
    if (old->address[0] == '\0')
        return NULL;
    return strcmp(old->address, "::") == 0 ? "::1" : old->address;
}

const char *old_server_log_in(struct instance *in, struct old_server *old)
{
    const char *const hosts[] = {sockets_find_host(in, old->pid, old->port, old->socket_directory),
                                 find_tcp_host(old)};
    const char *const roles[] = {superuser_find(in, in->user), in->user};
    const char *fault = NULL;

    for (unsigned i = 0; i < COUNT(hosts) * COUNT(roles); i++) {
        const char *host = hosts[i / COUNT(roles)], *role = roles[i % COUNT(roles)];

        if (host == NULL || (i % COUNT(roles) > 0 && strcmp(role, roles[0]) == 0))
            continue;
        enum sql_outcome outcome = try_login(in, old, host, role, "postgres");

        if (fault == NULL)
            fault = explain_failed_login(in, old, outcome, role);
        if (outcome == SQL_UNREACHED && strstr(old->session.error, "\"postgres\"") != NULL)
            outcome = try_login(in, old, host, role, "template1");
        if (old->is_logged_in)
            return NULL;
        if (outcome == SQL_SILENT)
            break;
    }
    return fault != NULL ? fault : "the server has no socket";
}

const struct session *old_server_query(struct instance *in, struct old_server *old,
                                       const char *query, const char *subject)
{
    enum sql_outcome outcome =
        old->session.conn != NULL ? sql_run(&old->session, "", query, ANSWER_MS) : SQL_UNREACHED;

    if (outcome == SQL_DONE)
        return &old->session;
    finding_print(in, FINDING_UNCHECKED, "%s could not be read: %s", subject,
                  outcome == SQL_SILENT ? "the server does not answer" : old->session.error);
    return NULL;
}
