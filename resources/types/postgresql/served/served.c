#include "resources/types/postgresql/served/served.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/text.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/served/extensions.h"
#include "resources/types/postgresql/served/logins.h"
#include "resources/types/postgresql/served/tls.h"
#include "resources/types/postgresql/server.h"

/* A change takes some seconds to reach all files of a node, and all nodes. */
enum { FAULT_SETTLES_MS = 3000, DIFFERENCE_SETTLES_MS = 10000 };

/* The query lists the settings that change what a client's session does, unless they have their
 * built-in values. Paths, sizes and logging may differ between nodes. The files stand in for values
 * that this session overrides, and for those that wait for a restart: a rolling restart is no
 * difference. A name with a dot is an application's setting, unless it is a preloaded library's. */
static const char settings_query[] =
    "WITH files AS (SELECT DISTINCT ON (1) lower(name) AS name, setting FROM pg_file_settings "
    "WHERE name IS NOT NULL ORDER BY 1, seqno DESC) "
    "SELECT name, value FROM (SELECT s.name, boot_val, CASE WHEN context = 'postmaster' OR source "
    "IN "
    "('client', 'session', 'user', 'database', 'database user', 'global') THEN "
    "coalesce(f.setting, boot_val) ELSE s.setting END AS value "
    "FROM pg_settings s LEFT JOIN files f ON f.name = lower(s.name) WHERE context <> 'internal' "
    "AND "
    "(category ~ '^(Client Connection|Version and Platform)|/ Authentication$' OR "
    "s.name = 'wal_level' OR (s.name ~ '^ssl_' AND current_setting('ssl')::bool)) AND "
    "s.name !~ "
    "'(file|_dir|_path)$|^(vacuum_|gin_pending|ssl_passphrase|lc_messages|client_encoding|"
    "allow_alter_system|transaction_(read_only|isolation|deferrable))') AS s "
    "WHERE value IS DISTINCT FROM boot_val "
    "UNION ALL SELECT name, setting FROM files f WHERE strpos(name, '.') > 0 AND NOT EXISTS "
    "(SELECT FROM "
    "files l WHERE l.name ~ '_preload_libraries$' AND strpos(l.setting, split_part(f.name, '.', "
    "1)) > 0) ORDER BY 1";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    uint64_t faulty_ms, unlike_ms; /* When the fault and the difference were first seen; 0: none. */
    /* A standby remembers the last primary, because the comparison counts most once that is lost.
     */
    struct copy_report primary;
    char primary_node[NAME_BYTES_MAX + 1];
} served;

static struct finding observe_settings(struct instance *in, struct profile *p)
{
    const struct session *s = server_query(in, settings_query);

    for (int row = 0; s != NULL && row < PQntuples(s->result); row++)
        profile_add(p, TRAIT_SETTING, sql_text(s, row, "name"), sql_text(s, row, "value"));
    return (struct finding){.is_known = s != NULL};
}

/* Track since when a condition holds, and return whether that is at least `limit_ms`. */
static bool has_lasted(uint64_t *since_ms, bool holds, uint64_t limit_ms)
{
    *since_ms = !holds ? 0 : *since_ms != 0 ? *since_ms : clock_boot_ms();
    return holds && elapsed_ms(*since_ms) >= limit_ms;
}

/* The last digest stays while a reload is under way, or while the server answers no handshake. */
static uint64_t choose_digest(const struct finding *f, uint64_t found, uint64_t last)
{
    if (f->fault != NULL)
        return SERVED_BROKEN;
    if (f->is_known)
        return found;
    return last != SERVED_BROKEN || f->needs_reload ? last : SERVED_UNKNOWN;
}

static const char *compare_with_primary(struct instance *in, const struct profile *p)
{
    const struct copy *primary = &in->view.copies[in->view.record.primary];

    if (in->report.role == ROLE_PRIMARY) {
        served.primary = (struct copy_report){0};
        cluster_write_note(in, SERVED_PREFIX, profile_format(p));
        return NULL;
    }
    if (primary->report.role == ROLE_PRIMARY) {
        served.primary = primary->report;
        snprintf(served.primary_node, sizeof served.primary_node, "%s", primary->node);
    }
    for (enum served_part part = 0; part < SERVED_PARTS; part++)
        if (served_parts_differ(in->report.served[part], served.primary.served[part]))
            return instance_text(
                in, "this standby would serve clients differently than the primary on %s: %s",
                served.primary_node,
                profile_describe_difference(p, part, cluster_get_note(in, SERVED_PREFIX),
                                            served.primary_node));
    return NULL;
}

bool served_check(struct instance *in, bool is_outdated)
{
    struct profile p = {.arena = &in->arena, .salt = in->password};
    struct finding found[SERVED_PARTS];
    const char *fault = NULL;
    bool checks_clients = false, needs_reload = false;

    if (in->view.count == 0)
        return false;
    extensions_check(in);
    found[SERVED_SETTINGS] = observe_settings(in, &p);
    if (found[SERVED_SETTINGS].is_known)
        found[SERVED_ACCESS] = logins_observe(in, &p, &checks_clients);
    if (!found[SERVED_SETTINGS].is_known || !found[SERVED_ACCESS].is_known)
        return false;
    found[SERVED_TLS] = tls_observe(in, &p, checks_clients);
    for (enum served_part part = 0; part < SERVED_PARTS; part++) {
        const struct finding *f = &found[part];

        needs_reload |= f->needs_reload;
        fault = fault != NULL ? fault : f->fault;
        in->report.served[part] =
            is_outdated && in->report.role == ROLE_PRIMARY && f->fault == NULL
                ? SERVED_UNKNOWN
                : choose_digest(f, profile_digest(&p, part), in->report.served[part]);
    }
    if (needs_reload)
        server_reload();
    if (found[SERVED_TLS].needs_reload && fault == NULL) /* The profile lacks that part. */
        return true;
    const char *difference = compare_with_primary(in, &p);
    bool is_faulty = has_lasted(&served.faulty_ms, fault != NULL, FAULT_SETTLES_MS);
    bool differs = has_lasted(&served.unlike_ms, difference != NULL, DIFFERENCE_SETTLES_MS);

    in->report.is_unlike = is_faulty || differs;
    notice_warn(TOPIC_SERVED, is_faulty ? fault
                              : differs ? difference
                                        : found[SERVED_ACCESS].advice);
    return needs_reload;
}

void served_reset(struct instance *in)
{
    memset(&served, 0, sizeof served);
    memset(in->report.served, 0, sizeof in->report.served);
    in->report.is_unlike = 0;
    extensions_reset(in);
    logins_reset();
    tls_reset();
    notice_warn(TOPIC_SERVED, NULL);
}
