#include "resources/types/postgresql/directory.h"

#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/format/shell_quote.h"
#include "resources/types/postgresql/backups/timelines.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/repairs/kept_files.h"
#include "resources/types/postgresql/sql.h"
#include "resources/types/postgresql/tool.h"

/* Holds a number that changes with each forced promotion. Base backups inherit the file. */
#define LINEAGE_FILE "holdfast_lineage"
/* File in DATA.holdfast that lists an unfinished base backup's tablespace directories by line. */
#define TABLESPACES_FILE "new-tablespaces"

enum {
    MAJOR_MIN = 15,
    MAJOR_MAX = 40, /* Upper bound for the search for binaries. */
    CONTROL_MS = 8000,
    QUERY_MS = 2000,
    WAL_READ_MS = 120000,
    FREE_BYTES_MIN = 32 << 20, /* Two WAL segments. */
};

static bool path_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static const char *data_path(struct instance *in, const char *name)
{
    return instance_text(in, "%s/%s", in->data, name);
}

const char *work_path(struct instance *in, const char *name)
{
    return instance_text(in, "%s/%s", in->work, name);
}

static const char *data_parent(struct instance *in)
{
    return dirname(instance_text(in, "%s", in->data));
}

static const char *file_error(struct instance *in, const char *verb, const char *path)
{
    return instance_text(in, "%s cannot %s %s: %s", in->user, verb, path, strerror(errno));
}

/* -------------------------------------------------------------------- paths */

const char *directory_init_paths(struct instance *in, bool creates)
{
    const char *given = driver_text(in->d, "DataDirectory");
    char *path = given[0] != '\0'
                     ? instance_text(in, "%s", given)
                     : instance_text(in, "%s/%s", account_home(), in->d->copy.instance);
    char real[PATH_MAX];
    struct stat data, parent;

    for (size_t len = strlen(path); len > 1 && path[len - 1] == '/';)
        path[--len] = '\0';
    in->data = arena_printf(&in->d->arena, "%s", realpath(path, real) != NULL ? real : path);
    in->work = arena_printf(&in->d->arena, "%s.holdfast", in->data);
    /* Debian's pg_dropcluster removes the directory of the version, too. */
    if (!path_exists(data_parent(in)) &&
        strcmp(dirname(instance_text(in, "%s", data_parent(in))), account_home()) == 0 &&
        eaccess(account_home(), W_OK) == 0 && (!creates || mkdir(data_parent(in), 0755) != 0))
        return creates ? file_error(in, "create", data_parent(in)) : NULL;
    if (stat(data_parent(in), &parent) != 0 || eaccess(data_parent(in), W_OK) != 0)
        return instance_text(in,
                             "%s cannot write to %s, which must have space for clones beside the "
                             "data directory: run `install -d -o %s %s`",
                             in->user, data_parent(in), shell_word(in->user).text,
                             shell_path(data_parent(in)).text);
    if (stat(in->data, &data) == 0 && data.st_dev != parent.st_dev)
        return instance_text(
            in,
            "%s is a mount point, so no clone can replace it: keep the database in "
            "a directory below it, and set DataDirectory to that",
            in->data);
    if (creates && mkdir(in->work, 0700) != 0 && errno != EEXIST)
        return file_error(in, "create", in->work);
    return NULL;
}

static bool try_bin_dir(struct instance *in, const char *dir)
{
    snprintf(in->bin, sizeof in->bin, "%s", dir);
    return path_exists(instance_text(in, "%s/postgres", dir));
}

static bool try_packaged_programs(struct instance *in, uint64_t major)
{
    return try_bin_dir(in, instance_text(in, "/usr/lib/postgresql/%" PRIu64 "/bin", major)) ||
           try_bin_dir(in, instance_text(in, "/usr/pgsql-%" PRIu64 "/bin", major));
}

