#include "resources/types/postgresql/slots/retention.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"

#define BOUND_FILE "retention.conf"
#define BOUND_PREFIX "max_slot_wal_keep_size = "

enum {
    EVERY_MS = 5000,
    MIB = 1 << 20,
    SHOWN_BYTES_MIN = 1 << 30,
    NOTE_BYTES_MAX = 900, /* An attribute has room for a little more. */
};

static const char status_query[] =
    "SELECT s.slot_name IS NOT NULL AS has_slot, s.restart_lsn AS held, "
    "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() "
    "ELSE pg_current_wal_flush_lsn() END AS position, "
    "(SELECT redo_lsn FROM pg_control_checkpoint()) AS redo, "
    "(SELECT count(*) FROM pg_ls_dir('pg_wal') f WHERE length(f) = 24) * "
    "pg_size_bytes(current_setting('wal_segment_size')) AS used, "
    "greatest(pg_size_bytes(current_setting('max_slot_wal_keep_size')), 0) AS bound, "
    "(SELECT " FREE_SLOTS_EXPRESSION " FROM pg_replication_slots) > 0 "
    "AS has_room, s.wal_status = 'lost' AS is_lost "
    "FROM (SELECT) AS one LEFT JOIN pg_replication_slots s ON slot_name = '" RETENTION_SLOT "'";

struct facts {
    uint64_t held;   /* Where the slot is. */
    uint64_t redo;   /* Where the last checkpoint begins. */
    uint64_t oldest; /* Earlier WAL is not kept for anybody. */
};

/* ------------------------------------------------------------------ the bound */

uint64_t retention_bound_bytes(struct instance *in)
{
    const char *text = instance_read_file(in, work_path(in, BOUND_FILE));

    return text != NULL && text_starts_with(text, BOUND_PREFIX)
               ? strtoull(text + strlen(BOUND_PREFIX), NULL, 10) * MIB
               : 0;
}

/* Set the default of max_slot_wal_keep_size, and return it. A small change is worth no reload. */
static uint64_t update_bound(struct instance *in, uint64_t used_bytes)
{
    uint64_t free_bytes = disk_free_bytes(instance_text(in, "%s/pg_wal", in->data));
    uint64_t mib = MIN(MAX((used_bytes / MIB + free_bytes / MIB) / 2, 1), INT32_MAX);
    uint64_t set = retention_bound_bytes(in) / MIB;
    bool changed = false;

    if (set >= mib - mib / 8 && set <= mib + mib / 8)
        return set * MIB;
    settings_write(in, BOUND_FILE, instance_text(in, BOUND_PREFIX "%" PRIu64 "MB\n", mib),
                   &changed);
    server_reload();
    return mib * MIB;
}

/* ------------------------------------------------------------------ the needs */

/* The attribute has "from=POSITION", which serves each copy, except those that are listed, as in
 * "behind=n3:POSITION". Get what `copy` needs; 0: unknown. */
static uint64_t noted_need(struct instance *in, unsigned copy)
{
    const char *note = cluster_get_note(in, NEEDED_PREFIX), *list = attribute_field(note, "behind");
    const struct copy_report of = status_parse(note);

    if (of.system != in->database.system || of.lineage != in->database.lineage)
        return 0;
    const char *key = instance_text(in, ",%s:", in->view.copies[copy].node);
    const char *found = strstr(instance_text(in, ",%.*s", (int)strcspn(list, " "), list), key);

    return strtoull(found != NULL ? found + strlen(key) : attribute_field(note, "from"), NULL, 10);
}

/* Any copy may diverge at the next failover, and a rewind goes back to the checkpoint before that.
 * A clone that is under way keeps its own WAL, and needs this slot only from its end. */
static uint64_t primary_find_need(struct instance *in, const struct facts *f, unsigned copy,
                                  uint64_t flushed)
{
    enum copy_role role = in->view.copies[copy].report.role;

    if (copy == in->view.self || role == ROLE_EMPTY || role == ROLE_CLONING)
        return f->redo;
    if (flushed != 0)
        return MIN(flushed, f->redo);
    return noted_need(in, copy) != 0 ? noted_need(in, copy) : f->held;
}

