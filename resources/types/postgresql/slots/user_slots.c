#include "resources/types/postgresql/slots/user_slots.h"

#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/slots/capture.h"
#include "resources/types/postgresql/slots/retention.h"

/* Each row has slots with the same problem, and no more of them than fit into a warning. A slot's
 * name needs no escapes. The columns of failover slots are read from JSON: older versions lack
 * them.
 */
static const char query[] =
    "WITH slots AS (SELECT *, " INVALIDATION_EXPRESSION " AS reason, "
    "to_jsonb(s)->>'failover' IS DISTINCT FROM 'true' AS stays FROM pg_replication_slots s "
    "WHERE slot_name <> '" RETENTION_SLOT "' AND NOT temporary AND "
    "NOT starts_with(slot_name, '" STREAM_SLOT_PREFIX "') AND "
    "NOT (coalesce(to_jsonb(s)->>'synced' = 'true', false) AND pg_is_in_recovery())), "
    "found AS (SELECT slot_name, p.*, sum(length(slot_name) + 4) OVER (PARTITION BY rank, detail "
    "ORDER BY slot_name) / 40 AS part FROM slots, LATERAL (VALUES "
    "(1, 'lost', reason, wal_status = 'lost'), "
    "(2, 'unused', slot_type, wal_status <> 'lost' AND NOT active AND "
    "(slot_type = 'physical' OR pg_is_in_recovery())), "
    "(3, 'endangered', '', "
    "safe_wal_size < pg_size_bytes(current_setting('max_slot_wal_keep_size')) / 2), "
    "(4, 'logical', '', slot_type = 'logical' AND stays AND NOT pg_is_in_recovery())"
    ") p (rank, problem, detail, applies) WHERE applies) "
    "SELECT problem, detail, string_agg(slot_name, ', ' ORDER BY slot_name) AS names, "
    "string_agg(quote_literal(slot_name), ', ' ORDER BY slot_name) AS literals, count(*) "
    "FROM found GROUP BY rank, problem, detail, part ORDER BY part, rank, detail";

static const char *format_drop(struct instance *in, const struct session *s, int row)
{
    return instance_text(
        in,
        sql_number(s, row, "count") == 1
            ? "run `SELECT pg_drop_replication_slot(%s)` on this server"
            : "run `SELECT pg_drop_replication_slot(unnest(ARRAY[%s]))` on this server",
        sql_text(s, row, "literals"));
}

static const char *describe_problem(struct instance *in, const struct session *s, int row)
{
    const char *problem = sql_text(s, row, "problem"), *detail = sql_text(s, row, "detail");
    const char *names = sql_text(s, row, "names");

    if (strcmp(problem, "lost") == 0)
        return instance_text(
            in, "the replication slots %s are invalid (%s): %s, and set their consumers up again",
            names, detail, format_drop(in, s, row));
    if (strcmp(problem, "unused") == 0)
        return instance_text(
            in, "nobody uses the replication slots %s, which keep WAL on the disk: %s%s", names,
            format_drop(in, s, row),
            in->report.role != ROLE_PRIMARY && strcmp(detail, "physical") == 0
                ? ". Physical slots do not follow the primary, so a consumer must create its own "
                  "there, as Barman does with create_slot = auto"
                : "");
    if (strcmp(problem, "endangered") == 0)
        return instance_text(in,
                             "the replication slots %s are behind by over half of "
                             "max_slot_wal_keep_size, at which they become invalid: let their "
                             "consumers catch up",
                             names);
    return instance_text(in,
                         "the logical replication slots %s do not follow a switchover or "
                         "failover: their subscribers must then be synchronized again. %s",
                         names,
                         in->database.major >= FAILOVER_SLOTS_MAJOR
                             ? "Give them the option `failover`"
                             : "Failover slots need PostgreSQL 17");
}

void user_slots_check(struct instance *in)
{
    const struct session *s = server_query(in, query);
    const char *texts[NOTICE_LIST_MAX];
    size_t count = 0;

    if (s == NULL)
        return;
    for (int row = 0; row < PQntuples(s->result) && count < NOTICE_LIST_MAX; row++)
        texts[count++] = describe_problem(in, s, row);
    notice_warn_of_each(TOPIC_SLOTS, texts, count);
}
