#include "resources/types/postgresql/served/logins.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/schema/quote.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/takeover/overridden_rules.h"

enum { KEYTAB_FIRST_BYTE = 5 };

/* A repeated rule never matches. The rules that come with a new database, for all users or the
 * superuser on the node itself, are not for applications: a clone of Debian's database lacks them.
 */
static const char rules_query[] =
    "SELECT * FROM (SELECT DISTINCT ON (rule, method, error) * FROM (SELECT ordinality, "
    "line_number, "
    "address, error, type IS NULL AS is_wrong, auth_method || coalesce(options::text, '') AS "
    "method, "
    "(type, database, user_name, address, netmask)::text AS rule, "
    "concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','), "
    "address, netmask, auth_method) AS line, "
    "user_name = '{" REPLICATION_USER "}' OR ((type = 'local' OR address IN ('localhost', "
    "'127.0.0.1', '::1')) AND (user_name = ARRAY[session_user::text] OR (user_name = '{all}' AND "
    "database <@ '{all,replication}'))) AS is_own, "
    "database = '{replication}' AS is_for_standbys, "
    "auth_method = 'cert' OR options::text ~ '[{,]clientcert=' AS checks_clients, "
    "auth_method = 'gss' OR type = 'hostgssenc' AS uses_keytab, "
    "(SELECT substr(o, 5) FROM unnest(options) o WHERE starts_with(o, 'map=')) AS map "
    "FROM pg_hba_file_rules() WITH ORDINALITY) AS r ORDER BY rule, method, error, ordinality) AS "
    "r, "
    "current_setting('ident_file') AS ident_file, current_setting('krb_server_keyfile') AS keytab "
    "ORDER BY ordinality";

static const char maps_query[] =
    "SELECT min(line_number) AS line_number, map_name, error, "
    "(map_name, sys_name, pg_username)::text AS mapping FROM pg_ident_file_mappings "
    "GROUP BY map_name, sys_name, pg_username, error ORDER BY 1";