const char *directory_find_programs(struct instance *in, uint64_t major)
{
    const char *given = driver_text(in->d, "BinDirectory");
    bool is_found = false;

    if (major != 0 && major < MAJOR_MIN)
        return instance_text(in,
                             "the database is of PostgreSQL %" PRIu64 ": upgrade it to %d or later",
                             major, MAJOR_MIN);
    for (uint64_t one = MAJOR_MAX; given[0] == '\0' && !is_found && one >= MAJOR_MIN; one--)
        is_found = (major == 0 || one == major) && try_packaged_programs(in, one);
    if (is_found)
        return NULL;
    if (!try_bin_dir(in, given[0] != '\0' ? given : "/usr/bin"))
        return instance_text(in,
                             "this node lacks the server of PostgreSQL %" PRIu64
                             "%s%s: install its "
                             "package, or set BinDirectory",
                             MAX(major, MAJOR_MIN), given[0] != '\0' ? " in " : "", given);
    const char *output = tool_run(in, ARGV("postgres", "-V"), CONTROL_MS).output;
    const char *version = strchr(output, ')');
    uint64_t found = version != NULL ? strtoull(version + 1, NULL, 10) : 0;

    if (found == 0)
        return instance_text(in, "the version of %s/postgres is unknown, because -V failed: %s",
                             in->bin, tool_error_line(in, output));
    if (major != 0 ? found == major : found >= MAJOR_MIN)
        return NULL;
    return instance_text(in,
                         "%s has PostgreSQL %" PRIu64 ", but the database needs %" PRIu64
                         ": install that version, or correct BinDirectory",
                         in->bin, found, MAX(major, MAJOR_MIN));
}

/* --------------------------------------------------------------- inspecting */

const char *directory_run_pg_controldata(struct instance *in)
{
    return tool_run(in, ARGV("pg_controldata", in->data), CONTROL_MS).output;
}

const char *controldata_field(const char *control, const char *label)
{
    const char *found = strstr(control, label);

    if (found == NULL)
        return "";
    found += strlen(label);
    return found + strspn(found, ": ");
}

/* After a rewind, the control file has the source's latest checkpoint, and only the label has the
 * earlier one at which the replay begins. */
uint64_t directory_find_recovery_start(struct instance *in)
{
    const char *label = instance_read_file(in, data_path(in, "backup_label"));

    return wal_position_parse(label != NULL
                                  ? controldata_field(label, "START WAL LOCATION")
                                  : controldata_field(directory_run_pg_controldata(in),
                                                      "Latest checkpoint's REDO location"));
}

static uint64_t controldata_timeline(const char *control)
{
    return strtoull(controldata_field(control, "Latest checkpoint's TimeLineID"), NULL, 10);
}

static bool directory_is_empty(const char *path)
{
    DIR *dir = opendir(path);
    unsigned count = 0;

    if (dir == NULL)
        return errno == ENOENT;
    while (readdir(dir) != NULL)
        count++;
    closedir(dir);
    return count <= 2;
}

static bool holds_unrecovered_backup(struct instance *in)
{
    return !path_exists(data_path(in, "standby.signal")) &&
           (path_exists(data_path(in, "recovery.signal")) ||
            path_exists(data_path(in, "backup_label")));
}

/* The marker of an unfinished rewind does not count for a backup that has been restored since. */
static bool rewind_is_unfinished(struct instance *in)
{
    struct stat marker, label;

    if (stat(work_path(in, MARKER_REWINDING), &marker) != 0)
        return false;
    const char *text = instance_read_file(in, data_path(in, "backup_label"));

    return text == NULL || strstr(text, "BACKUP METHOD: pg_rewind") != NULL ||
           stat(data_path(in, "backup_label"), &label) != 0 || label.st_ctime <= marker.st_mtime ||
           !path_exists(data_path(in, "global/pg_control"));
}

bool directory_was_restored(struct instance *in)
{
    /* A restore writes the control file last. */
    return !in->database.is_restored && holds_unrecovered_backup(in) && !rewind_is_unfinished(in) &&
           path_exists(data_path(in, "global/pg_control"));
}

