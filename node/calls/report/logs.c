/* Finds the logs of a node: files with their rotated predecessors, and systemd's journal. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/spawn.h"
#include "node/calls/report/excerpt.h"
#include "node/calls/report/private.h"
#include "resources/os/logs/name.h"
#include "resources/os/logs/owner.h"
#include "resources/os/logs/rotate.h"

enum {
    OWN_LOG_BYTES = 4 << 20,
    SERVICE_LOG_BYTES = 1 << 20,
    SERVICE_LOGS_BYTES = 16 << 20, /* Size limit for all service logs together. */
    SERVICE_LOG_BYTES_MIN = 4096,  /* Each service's log gets at least this much. */
    JOURNAL_MS = 15000,
};

static struct excerpt excerpt_new(const struct collector *c, size_t bytes_max)
{
    return (struct excerpt){
        .since_ms = c->since_ms, .until_ms = c->until_ms, .bytes_max = bytes_max};
}

static void write_excerpt(struct collector *c, const char *file, struct excerpt *e)
{
    if (e->is_cut)
        write_report_note(
            c, "size-limit", file,
            arena_printf(&c->arena,
                         "The log is cut to its last %zu KiB in the time span, without overlong "
                         "lines. To get earlier timestamped lines, use an earlier --until.",
                         e->bytes_max >> 10));
    if (e->text.len > 0)
        write_redacted_text_file(c, file, &e->text);
    bytes_release(&e->text);
}

/* ---------------------------------------------------------------------- files */

static void read_file(struct collector *c, const char *path, int flags, struct excerpt *e)
{
    struct stat st;
    int error = stat(path, &st) != 0 ? errno : 0;

    if (error == 0 && !S_ISREG(st.st_mode))
        error = EINVAL;
    if (error == 0 && (uint64_t)st.st_mtime + 1 >= c->since_ms / 1000) {
        int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | flags);

        error = fd < 0 ? errno : excerpt_read(e, fd);
    }
    if (error != 0)
        note_unreadable_file(c, path, error);
}

static int compare_by_mtime(const void *a, const void *b)
{
    struct stat left = {0}, right = {0};

    stat(*(char *const *)a, &left);
    stat(*(char *const *)b, &right);
    return (left.st_mtime > right.st_mtime) - (left.st_mtime < right.st_mtime);
}

/* Add a log and its rotated files (.N, -DATE, .gz) to the report. Returns whether it exists. */
static bool add_log_with_rotated_files(struct collector *c, const char *path, const char *file)
{
    glob_t rotated = collector_glob(c, path, "[.-][0-9]*");
    struct excerpt e = excerpt_new(c, OWN_LOG_BYTES);
    bool exists = access(path, F_OK) == 0;

    if (rotated.gl_pathc > 0)
        qsort(rotated.gl_pathv, rotated.gl_pathc, sizeof(char *), compare_by_mtime);
    for (size_t i = 0; i < rotated.gl_pathc; i++) {
        const char *suffix = rotated.gl_pathv[i] + strlen(path);

        suffix += strspn(suffix, "0123456789.-");
        if (*suffix == '\0' || strcmp(suffix, "gz") == 0)
            read_file(c, rotated.gl_pathv[i], O_NOFOLLOW, &e);
        else /* Secrets cannot be redacted in a log with another compression. */
            note_unreadable_file(c, rotated.gl_pathv[i], ENOTSUP);
    }
    if (exists)
        read_file(c, path, 0, &e);
    write_excerpt(c, file, &e);
    globfree(&rotated);
    return exists;
}