/* The texts are in the instance's arena. */
struct reading {
    struct finding finding;
    struct profile *profile;
    const char *maps; /* The maps that the rules use, each between two line feeds. */
    const char *ident_file, *keytab;
    bool checks_clients, uses_keytab;
    uint64_t digest; /* Everything that the server would load. */
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static uint64_t loaded_digest;

static void note_row(struct instance *in, struct reading *r, const char *first, const char *second)
{
    const char *text = instance_text(in, "%" PRIu64 " %s %s", r->digest, first, second);

    r->digest = digest_bytes(text, strlen(text));
}

/* Each node may list the other nodes as its standbys. */
static bool is_address_of_a_node(struct instance *in, const char *address)
{
    for (const struct copy *c = in->view.copies; c < in->view.copies + in->view.count; c++)
        if (address[0] != '\0' && strstr(instance_text(in, ",%s,%s,", c->hosts, c->addresses),
                                         instance_text(in, ",%s,", address)) != NULL)
            return true;
    return false;
}

/* The rule is named by its line, because the node's own file is private. */
static const char *check_reachable(struct instance *in, const struct session *s, int row)
{
    const char *item = overridden_rules_find_item(in, sql_text(s, row, "line"));

    if (item == NULL)
        return NULL;
    return instance_text(in,
                         "the rule that `SELECT * FROM pg_hba_file_rules WHERE line_number = %s` "
                         "shows has no effect, because %s of Access comes before it: put it first "
                         "in Access, or remove it",
                         sql_text(s, row, "line_number"), item);
}

static void read_rule(struct instance *in, struct reading *r, const struct session *s, int row)
{
    const char *error = sql_text(s, row, "error"), *map = sql_text(s, row, "map");

    note_row(in, r, sql_text(s, row, "rule"), sql_text(s, row, "method"));
    if (sql_is_true(s, row, "is_wrong")) {
        r->finding.fault = instance_text(
            in,
            "the server cannot load its rules of pg_hba.conf any more, and would not start again. "
            "Restore what they need, and Holdfast reloads it. PostgreSQL says: %s",
            quote_private(error[0] != '\0' ? error : "an option has an invalid value", &in->arena));
        return;
    }
    if (sql_is_true(s, row, "is_own") || (sql_is_true(s, row, "is_for_standbys") &&
                                          is_address_of_a_node(in, sql_text(s, row, "address"))))
        return;
    if (error[0] != '\0')
        r->finding.advice =
            instance_text(in,
                          "a rule in Access or in pg_hba.conf has no effect. Remove "
                          "it, or turn on what it needs. PostgreSQL says: %s",
                          quote_private(error, &in->arena));
    else if (r->finding.advice == NULL)
        r->finding.advice = check_reachable(in, s, row);
    if (map[0] != '\0')
        r->maps = instance_text(in, "%s\n%s\n", r->maps, map);
    r->checks_clients |= sql_is_true(s, row, "checks_clients");
    r->uses_keytab |= sql_is_true(s, row, "uses_keytab");
    profile_add_rule(r->profile, sql_text(s, row, "line_number"), sql_text(s, row, "rule"),
                     sql_text(s, row, "method"));
}

static void read_mapping(struct instance *in, struct reading *r, const struct session *s, int row)
{
    const char *error = sql_text(s, row, "error");

    note_row(in, r, sql_text(s, row, "mapping"), error);
    if (error[0] != '\0')
        r->finding.fault =
            instance_text(in,
                          "the server cannot load pg_ident.conf, and would have no "
                          "maps after a restart. Correct line %s, and Holdfast "
                          "reloads it. PostgreSQL says: %s",
                          sql_text(s, row, "line_number"), quote_private(error, &in->arena));
    else if (strstr(r->maps, instance_text(in, "\n%s\n", sql_text(s, row, "map_name"))) != NULL)
        profile_add(r->profile, TRAIT_MAP, sql_text(s, row, "line_number"),
                    sql_text(s, row, "mapping"));
}

/* Returns false if the server has not answered. The view fails if the file cannot be read. */
static bool read_mappings(struct instance *in, struct reading *r)
{
    if (eaccess(r->ident_file, R_OK) != 0) {
        if (r->maps[0] != '\0')
            r->finding.fault = instance_text(in,
                                             "a rule of pg_hba.conf uses a map, but %s cannot read "
                                             "%s (%s): give this node that file",
                                             in->user, r->ident_file, strerror(errno));
        return true;
    }
    const struct session *s = server_query(in, maps_query);

    for (int row = 0; s != NULL && row < PQntuples(s->result); row++)
        read_mapping(in, r, s, row);
    return s != NULL;
}

/* The server opens its keytab only when a client logs in. Other kinds than files are not checked.
 */
static const char *check_keytab(struct instance *in, const char *name)
{
    const char *path = text_starts_with(name, "FILE:") ? name + strlen("FILE:") : name;
    char first[2];

    if (path[0] == '\0' || (path[0] != '/' && strchr(path, ':') != NULL))
        return NULL;
    path = path[0] == '/' ? path : instance_text(in, "%s/%s", in->data, path);
    ssize_t len = file_read_prefix(path, first, sizeof first);

    if (len > 0 && first[0] == KEYTAB_FIRST_BYTE)
        return NULL;
    return instance_text(
        in,
        "a rule of pg_hba.conf uses Kerberos, but %s cannot read the keytab %s (%s): "
        "give this node that file, or correct krb_server_keyfile",
        in->user, path, len < 0 ? strerror(errno) : "it has another format");
}

struct finding logins_observe(struct instance *in, struct profile *p, bool *ret_checks_clients)
{
    const struct session *s = server_query(in, rules_query);
    struct reading r = {.profile = p, .maps = ""};

    if (s == NULL)
        return r.finding;
    r.ident_file = arena_strdup(&in->arena, sql_text(s, 0, "ident_file"));
    r.keytab = arena_strdup(&in->arena, sql_text(s, 0, "keytab"));
    for (int row = 0; row < PQntuples(s->result); row++)
        read_rule(in, &r, s, row);
    if (!read_mappings(in, &r))
        return (struct finding){0};
    /* The views show the files, and not what is in force. A reload makes the two agree. */
    r.finding.needs_reload = r.digest != loaded_digest;
    loaded_digest = r.digest;
    if (r.finding.fault == NULL && r.uses_keytab)
        r.finding.fault = check_keytab(in, r.keytab);
    r.finding.is_known = true;
    *ret_checks_clients = r.checks_clients;
    return r.finding;
}

void logins_reset(void)
{
    loaded_digest = 0;
}
