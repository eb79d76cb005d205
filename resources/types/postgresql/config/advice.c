#include "resources/types/postgresql/config/advice.h"

#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/config/sockets.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/slots/capture.h"
#include "resources/types/postgresql/slots/retention.h"

/* A max_* value on the command line counts as pending: Holdfast raised it only so that a standby
 * could start. The columns of failover slots are read from JSON, since older versions lack them. */
static const char query[] =
    "WITH slots AS (SELECT *, coalesce((to_jsonb(s)->'failover')::bool, false) AS follows, "
    "coalesce((to_jsonb(s)->'synced')::bool, false) AND pg_is_in_recovery() AS is_copy "
    "FROM pg_replication_slots s WHERE slot_name <> '" RETENTION_SLOT "' AND NOT temporary AND "
    "NOT starts_with(slot_name, '" STREAM_SLOT_PREFIX "')) "
    "SELECT (SELECT string_agg(name, ', ') FROM pg_settings WHERE (pending_restart AND "
    "name NOT IN ('unix_socket_directories', 'ident_file') AND "
    "NOT starts_with(name, '" RECOVERY_TARGET "')) OR "
    "(source = 'command line' AND name LIKE 'max\\_%')) AS pending, "
    "(SELECT string_agg(s, ', ') FROM (SELECT unnest(setconfig) FROM pg_db_role_setting UNION "
    "(SELECT name || '=' || setting FROM pg_file_settings WHERE name = 'synchronous_commit' "
    "ORDER BY seqno DESC LIMIT 1)) AS t (s) "
    "WHERE s ~* '^synchronous_commit=(off|local|remote_write|false|no|0)$') AS unsafe, "
    "(SELECT min(sourcefile || ' has an error (' || error || ')') FROM pg_file_settings "
    "WHERE sourcefile LIKE '%.auto.conf' AND error ~ '^(syntax|unrecognized)') AS wrong, "
    "(SELECT string_agg(slot_name, ', ') FROM slots WHERE (slot_type = 'physical' OR "
    "pg_is_in_recovery()) AND NOT is_copy AND NOT active AND restart_lsn IS NOT NULL) AS unused, "
    "(SELECT string_agg(slot_name, ', ') FROM slots WHERE NOT is_copy AND wal_status = 'lost') AS "
    "lost, "
    "(SELECT string_agg(slot_name, ', ') FROM slots WHERE NOT is_copy AND "
    "safe_wal_size < pg_size_bytes(current_setting('max_slot_wal_keep_size')) / 2) AS endangered, "
    "(SELECT string_agg(slot_name, ', ') FROM slots WHERE slot_type = 'logical' AND NOT follows "
    "AND "
    "NOT pg_is_in_recovery()) AS logical, "
    "current_setting('recovery_min_apply_delay') <> '0' AS is_delayed";

static const char *find_unknown_distant_node(struct instance *in)
{
    for (const char **name = instance_get_list_property(in, "AsynchronousNodes");
         *name != NULL && in->view.count > 0; name++)
        if (copy_find(&in->view, *name) < 0)
            return *name;
    return NULL;
}

static const char *advise_on_slots(struct instance *in, const struct session *s)
{
    if (sql_text(s, 0, "lost")[0] != '\0')
        return instance_text(in,
                             "the replication slots %s are invalid, as after falling behind by "
                             "max_slot_wal_keep_size: drop them, and set their consumers up again",
                             sql_text(s, 0, "lost"));
    if (sql_text(s, 0, "unused")[0] != '\0')
        return instance_text(in,
                             "nobody uses the replication slots %s, which keep WAL on the disk: "
                             "remove them with pg_drop_replication_slot()",
                             sql_text(s, 0, "unused"));
    if (sql_text(s, 0, "endangered")[0] != '\0')
        return instance_text(in,
                             "the replication slots %s are behind by over half of "
                             "max_slot_wal_keep_size, at which they become invalid: let their "
                             "consumers catch up",
                             sql_text(s, 0, "endangered"));
    if (sql_text(s, 0, "logical")[0] != '\0')
        return instance_text(in,
                             "the logical replication slots %s do not follow a switchover or "
                             "failover: their subscribers must then be synchronized again. %s",
                             sql_text(s, 0, "logical"),
                             in->database.major >= FAILOVER_SLOTS_MAJOR
                                 ? "Give them the option `failover`"
                                 : "Failover slots need PostgreSQL 17");
    return NULL;
}

static const char *advise(struct instance *in, const struct session *s)
{
    if (sql_text(s, 0, "unsafe")[0] != '\0' &&
        instance_get_numeric_property(in, "Replication") != REPLICATION_ASYNCHRONOUS)
        return instance_text(in,
                             "the server, a database or a role has %s, so a failover can lose "
                             "commits: remove that setting, or set Replication=asynchronous",
                             sql_text(s, 0, "unsafe"));
    if (sql_is_true(s, 0, "is_delayed"))
        return "recovery_min_apply_delay keeps a standby from replicating after a restart or "
               "failover: run a delayed standby outside the set";
    if (in->report.role == ROLE_PRIMARY && find_unknown_distant_node(in) != NULL)
        return instance_text(in, "AsynchronousNodes names %s, which has no copy: correct it",
                             find_unknown_distant_node(in));
    return advise_on_slots(in, s);
}

const char *advice_update(struct instance *in)
{
    const struct session *s = server_query(in, query);

    if (s == NULL)
        return NULL;
    const char *pending = sql_text(s, 0, "pending");

    /* The server cannot tell, because its list has the driver's directory, too. */
    if (sockets_review(in))
        pending = instance_text(in, "%s%sunix_socket_directories", pending,
                                pending[0] != '\0' ? ", " : "");
    in->report.restart = pending[0] != '\0';
    notice_inform(TOPIC_RESTART, in->report.restart != 0
                                     ? instance_text(in, "a restart is needed for %s", pending)
                                     : NULL);
    notice_warn(TOPIC_ADVICE, advise(in, s));
    return sql_text(s, 0, "wrong")[0] != '\0' ? arena_strdup(&in->arena, sql_text(s, 0, "wrong"))
                                              : NULL;
}