/* Take the timeline from the newest history file, which a standby gets before any WAL of it. The
 * control file changes only at a checkpoint, and replay may lag far behind acknowledged WAL. */
void directory_refresh_state(struct instance *in)
{
    DIR *dir = opendir(data_path(in, "pg_wal"));

    for (const struct dirent *e = NULL; dir != NULL && (e = readdir(dir)) != NULL;) {
        char *rest = NULL;
        uint64_t timeline = strtoull(e->d_name, &rest, 16);

        if (strcmp(rest, ".history") == 0 && timeline > in->database.timeline &&
            !timeline_is_placeholder(in, timeline))
            in->database.timeline = timeline;
        if (*rest == '\0' && rest - e->d_name == SEGMENT_NAME_LENGTH) {
            char digits[] = "00000000";

            timeline = strtoull(memcpy(digits, e->d_name, sizeof digits - 1), NULL, 16);
            in->database.wal_timeline = MAX(in->database.wal_timeline, timeline);
        }
    }
    if (dir != NULL)
        closedir(dir);
    in->database.skipped = 0;
    while (timeline_is_placeholder(in, in->database.timeline - in->database.skipped - 1))
        in->database.skipped++;
    /* An interrupted promotion can leave a segment of a timeline that never began. */
    in->database.wal_timeline = MIN(in->database.wal_timeline, in->database.timeline);
    in->database.is_standby = path_exists(data_path(in, "standby.signal"));
    in->database.is_restored = holds_unrecovered_backup(in);
    in->database.is_prepared =
        in->database.is_restored && path_exists(data_path(in, "recovery.signal"));
}

const char *directory_inspect_database(struct instance *in)
{
    struct database found = {0};

    in->database = found;
    if (rewind_is_unfinished(in) || directory_is_empty(in->data))
        return directory_find_programs(in, in->view.record.major);
    if (!file_read_number(data_path(in, "PG_VERSION"), &found.major))
        return instance_text(in,
                             "%s is neither empty nor a database that %s can read: move it aside, "
                             "or correct DataDirectory",
                             in->data, in->user);
    const char *fault = directory_find_programs(in, found.major);

    if (fault != NULL)
        return fault;
    const char *control = directory_run_pg_controldata(in);

    found.system = strtoull(controldata_field(control, "Database system identifier"), NULL, 10);
    if (found.system == 0)
        return instance_text(in,
                             "the database in %s is incomplete: %s; move it aside, so that "
                             "Holdfast clones the primary",
                             in->data, tool_error_line(in, control));
    found.timeline = found.wal_timeline = controldata_timeline(control);
    (void)file_read_number(data_path(in, LINEAGE_FILE), &found.lineage);
    in->database = found;
    directory_refresh_state(in);
    return NULL;
}

const char *directory_check_identity(struct instance *in)
{
    const struct record *r = &in->view.record;

    if (r->version == 0 || in->database.system == 0 || in->database.system == r->system)
        return NULL;
    return instance_text(
        in,
        "%s holds another database (system identifier %" PRIu64 ", not %" PRIu64
        "): move it aside, so that Holdfast clones the primary. To use it instead of the "
        "cluster's database, take the group set offline and run %s",
        in->data, in->database.system, r->system, cluster_delete_command(in, RECORD_PREFIX));
}

static const char *format_lsn_option(struct instance *in, const char *option, uint64_t position)
{
    return instance_text(in, "%s=%" PRIX64 "/%" PRIX64, option, position >> 32,
                         position & UINT32_MAX);
}

static uint64_t controldata_segment_bytes(const char *control)
{
    return MAX(strtoull(controldata_field(control, "Bytes per WAL segment"), NULL, 10), 1);
}

