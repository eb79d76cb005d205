#include "resources/types/postgresql/backups/timelines.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "resources/types/postgresql/cluster.h"

/* A real history file begins with a number. settings_restore_command_up_to() relies on that, too.
 */
static const char placeholder[] = "# Holdfast has skipped this timeline. Do not remove the file.\n";

uint64_t timelines_last_taken(struct instance *in)
{
    const char *note = cluster_get_note(in, TAKEN_PREFIX);

    return strtoull(attribute_field(note, "system"), NULL, 10) == in->database.system
               ? strtoull(attribute_field(note, "timeline"), NULL, 10)
               : 0;
}

void timelines_record_taken(struct instance *in, uint64_t timeline)
{
    if (timeline > timelines_last_taken(in))
        cluster_write_note(in, TAKEN_PREFIX,
                           instance_text(in, "system=%" PRIu64 " timeline=%" PRIu64,
                                         in->database.system, timeline));
}

static const char *history_path(struct instance *in, uint64_t timeline)
{
    return instance_text(in, "%s/pg_wal/%08" PRIX64 ".history", in->data, timeline);
}

static const char *status_path(struct instance *in, uint64_t timeline, const char *status)
{
    return instance_text(in, "%s/pg_wal/archive_status/%08" PRIX64 ".history.%s", in->data,
                         timeline, status);
}

bool timeline_is_placeholder(struct instance *in, uint64_t timeline)
{
    char first[2];

    return file_read_prefix(history_path(in, timeline), first, sizeof first) > 0 && first[0] == '#';
}

static void create_file(const char *path, const char *text)
{
    const struct file_options options = {.suffix = ".new", .durability = FILE_SYNC_DIRECTORY};

    if (access(path, F_OK) != 0 && !file_replace(path, text, strlen(text), options))
        driver_log("%s cannot be written: %s", path, strerror(errno));
}

static bool is_skipped(uint64_t timeline, uint64_t last, const char *history)
{
    return timeline <= last && history_fork_position(history, timeline) == 0;
}

void timelines_skip(struct instance *in, uint64_t last, const char *history)
{
    DIR *dir = opendir(instance_text(in, "%s/pg_wal", in->data));

    for (const struct dirent *e = NULL; dir != NULL && (e = readdir(dir)) != NULL;) {
        char *rest = NULL;
        uint64_t timeline = strtoull(e->d_name, &rest, 16);

        if (strcmp(rest, ".history") == 0 && timeline > in->database.timeline &&
            !is_skipped(timeline, last, history) && timeline_is_placeholder(in, timeline))
            unlink(history_path(in, timeline));
    }
    if (dir != NULL)
        closedir(dir);
    for (uint64_t timeline = in->database.timeline + 1; timeline <= last; timeline++)
        if (is_skipped(timeline, last, history))
            create_file(history_path(in, timeline), placeholder);
}

void timelines_offer_placeholder(struct instance *in, uint64_t timeline, bool offers)
{
    if (!offers) {
        unlink(status_path(in, timeline, "ready"));
        return;
    }
    driver_log("archiving a placeholder for the skipped timeline %" PRIu64
               ", so that a restore finds the later ones",
               timeline);
    create_file(history_path(in, timeline), placeholder);
    unlink(status_path(in, timeline, "done"));
    create_file(status_path(in, timeline, "ready"), "");
}
