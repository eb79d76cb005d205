#include "resources/types/postgresql/backups/archive_push.h"

#include <dirent.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/tool.h"

/* Where restore_command puts a file for comparison. Backup tools skip names like this one. */
#define FETCHED "pgsql_tmp_holdfast"

enum {
    BUSY_MS = 2000,
    COMMAND_MS = 300000,
    AGAIN_MS = 2000,
    AGAIN_MS_MAX = 30000,
};

/* The arguments are the data directory, the archive command, the restore command, and the file.
 * Many archive commands refuse a file that is there already. If the archive returns the same bytes,
 * that is as good as a success. pgBackRest's asynchronous mode handles only the server's own files.
 */
static const char script[] =
    "cd \"$1\" || exit; export PGBACKREST_ARCHIVE_ASYNC=n; sh -c \"$2\" && exit; "
    "[ -n \"$3\" ] && rm -f " FETCHED " && sh -c \"$3\" && cmp -s " FETCHED " \"$4\"; "
    "status=$?; rm -f " FETCHED "; exit $status";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct tool tool;
    struct wal_range file; /* The file that was begun last; zeroed before each pass over them. */
    bool is_archived;      /* `file` is archived, but the cluster's ledger may not say so yet. */
    bool has_failed;
    uint64_t since_ms; /* When the command began, or the last pass ended. */
    uint64_t again_ms;
} push;

const char *command_escape(struct instance *in, const char *text)
{
    char *escaped = arena_alloc(&in->arena, 2 * strlen(text) + 1), *to = escaped;

    for (const char *c = text; *c != '\0'; c++) {
        if (*c == '%')
            *to++ = '%';
        *to++ = *c;
    }
    return escaped;
}

const char *command_expand(struct instance *in, const char *command, const char *name,
                           const char *path)
{
    const char *text = "";

    for (const char *rest = command;;) {
        size_t len = strcspn(rest, "%");

        text = instance_text(in, "%s%.*s", text, (int)len, rest);
        rest += len;
        if (rest[0] == '\0' || rest[1] == '\0')
            return instance_text(in, "%s%s", text, rest);
        if (rest[1] == 'f' || rest[1] == 'p')
            text = instance_text(in, "%s%s", text, rest[1] == 'f' ? name : path);
        else if (rest[1] == 'r') /* The archive must keep all its files. */
            text = instance_text(in, "%s%024d", text, 0);
        else
            text = instance_text(in, "%s%.*s", text, rest[1] == '%' ? 1 : 2, rest);
        rest += 2;
    }
}

static bool comes_before(struct wal_range a, struct wal_range b)
{
    return a.timeline != b.timeline ? a.timeline < b.timeline : a.first < b.first;
}

/* Count the owed files that this copy has, and find the first one after `push.file`. A file beyond
 * `position` may be incomplete, or a recycled one with old contents. */
static uint64_t find_owed_files(struct instance *in, const struct ledger *l, uint64_t position,
                                struct wal_range *ret_next)
{
    DIR *dir = l->count > 0 ? opendir(instance_text(in, "%s/pg_wal", in->data)) : NULL;
    struct wal_range file;
    uint64_t count = 0;

    *ret_next = (struct wal_range){0};
    if (dir == NULL)
        return 0;
    for (const struct dirent *e = NULL; (e = readdir(dir)) != NULL;) {
        if (!wal_file_parse(l, e->d_name, "", &file) ||
            !ledger_owes(l, file.timeline, file.first) || file.end * l->segment_bytes > position)
            continue;
        count++;
        if (comes_before(push.file, file) &&
            (ret_next->timeline == 0 || comes_before(file, *ret_next)))
            *ret_next = file;
    }
    closedir(dir);
    return count;
}

static const char *file_name(struct instance *in, const struct ledger *l)
{
    return wal_file_name(l, push.file.timeline, push.file.first, &in->arena);
}

static void begin_command(struct instance *in, const struct ledger *l, const char *command)
{
    const char *name = file_name(in, l), *path = instance_text(in, "pg_wal/%s", name);

    push.since_ms = clock_boot_ms();
    tool_start(in, &push.tool,
               ARGV("/bin/sh", "-c", script, "sh", in->data,
                    command_expand(in, command, name, path),
                    command_expand(in, settings_restore_command(in), name, FETCHED), path));
}

static void poll_command(struct instance *in, const struct ledger *l)
{
    struct tool_result result;

    if (!tool_exited(in, &push.tool, 0, &result)) {
        if (elapsed_ms(push.since_ms) < COMMAND_MS)
            return;
        tool_kill(&push.tool);
        result.output = "it has timed out";
    }
    /* The server renames a file before it overwrites it. */
    push.is_archived =
        result.has_succeeded &&
        access(instance_text(in, "%s/pg_wal/%s", in->data, file_name(in, l)), F_OK) == 0;
    push.has_failed |= !push.is_archived;
    if (push.is_archived)
        driver_log("archived %s, which the archive may have lacked", file_name(in, l));
    else
        driver_log("archive_command has failed for %s, which the archive may lack: %s",
                   file_name(in, l), tool_error_line(in, result.output));
}

uint64_t archive_push_owed(struct instance *in, struct ledger *l, const char *command,
                           uint64_t position)
{
    struct wal_range next;

    if (push.tool.pid != 0)
        poll_command(in, l);
    push.is_archived &= ledger_owes(l, push.file.timeline, push.file.first);
    if (push.is_archived)
        ledger_settle(l, push.file);
    uint64_t count = find_owed_files(in, l, position, &next);
    bool rests = push.file.timeline == 0 && elapsed_ms(push.since_ms) < push.again_ms;

    if (push.tool.pid != 0 || push.is_archived) {
        in->is_busy |= !push.has_failed && elapsed_ms(push.since_ms) < BUSY_MS;
    } else if (count == 0) {
        archive_push_cancel();
    } else if (next.timeline == 0) {
        push.file = next;
        push.since_ms = clock_boot_ms();
        push.again_ms = MIN(MAX(2 * push.again_ms, AGAIN_MS), AGAIN_MS_MAX);
    } else if (!rests) {
        push.file = next;
        begin_command(in, l, command);
        in->is_busy |= !push.has_failed;
    }
    return count;
}

bool archive_push_has_failed(void)
{
    return push.has_failed;
}

void archive_push_cancel(void)
{
    tool_kill(&push.tool);
    memset(&push, 0, sizeof push);
}