static const char *wal_segment_name(struct instance *in, const char *control, uint64_t timeline,
                                    uint64_t position)
{
    return instance_text(in, "%08" PRIX64 "%08" PRIX64 "%08" PRIX64, timeline, position >> 32,
                         (position & UINT32_MAX) / controldata_segment_bytes(control));
}

const char *directory_read_history(struct instance *in, uint64_t timeline)
{
    const char *text = instance_read_file(
        in, data_path(in, instance_text(in, "pg_wal/%08" PRIX64 ".history", timeline)));

    return text != NULL ? text : "";
}

static uint64_t read_wal_to_its_end(struct instance *in, const char *control)
{
    uint64_t timeline = in->database.wal_timeline, bytes = controldata_segment_bytes(control);
    uint64_t start = wal_position_parse(controldata_field(control, "Latest checkpoint location"));
    const char *history = directory_read_history(in, timeline);

    for (uint64_t earlier = 1; earlier < timeline; earlier++) /* pg_waldump reads only one. */
        start = MAX(start, history_fork_position(history, earlier));
    uint64_t last = start;

    while (path_exists(instance_text(in, "%s/pg_wal/%s", in->data,
                                     wal_segment_name(in, control, timeline, last + bytes))))
        last += bytes;
    const struct tool_result result =
        tool_run(in,
                 ARGV("pg_waldump", "--stats", "--path", data_path(in, "pg_wal"),
                      format_lsn_option(in, "--start", start),
                      wal_segment_name(in, control, timeline, start),
                      wal_segment_name(in, control, timeline, last)),
                 WAL_READ_MS);
    /* The statistics begin with "WAL statistics between 0/1000028 and 0/1000100:". */
    const char *range = strstr(controldata_field(result.output, "WAL statistics between"), " and ");

    return range != NULL ? wal_position_parse(range + strlen(" and ")) : 0;
}

uint64_t directory_find_wal_end(struct instance *in, uint64_t *ret_needed)
{
    const char *control = directory_run_pg_controldata(in);
    uint64_t end = read_wal_to_its_end(in, control);
    uint64_t needed =
        wal_position_parse(controldata_field(control, "Minimum recovery ending location"));
    bool is_on_timeline = strtoull(controldata_field(control, "Min recovery ending loc's timeline"),
                                   NULL, 10) == in->database.wal_timeline;

    *ret_needed = end != 0 && needed > end && is_on_timeline ? needed : 0;
    return wal_position_parse(controldata_field(control, "Backup start location")) == 0 &&
                   needed <= end
               ? end
               : 0;
}

bool directory_wal_ends_before(struct instance *in, uint64_t position)
{
    const char *control = directory_run_pg_controldata(in);
    uint64_t checkpoint =
        wal_position_parse(controldata_field(control, "Latest checkpoint location"));

    /* pg_waldump reads only one timeline. */
    if (checkpoint == 0 || position <= checkpoint ||
        controldata_timeline(control) != in->database.timeline)
        return false;
    const struct tool_result result = tool_run(
        in,
        ARGV("pg_waldump", "--quiet", "--path", data_path(in, "pg_wal"), "--timeline",
             instance_text(in, "%" PRIu64, in->database.timeline),
             format_lsn_option(in, "--start", checkpoint), format_lsn_option(in, "--end", position),
             wal_segment_name(in, control, in->database.timeline, checkpoint),
             wal_segment_name(in, control, in->database.timeline, position - 1)),
        WAL_READ_MS);

    /* pg_waldump of early 15.x reports this error if `position` is inside a record. */
    if (strstr(result.output, "missing contrecord") != NULL)
        return false;
    return !result.has_succeeded && (strstr(result.output, "error in WAL record") != NULL ||
                                     strstr(result.output, "could not find file") != NULL ||
                                     strstr(result.output, "could not open file") != NULL);
}

