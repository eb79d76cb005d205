#include "resources/types/postgresql/served/extensions.h"

#include <inttypes.h>

#include "base/digest.h"
#include "resources/types/postgresql/config/access.h"
#include "resources/types/postgresql/server.h"

constexpr uint32_t QUERY_MS = 1000;

#define LIBRARIES "(SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR')"
/* Arguments of regexp_replace(): a warning is one line of UTF-8, and a name may have any bytes. */
#define TO_ASCII "'[^ -~]', '?', 'g'"

/* The argument is an OID. The query gets the node's files, and the first database from there on. */
#define NODE_QUERY                                                                         \
    "SELECT (SELECT string_agg(f, ' ' ORDER BY f COLLATE \"C\") FROM ("                    \
    "SELECT concat(name, default_version) FROM pg_available_extensions UNION ALL "         \
    "SELECT pg_ls_dir(" LIBRARIES ")) AS one (f)) AS files, "                              \
    "d.*, regexp_replace(datname, " TO_ASCII ") AS shown FROM (SELECT) AS one LEFT JOIN "  \
    "(SELECT oid, datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND " \
    "oid::bigint >= %" PRIu64 " ORDER BY oid LIMIT 1) d ON true"

/* Newer packages drop the scripts of old versions, so a missing script alone proves nothing. */
#define PACKAGE_IS_OLDER                                                                         \
    "EXISTS (SELECT FROM pg_available_extensions a WHERE a.name = extname AND CASE WHEN "        \
    "string_to_array(substring(extversion FROM '^\\d+(?:\\.\\d+)*'), '.')::numeric[] > "         \
    "string_to_array(substring(default_version FROM '^\\d+(?:\\.\\d+)*'), '.')::numeric[] THEN " \
    "(extname, extversion) NOT IN (SELECT name, version FROM pg_available_extension_versions) "  \
    "END)"

/* The query gets an extension without its control file, with an older package, or without a library
 * of its functions. */
static const char missing_query[] =
    "SELECT regexp_replace(extname, " TO_ASCII ") AS name FROM pg_extension e WHERE extname NOT IN "
    "(SELECT name FROM pg_available_extensions) OR " PACKAGE_IS_OLDER " OR EXISTS (SELECT FROM "
    "(SELECT DISTINCT probin FROM pg_depend JOIN pg_proc p ON p.oid = objid WHERE "
    "classid = 'pg_proc'::regclass AND refclassid = 'pg_extension'::regclass AND "
    "refobjid = e.oid AND "
    "probin ~ '^(\\$libdir/|[^/]+$)') l WHERE current_setting('dynamic_library_path') = '$libdir' "
    "AND (pg_stat_file(" LIBRARIES " || '/' || regexp_replace(replace(probin, '$libdir/', ''), "
    "'(\\.so)?$', '.so'), true)).size IS NULL) ORDER BY 1 LIMIT 1";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    uint64_t next;    /* The OID from which the next database is chosen. */
    bool has_warned;  /* A database could not be checked in the present pass. */
    bool is_outdated; /* The node's files have changed since that pass began. */
} scan;

static bool other_copy_has_other_files(const struct instance *in)
{
    for (unsigned i = 0; i < in->view.count; i++) {
        uint64_t digest = in->view.copies[i].report.extensions;

        if (i != in->view.self && digest != 0 && digest != in->report.extensions)
            return true;
    }
    return false;
}

/* Get the warning about the database that `s` has from NODE_QUERY; nullptr: there is none. The scan
 * stays at a database until that lacks nothing. */
static const char *check_database(struct instance *in, const struct session *s, bool differs)
{
    [[gnu::cleanup(sql_close)]] struct session login = {0};
    const char *conninfo =
        server_session_conninfo(in, PQhost(s->conn), driver_number(in->d, "Port"),
                                access_superuser(in), sql_text(s, 0, "datname"));
    enum sql_outcome outcome = sql_run(&login, conninfo, missing_query, QUERY_MS);

    if (outcome == SQL_DONE || sql_number(s, 0, "oid") != scan.next)
        in->report.lacks_extension = outcome == SQL_DONE && PQntuples(login.result) > 0;
    scan.next = sql_number(s, 0, "oid") + (in->report.lacks_extension == 0);
    if (outcome == SQL_DONE && in->report.lacks_extension != 0)
        return instance_text(in,
                             "this node lacks the extension %s, which the database %s uses, so "
                             "queries that need it fail here: install its package on this node, "
                             "or update it",
                             sql_text(&login, 0, "name"), sql_text(s, 0, "shown"));
    if (outcome == SQL_DONE || outcome == SQL_SILENT || !differs)
        return nullptr;
    return instance_text(in,
                         "the nodes have different extensions, and this one may lack one that the "
                         "database %s uses: install the same packages on all, or let %s log in "
                         "there by `peer`. The check has failed: %s",
                         sql_text(s, 0, "shown"), access_superuser(in), login.error);
}

void extensions_check(struct instance *in)
{
    const struct session *s = server_query(in, instance_text(in, NODE_QUERY, scan.next));

    if (s == nullptr)
        return;
    const char *files = sql_text(s, 0, "files");
    uint64_t digest = (uint64_t)(uint32_t)digest_bytes(files, strlen(files)) + 1;

    scan.is_outdated |= in->report.extensions != 0 && digest != in->report.extensions;
    in->report.extensions = digest;
    bool differs = other_copy_has_other_files(in);

    if (sql_number(s, 0, "oid") == 0) { /* The pass is over. */
        in->report.lacks_extension = 0;
        if (!scan.has_warned || !differs)
            notice_warn(TOPIC_EXTENSIONS, nullptr);
        scan.next = differs || scan.is_outdated ? 0 : scan.next;
        scan.has_warned = scan.is_outdated = false;
        return;
    }
    const char *text = check_database(in, s, differs);

    scan.has_warned |= text != nullptr && in->report.lacks_extension == 0;
    if (text != nullptr)
        notice_warn(TOPIC_EXTENSIONS, text);
}

void extensions_reset(struct instance *in)
{
    memset(&scan, 0, sizeof scan);
    in->report.extensions = in->report.lacks_extension = 0;
    notice_warn(TOPIC_EXTENSIONS, nullptr);
}