static void add_service_log(struct collector *c, const char *path, size_t bytes_max)
{
    const char *rotated = arena_printf(&c->arena, "%s" LOG_ROTATED, path);
    struct excerpt e = excerpt_new(c, bytes_max);
    ino_t inode = log_inode(path);
    bool was_rotated = access(rotated, F_OK) == 0;

    e.begins_cut = was_rotated || log_has_sidecar(path, LOG_CUT);
    e.ends_cut = true;
    if (was_rotated)
        read_file(c, rotated, O_NOFOLLOW, &e);
    e.ends_cut = log_has_sidecar(path, LOG_FINGERPRINTS);
    read_file(c, path, O_NOFOLLOW, &e);
    /* The service may have been restarted with a new secret since the secrets were gathered. */
    int error = e.text.len > 0 ? redactor_add_fingerprints(&c->redactor, path) : 0;
    if (error == 0 && log_inode(path) != inode)
        error = ENOENT;
    if (error != 0) {
        note_unreadable_file(c, path, error);
        bytes_clear(&e.text);
    }
    write_excerpt(c, arena_printf(&c->arena, "services%s", strrchr(path, '/')), &e);
}

/* ---------------------------------------------------------------- the journal */

/* Read the journal entries of all boots that fit `matches` (NULL-terminated), newest first: a busy
 * unit has more than journalctl can print in time. Returns journalctl's exit status, or -1. */
static int run_journalctl(struct collector *c, const char *const matches[], struct excerpt *e)
{
    const char *args[24] = {"journalctl",
                            "--quiet",
                            "--no-pager",
                            "--all",
                            "--utc",
                            "--reverse",
                            "--namespace=*",
                            "--output=short-iso-precise",
                            arena_printf(&c->arena, "--since=@%" PRIu64, c->since_ms / 1000)};
    const struct spawn_plan plan = {.argv = args,
                                    .output = SPAWN_PIPE,
                                    .output_bytes_max = excerpt_reversed_bytes_max(e),
                                    .parent_death_signal = SIGKILL,
                                    .limit_ms = JOURNAL_MS};
    struct spawn s;
    size_t count = 0;

    while (args[count] != NULL)
        count++;
    if (c->until_ms != UINT64_MAX)
        args[count++] = arena_printf(&c->arena, "--until=@%" PRIu64 ".%03u999", c->until_ms / 1000,
                                     (unsigned)(c->until_ms % 1000));
    while (*matches != NULL)
        args[count++] = *matches++;
    spawn_start(&s, &plan);
    while (!spawn_poll(&s, SPAWN_FOREVER) && s.output.len < plan.output_bytes_max)
        continue;
    bool is_full = s.output.len == plan.output_bytes_max;

    excerpt_add_reversed(e, &s.output);
    spawn_stop(&s);
    return is_full ? 0 : s.status;
}

/* holdfast-web logs "alerts: ID STATE: PROGRAM FAILURE: OUTPUT". Drop OUTPUT: an alert program
 * keeps passwords in its own files, so the redactor does not know them. */
static void mask_alert_program_output(const struct collector *c, struct bytes *text)
{
    struct bytes kept = BYTES_INIT;

    for (size_t at = 0, len; at < text->len; at += len + 1) {
        char *line = (char *)text->data + at;

        len = (size_t)((char *)rawmemchr(line, '\n') - line);
        line[len] = '\0';
        const char *program = strstr(line, " begins: ");
        program = program != NULL ? program : strstr(line, " ends: ");
        program = program != NULL ? strchr(program, ':') + 1 : strstr(line, c->alert_dir);
        const char *output = program != NULL ? strstr(program, ": ") : NULL;
        if (output != NULL)
            bytes_printf(&kept, "%.*s: " SECRET_MASK "\n", (int)(output - line), line);
        else
            bytes_printf(&kept, "%s\n", line);
    }
    bytes_release(text);
    *text = kept;
}

static struct excerpt read_journal(struct collector *c, const char *file,
                                   const char *const matches[], size_t bytes_max)
{
    struct excerpt e = excerpt_new(c, bytes_max);
    int status = run_journalctl(c, matches, &e);

    if (status != 0 && status != SPAWN_NOT_RUN)
        write_report_note(c, "unreadable", file,
                          "journalctl has failed or timed out. Try it on the node.");
    return e;
}

/* Resources run in the daemon's systemd unit, and their syslog lines may hold secrets that are no
 * longer known. So read only the unit's stdout and stderr, which no resource writes to. */
