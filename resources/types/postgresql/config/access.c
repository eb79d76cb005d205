#include "resources/types/postgresql/config/access.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/text.h"
#include "resources/schema/quote.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"

#define ACCESS_FILE "pg_hba.conf"

/* ------------------------------------------------------- the user's own rules */

struct rule {
    const char *type, *databases, *users, *address, *method;
};

static const char *next_word(char **rest)
{
    const char *word = NULL;

    while ((word = strsep(rest, " \t\r")) != NULL && *word == '\0')
        continue;
    return word != NULL ? word : "";
}

static struct rule parse_rule(struct instance *in, const char *line)
{
    char *rest = arena_strndup(&in->arena, line, strcspn(line, "#"));
    struct rule r;

    r.type = next_word(&rest);
    r.databases = next_word(&rest);
    r.users = next_word(&rest);
    r.address = next_word(&rest);
    r.method = next_word(&rest);
    return r;
}

static bool list_has(struct instance *in, const char *list, const char *name)
{
    return strstr(instance_text(in, ",%s,", list), instance_text(in, ",%s,", name)) != NULL;
}

/* Return whether one of `lines` rejects all connections without TLS that the copies could make. */
static bool rules_demand_tls(struct instance *in, const char *lines)
{
    char *rest = arena_strdup(&in->arena, lines);

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;) {
        const struct rule r = parse_rule(in, line);

        if (strcmp(r.type, "hostnossl") == 0 && strcmp(r.method, "reject") == 0 &&
            (list_has(in, r.databases, "all") || list_has(in, r.databases, "replication")) &&
            (list_has(in, r.users, "all") || list_has(in, r.users, REPLICATION_USER)) &&
            name_is_in_list(r.address, "all 0.0.0.0/0"))
            return true;
    }
    return false;
}

/* Get the lines of Access that name REPLICATION_USER, or else those that do not. */
static const char *select_access_lines(struct instance *in, bool for_replication)
{
    const char *text = "";

    for (const char **item = instance_get_list_property(in, "Access"); *item != NULL; item++)
        if ((strcmp(parse_rule(in, *item).users, REPLICATION_USER) == 0) == for_replication)
            text = instance_text(in, "%s%s\n", text, *item);
    return text;
}

/* ------------------------------------------------------- Holdfast's own rules */

static const char *admit(struct instance *in, const char *text, const char *type, const char *range)
{
    const char *rule = instance_text(
        in, "%s replication,postgres " REPLICATION_USER " %s scram-sha-256\n", type, range);

    return strstr(text, rule) != NULL ? text : instance_text(in, "%s%s", text, rule);
}

/* Host names are left out: with one in this file, each client would wait for a reverse lookup. */
static const char *admit_copies(struct instance *in, const char *type)
{
    const char *text = admit(in, admit(in, "", type, "127.0.0.0/8"), type, "::1/128");

    for (unsigned i = 0; i < in->view.count; i++) {
        const struct copy *c = &in->view.copies[i];
        char *rest = instance_text(in, "%s,%s", c->hosts, c->addresses);
        struct in6_addr parsed;
        bool has_address = false;

        for (const char *one = NULL; (one = strsep(&rest, ",")) != NULL;) {
            bool is_ipv4 = inet_pton(AF_INET, one, &parsed) == 1;

            if (!is_ipv4 && inet_pton(AF_INET6, one, &parsed) != 1)
                continue;
            text = admit(in, text, type, instance_text(in, "%s/%s", one, is_ipv4 ? "32" : "128"));
            has_address = true;
        }
        if (!has_address && c->runs) /* The node has a name, and has reported no interface yet. */
            text = admit(in, text, type, "samenet");
    }
    return text;
}

/* `others`: the user's rules that will follow. */
static const char *own_rules(struct instance *in, const char *others)
{
    bool needs_tls = conninfo_requires_tls(in) || rules_demand_tls(in, others);

    return instance_text(in,
                         SETTINGS_HEADING "local postgres \"%s\" peer\n%s%s"
                                          "host all,replication " REPLICATION_USER " all reject\n",
                         in->user, admit_copies(in, needs_tls ? "hostssl" : "host"),
                         select_access_lines(in, true));
}

/* ------------------------------------------------------------------ the file */

const char *access_prepare_start(struct instance *in)
{
    if (access(work_path(in, ACCESS_FILE), F_OK) == 0)
        return NULL;
    return settings_write(
        in, ACCESS_FILE,
        instance_text(in, SETTINGS_HEADING "local postgres \"%s\" peer\n", in->user),
        &(bool){false});
}

/* The view pg_hba_file_rules reads the file, and not the rules that are in force. */
static const char *install_if_accepted(struct instance *in, const char *text, bool *ret_changed)
{
    static uint64_t refused_digest;
    static char refusal[DRIVER_TEXT_BYTES];
    const char *old = instance_read_file(in, work_path(in, ACCESS_FILE));

    if (old == NULL || strcmp(old, text) == 0)
        return NULL;
    if (digest_bytes(text, strlen(text)) == refused_digest)
        return refusal;
    const char *fault = settings_write(in, ACCESS_FILE, text, &(bool){false});

    if (fault != NULL)
        return fault;
    const struct session *s =
        server_query(in, "SELECT coalesce(error, 'an option has an invalid value') AS error "
                         "FROM pg_hba_file_rules WHERE type IS NULL");

    if (s != NULL && PQntuples(s->result) == 0) {
        *ret_changed = true;
        return NULL;
    }
    settings_write(in, ACCESS_FILE, old, &(bool){false});
    if (s == NULL)
        return NULL;
    refused_digest = digest_bytes(text, strlen(text));
    snprintf(refusal, sizeof refusal, "a rule in Access or in pg_hba.conf is wrong: %s",
             quote_private(sql_text(s, 0, "error"), &in->arena));
    return refusal;
}

/* Get the user's part of the file in force, which follows the last of Holdfast's own rules. */
static const char *last_good_rules(struct instance *in)
{
    static const char *const ends[] = {REPLICATION_USER " all reject\n",
                                       /* COMPAT(level 5): the file of a driver of 0.3.0. */
                                       REPLICATION_USER " all scram-sha-256\n"};
    const char *old = instance_read_file(in, work_path(in, ACCESS_FILE));

    for (unsigned i = 0; old != NULL && i < COUNT(ends); i++)
        if (strstr(old, ends[i]) != NULL)
            return strstr(old, ends[i]) + strlen(ends[i]);
    return "";
}

const char *access_update(struct instance *in, bool *ret_changed)
{
    const struct node_settings s = node_files_read_settings(in);
    const char *file = NULL, *fault = node_files_read_access(in, &s, &file);

    if (in->view.count == 0)
        return fault;
    if (fault == NULL) {
        const char *others =
            instance_text(in, "%s# %s\n%s", select_access_lines(in, false), s.access_file, file);

        fault = install_if_accepted(in, instance_text(in, "%s%s", own_rules(in, others), others),
                                    ret_changed);
    }
    /* A mistake in the user's rules must not lock a new node out. */
    if (fault != NULL) {
        const char *others = last_good_rules(in);

        install_if_accepted(in, instance_text(in, "%s%s", own_rules(in, others), others),
                            ret_changed);
    }
    return fault;
}