uint64_t disk_free_bytes(const char *path)
{
    struct statvfs disk;

    return statvfs(path, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : UINT64_MAX;
}

bool directory_is_full(struct instance *in)
{
    return MIN(disk_free_bytes(in->data), disk_free_bytes(data_path(in, "pg_wal"))) <
           FREE_BYTES_MIN;
}

bool directory_database_is_gone(struct instance *in)
{
    return in->database.system != 0 && !path_exists(data_path(in, "global/pg_control")) &&
           errno == ENOENT;
}

/* ----------------------------------------------------------------- changing */

static const char *write_file(struct instance *in, const char *path, const char *text)
{
    const struct file_options options = {.suffix = ".new", .durability = FILE_SYNC_DIRECTORY};

    return file_replace(path, text, strlen(text), options) ? NULL : file_error(in, "write", path);
}

bool directory_has_marker(struct instance *in, const char *marker)
{
    return path_exists(work_path(in, marker));
}

const char *directory_set_marker(struct instance *in, const char *marker, bool is_set)
{
    if (is_set)
        return write_file(in, work_path(in, marker), "");
    if (unlink(work_path(in, marker)) == 0 ? file_sync(in->work) : errno == ENOENT)
        return NULL;
    return file_error(in, "remove", work_path(in, marker));
}

const char *directory_make_standby(struct instance *in)
{
    const char *fault = write_file(in, data_path(in, "standby.signal"), "");

    if (fault != NULL)
        return fault;
    unlink(data_path(in, "recovery.signal"));
    in->database.is_standby = true;
    in->database.is_restored = in->database.is_prepared = false;
    return directory_set_marker(in, MARKER_STARTING, false);
}

const char *directory_undo_partial_promotion(struct instance *in)
{
    if (in->database.system == 0 || in->database.is_standby || in->database.is_restored)
        return NULL;
    const char *control = directory_run_pg_controldata(in);

    return strstr(control, "in archive recovery") != NULL ||
                   strstr(control, "down in recovery") != NULL
               ? directory_make_standby(in)
               : NULL;
}

const char *directory_set_lineage(struct instance *in, uint64_t lineage)
{
    if (lineage == in->database.lineage)
        return NULL;
    const char *fault =
        write_file(in, data_path(in, LINEAGE_FILE), instance_text(in, "%" PRIu64 "\n", lineage));

    if (fault == NULL)
        in->database.lineage = lineage;
    return fault;
}

/* ---------------------------------------------------------------- replacing */

static const char *format_utc_timestamp(struct instance *in)
{
    time_t now = time(NULL);
    struct tm parts;
    char text[32];

    strftime(text, sizeof text, "%Y%m%dT%H%M%SZ", gmtime_r(&now, &parts));
    return instance_text(in, "%s", text);
}

const char *const *directory_discard_command(struct instance *in)
{
    char *rest = instance_read_file(in, work_path(in, TABLESPACES_FILE));
    char wal[PATH_MAX];

    if (!path_exists(work_path(in, "new")) && rest == NULL)
        return NULL;
    const char *const *argv = argv_join(in, ARGV("/bin/rm", "-rf", work_path(in, "new")),
                                        ARGV(realpath(work_path(in, "new/pg_wal"), wal) != NULL
                                                 ? instance_text(in, "%s", wal)
                                                 : NULL));

    while (rest != NULL && *rest != '\0')
        argv = argv_join(in, argv, ARGV(strsep(&rest, "\n")));
    return argv_join(in, argv, ARGV(work_path(in, TABLESPACES_FILE)));
}

static const char *build_timestamped_path(struct instance *in, const char *parent)
{
    return instance_text(in, "%s/%s-%s", parent, in->d->copy.instance, format_utc_timestamp(in));
}

/* By default a base backup uses the disk to which the present pg_wal is linked. */
const char *directory_choose_wal_parent(struct instance *in)
{
    const char *given = driver_text(in->d, "WalDirectory");
    char wal[PATH_MAX];
    struct stat own, above;

    if (given[0] != '\0' || realpath(data_path(in, "pg_wal"), wal) == NULL ||
        strncmp(wal, data_path(in, ""), strlen(in->data) + 1) == 0)
        return given;
    const char *parent = dirname(instance_text(in, "%s", wal));
    bool fits_beside = stat(wal, &own) == 0 && stat(parent, &above) == 0 &&
                       own.st_dev == above.st_dev && eaccess(parent, W_OK) == 0;

    return fits_beside ? parent : instance_text(in, "%s", wal);
}

const char *const *directory_new_data_arguments(struct instance *in)
{
    const char *wal = directory_choose_wal_parent(in);

    return argv_join(in, ARGV("--pgdata", work_path(in, "new")),
                     ARGV(wal[0] != '\0' ? "--waldir" : NULL, build_timestamped_path(in, wal)));
}

/* List the primary's tablespaces. Strip the timestamped name that an earlier base backup added. */
static const char tablespaces_query[] =
    "SELECT path, regexp_replace(path, '/[^/]+-[0-9]{8}T[0-9]{6}Z$', '') AS location "
    "FROM pg_tablespace, pg_tablespace_location(oid) AS path WHERE path ~ '^/[^=[:cntrl:]]+$'";

const char *const *directory_map_tablespaces(struct instance *in, const char *source)
{
    const char *const *none = argv_join(in, ARGV(NULL), ARGV(NULL)), *const *options = none;
    const char *list = "";
    struct session s = {0};
    bool has_answered = sql_run(&s, instance_text(in, "%s replication=database", source),
                                tablespaces_query, QUERY_MS) == SQL_DONE;

    for (int row = 0; has_answered && row < PQntuples(s.result); row++) {
        const char *path = build_timestamped_path(in, sql_text(&s, row, "location"));

        if (path_exists(path)) /* Never list an existing directory: a cleanup may delete it. */
            continue;
        list = instance_text(in, "%s%s\n", list, path);
        options = argv_join(
            in, options, ARGV("-T", instance_text(in, "%s=%s", sql_text(&s, row, "path"), path)));
    }
    sql_close(&s);
    return list[0] != '\0' && write_file(in, work_path(in, TABLESPACES_FILE), list) == NULL
               ? options
               : none;
}

const char *directory_replaced_name(struct instance *in, const char *path)
{
    return instance_text(in, "%s.replaced-%s", path, format_utc_timestamp(in));
}

const char *directory_install_new_data(struct instance *in, bool as_standby)
{
    const char *aside = directory_replaced_name(in, in->data);
    const char *fault = as_standby ? write_file(in, work_path(in, "new/standby.signal"), "") : NULL;

    /* Remove the list of unfinished tablespaces first, so that no cleanup deletes them in use. */
    fault = fault != NULL ? fault : directory_set_marker(in, TABLESPACES_FILE, false);
    fault = fault != NULL ? fault : kept_files_set_aside(in, false);
    fault = fault != NULL ? fault : directory_set_marker(in, MARKER_REWINDING, true);
    if (fault != NULL)
        return fault;
    if (!directory_is_empty(in->data)) {
        if (rename(in->data, aside) != 0)
            return file_error(in, "rename", in->data);
        driver_log("the former data directory was moved to %s", aside);
    }
    if (rename(work_path(in, "new"), in->data) != 0 || !file_sync(data_parent(in)))
        return file_error(in, "create", in->data);
    fault = kept_files_put_back(in);
    return fault != NULL ? fault : directory_inspect_database(in);
}

const char *directory_describe_old_data_dirs(struct instance *in)
{
    const char *text = NULL;
    glob_t found;

    if (glob(instance_text(in, "%s.replaced-*", in->data), 0, NULL, &found) != 0)
        return NULL;
    text = instance_text(in, "%s", found.gl_pathv[found.gl_pathc - 1]);
    if (found.gl_pathc > 1)
        text = instance_text(in, "%s and %zu older ones", text, found.gl_pathc - 1);
    globfree(&found);
    return text;
}
