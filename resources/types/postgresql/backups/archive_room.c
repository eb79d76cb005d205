#include "resources/types/postgresql/backups/archive_room.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/format/shell_quote.h"
#include "resources/types/postgresql/backups/wal_files.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/tool.h"

#define CONSENT "yes"

enum {
    MIB = 1 << 20,
    TOOL_MS = 8000,
    FILES_MIN = 3, /* Fewer files are no backlog, and giving them up would free nothing. */
};

const char *archive_room_ask_for_decision(struct instance *in, const struct ledger *l,
                                          uint64_t count)
{
    if (l->system == 0 || count < FILES_MIN)
        return NULL;
    uint64_t bytes = count * l->segment_bytes;
    uint64_t free_bytes = disk_free_bytes(wal_files_path(in, WAL_DIRECTORY, ""));
    const char *consent = instance_text(in, GAP_CONSENT_PREFIX "%s=" CONSENT, in->d->copy.instance);

    if (bytes < free_bytes / 2)
        return NULL;
    return instance_text(
        in,
        "the archive lacks %" PRIu64 " MB of WAL that this copy keeps, and its disk has %" PRIu64
        " MB left, so decide before the server stops: make archive_command work (see the copy's "
        "log), add space, or give those files up with `holdfast attribute set %s`. No restore "
        "could then get past that gap",
        bytes / MIB, free_bytes / MIB, shell_operand(consent).text);
}

bool archive_room_has_consent(struct instance *in)
{
    return strcmp(cluster_get_note(in, GAP_CONSENT_PREFIX), CONSENT) == 0;
}

bool archive_room_spend_consent(struct instance *in)
{
    return cluster_write_note(in, GAP_CONSENT_PREFIX, "");
}

/* Get max_slot_wal_keep_size as the server would read it, in bytes; UINT64_MAX: no limit. */
static uint64_t read_slot_limit(struct instance *in)
{
    const char *conf = instance_text(in, "config_file=%s", work_path(in, "postgresql.conf"));
    const struct tool_result result = tool_run(
        in, ARGV("postgres", "-C", "max_slot_wal_keep_size", "-D", in->data, "-c", conf), TOOL_MS);

    return result.has_succeeded && isdigit((unsigned char)result.output[0])
               ? strtoull(result.output, NULL, 10) * MIB
               : UINT64_MAX;
}

/* Get the position before which the directory needs no WAL. One that a rewind has left unusable
 * needs none at all. */
static uint64_t find_oldest_needed(struct instance *in)
{
    if (in->database.system == 0)
        return UINT64_MAX;
    uint64_t redo = directory_find_recovery_start(in);
    uint64_t limit = read_slot_limit(in);

    return redo - MIN(redo, limit);
}

static bool may_remove(struct instance *in, const struct ledger *l, const char *name,
                       struct wal_range file)
{
    /* A directory that is going to be replaced keeps what it may have of another history. */
    if (in->database.system == 0)
        return ledger_has_passed(l, file);
    if (in->database.lineage != in->view.record.lineage && ledger_has_passed(l, file) &&
        ledger_shares(l, in->database.lineage, file.timeline))
        return true;
    /* The waiting files of an abandoned history would never be archived. */
    return !ledger_lacks(l, file) &&
           ((in->database.lineage != l->lineage && l->lineage == in->view.record.lineage &&
             rules_primary_is_running(&in->view)) ||
            wal_files_written_at(in, WAL_STATUS, instance_text(in, "%s.ready", name)) == 0);
}

void archive_room_free(struct instance *in, const struct ledger *l)
{
    bool is_unusable = in->database.system == 0 && directory_has_marker(in, MARKER_REWINDING);

    if (l->system == 0 || (l->system != in->database.system && !is_unusable) ||
        in->database.is_restored || (in->report.role == ROLE_STANDBY && !directory_is_full(in)))
        return;
    const struct wal_names names = wal_files_list(in, WAL_DIRECTORY);
    uint64_t free_bytes = disk_free_bytes(wal_files_path(in, WAL_DIRECTORY, ""));

    /* A copy that does not stream may need room for a clone, long before its disk is full. */
    if (!directory_is_full(in) && names.count * l->segment_bytes / 2 <= free_bytes)
        return;
    uint64_t oldest = find_oldest_needed(in), count = 0;
    struct wal_range file;

    for (size_t i = 0; i < names.count; i++) {
        const char *name = names.items[i];

        if (!wal_file_parse(l, name, "", &file) || file.first == HISTORY_SEGMENT ||
            file.end * l->segment_bytes > oldest || !may_remove(in, l, name, file))
            continue;
        wal_files_remove(in, WAL_DIRECTORY, name);
        wal_files_remove(in, WAL_STATUS, instance_text(in, "%s.done", name));
        count++;
    }
    if (count > 0)
        driver_log("the disk is nearly full: removed %" PRIu64
                   " WAL files that the archive does not need",
                   count);
}