static void add_holdfast_journals(struct collector *c, bool has_log_file)
{
    static const char *const daemon[] = {"_SYSTEMD_UNIT=holdfastd.service",
                                         "_TRANSPORT=stdout",
                                         "+",
                                         "UNIT=holdfastd.service",
                                         "+",
                                         "COREDUMP_UNIT=holdfastd.service",
                                         "+",
                                         "SYSLOG_IDENTIFIER=holdfastd",
                                         "+",
                                         "SYSLOG_IDENTIFIER=holdfast-monitor",
                                         "+",
                                         "SYSLOG_IDENTIFIER=holdfast-drbd",
                                         NULL};
    static const char *const web[] = {"--unit=holdfast-web.service", NULL};
    struct excerpt e = read_journal(c, "daemon-journal.log", daemon, OWN_LOG_BYTES);

    if (!has_log_file && e.text.len == 0)
        write_report_note(
            c, "no-log", "daemon.log",
            "The daemon has no log file, and the journal has no line in the time span. If its "
            "standard error goes elsewhere, as in a container, get the log there.");
    else if (!has_log_file && c->since_ms + clock_slewed_ms() < clock_wall_ms() &&
             access("/var/log/journal", F_OK) != 0)
        write_report_note(
            c, "not-retained", "daemon-journal.log",
            "The journal from before the last boot is lost. Create /var/log/journal to keep "
            "it in future.");
    write_excerpt(c, "daemon-journal.log", &e);
    e = read_journal(c, "web-journal.log", web, SERVICE_LOG_BYTES);
    mask_alert_program_output(c, &e.text);
    write_excerpt(c, "web-journal.log", &e);
}

/* ------------------------------------------------------------------- services */

static size_t find_resource_systemd_units(struct collector *c, struct collected **units)
{
    size_t count = 0;
    const char *unit;

    for (const struct collected *a = c->answers; a != NULL; a = a->next)
        for (uint32_t i = 0; strcmp(a->name, "resource.list") == 0 && i < a->tree->len; i++)
            if (value_get_str(value_get(&a->tree->items[i], "properties"), "ServiceName", SIZE_MAX,
                              &unit)) {
                collector_add_named_value(c, units, unit, NULL);
                count++;
            }
    return count;
}

static void add_service_logs(struct collector *c)
{
    glob_t logs = collector_glob(c, c->data, "/resources/*.log");
    struct collected *units = NULL;
    size_t share =
        SERVICE_LOGS_BYTES / (logs.gl_pathc + find_resource_systemd_units(c, &units) + 1);

    share = share < SERVICE_LOG_BYTES ? share : SERVICE_LOG_BYTES;
    share = share > SERVICE_LOG_BYTES_MIN ? share : SERVICE_LOG_BYTES_MIN;
    for (size_t i = 0; i < logs.gl_pathc; i++)
        add_service_log(c, logs.gl_pathv[i], share);
    for (const struct collected *u = units; u != NULL; u = u->next) {
        const char *const match[] = {arena_printf(&c->arena, "--unit=%s", u->name), NULL};
        const char *file =
            arena_printf(&c->arena, "units/%s", log_file_name(&c->arena, u->name, ".log"));
        struct excerpt e = read_journal(c, file, match, share);

        write_excerpt(c, file, &e);
    }
    globfree(&logs);
}

void collect_logs(struct collector *c)
{
    const char *log = c->log;

    if (log == NULL && c->data != NULL) /* Without systemd, `node join` puts the log here. */
        log = arena_printf(&c->arena, "%s/log", c->data);
    add_holdfast_journals(c, log != NULL && add_log_with_rotated_files(c, log, "daemon.log"));
    if (c->data == NULL) {
        write_report_note(c, "no-log", "services",
                          "The configuration file names no data directory.");
        return;
    }
    add_log_with_rotated_files(c, arena_printf(&c->arena, "%s/monitor.log", c->data),
                               "monitor.log");
    if (!c->withholds_services)
        add_service_logs(c);
}