static void publish_needs(struct instance *in, const struct facts *f, const uint64_t *needs)
{
    const char *behind = "";
    uint64_t from = f->redo;

    for (unsigned i = 0; i < in->view.count; i++) {
        if (needs[i] >= f->redo)
            continue;
        if (strlen(behind) + strlen(in->view.copies[i].node) > NOTE_BYTES_MAX - 100)
            from = MIN(from, needs[i]);
        else
            behind = instance_text(in, "%s%s%s:%" PRIu64, behind, behind[0] != '\0' ? "," : "",
                                   in->view.copies[i].node, needs[i]);
    }
    cluster_write_note(
        in, NEEDED_PREFIX,
        instance_text(in, "from=%" PRIu64 " behind=%s system=%" PRIu64 " lineage=%" PRIu64, from,
                      behind, in->database.system, in->database.lineage));
}

static const char *describe_needs(struct instance *in, const struct facts *f, const uint64_t *needs)
{
    uint64_t waiting = 0;

    for (unsigned i = 0; i < in->view.count; i++)
        if (needs[i] >= f->oldest && needs[i] + SHOWN_BYTES_MIN < f->redo)
            waiting |= COPY_BIT(i);
    if (waiting == 0)
        return NULL;
    return instance_text(in, "over 1 GB of WAL is kept for %s, up to max_slot_wal_keep_size",
                         format_nodes(&in->view, waiting, &in->arena));
}

/* ------------------------------------------------------------------- the slot */

static void advance_slot(struct instance *in, const struct facts *f, const uint64_t *needs,
                         unsigned count)
{
    uint64_t target = f->redo;

    for (unsigned i = 0; i < count; i++)
        if (needs[i] != 0 && needs[i] >= f->oldest)
            target = MIN(target, needs[i]);
    if (target > f->held)
        server_query(in, instance_text(in,
                                       "SELECT pg_replication_slot_advance('" RETENTION_SLOT
                                       "', '%" PRIX64 "/%" PRIX64 "')",
                                       target >> 32, target & UINT32_MAX));
}

/* Return whether the slot holds WAL. If not, see to it that it does next time. */
static bool ensure_slot(struct instance *in, const struct session *s)
{
    bool has_slot = sql_is_true(s, 0, "has_slot");

    if (has_slot && sql_text(s, 0, "held")[0] != '\0' && !sql_is_true(s, 0, "is_lost"))
        return true;
    if (!has_slot && !sql_is_true(s, 0, "has_room")) {
        notice_warn(TOPIC_RETENTION, "too few replication slots are free, so Holdfast cannot keep "
                                     "WAL for an absent copy: raise max_replication_slots");
        return false;
    }
    server_query(in,
                 instance_text(
                     in, "%sSELECT pg_create_physical_replication_slot('" RETENTION_SLOT "', true)",
                     has_slot ? "SELECT pg_drop_replication_slot('" RETENTION_SLOT "'); " : ""));
    return false;
}

void retention_reconcile(struct instance *in, const uint64_t *flushed)
{
    static uint64_t last_ms;
    uint64_t needs[COPIES_MAX + OWED_MAX + 1] = {0};
    const struct session *s = NULL;

    if (elapsed_ms(last_ms) < EVERY_MS || !in->view.keeps_wal ||
        (s = server_query(in, status_query)) == NULL)
        return;
    last_ms = clock_boot_ms();
    uint64_t position = wal_position_parse(sql_text(s, 0, "position"));
    uint64_t bound = update_bound(in, sql_number(s, 0, "used"));

    /* The user may allow other slots more, but this one never takes more than the default. */
    if (sql_number(s, 0, "bound") != 0)
        bound = MIN(bound, sql_number(s, 0, "bound"));
    const struct facts f = {.held = wal_position_parse(sql_text(s, 0, "held")),
                            .redo = wal_position_parse(sql_text(s, 0, "redo")),
                            .oldest = position - MIN(position, bound - bound / 8)};

    if (!ensure_slot(in, s))
        return;
    /* COMPAT(level 5): an older primary does not update the attribute. */
    bool is_noted = (rules_older_drivers(&in->view) & COPY_BIT(in->view.record.primary)) == 0;

    for (unsigned i = 0; i < in->view.count && is_noted; i++)
        needs[i] = flushed != NULL ? primary_find_need(in, &f, i, flushed[i]) : noted_need(in, i);
    if (flushed != NULL)
        publish_needs(in, &f, needs);
    notice_inform(TOPIC_RETENTION, flushed != NULL ? describe_needs(in, &f, needs) : NULL);
    advance_slot(in, &f, needs, COPIES_MAX + archive_list_needs(in, needs + COPIES_MAX));
}
