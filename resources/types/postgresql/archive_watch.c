#include "resources/types/postgresql/archive_watch.h"

#include <inttypes.h>

#include "base/clock.h"
#include "resources/types/postgresql/archive_push.h"
#include "resources/types/postgresql/settings.h"
#include "resources/types/postgresql/tool.h"

#define FETCHED "pgsql_tmp_holdfast_history"

enum { LOOK_EVERY_MS = 60000 };

/* The arguments are the data directory and the restore command. */
static const char script[] =
    "cd \"$1\" && rm -f " FETCHED " && PGBACKREST_ARCHIVE_ASYNC=n sh -c \"$2\" && "
    "[ -s " FETCHED " ]; status=$?; rm -f " FETCHED "; exit $status";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct tool tool;
    uint64_t begin_ms;
    bool has_found;
} watch;

const char *archive_watch_poll(struct instance *in)
{
    const char *name = instance_text(in, "%08" PRIX64 ".history", in->database.timeline + 1);
    struct tool_result result;

    if (watch.tool.pid != 0 && tool_exited(in, &watch.tool, 0, &result))
        watch.has_found = result.has_succeeded;
    if (watch.begin_ms == 0 || elapsed_ms(watch.begin_ms) >= LOOK_EVERY_MS) {
        const char *command = settings_restore_command(in);

        tool_kill(&watch.tool);
        watch.begin_ms = clock_boot_ms();
        watch.has_found &= command[0] != '\0';
        if (command[0] != '\0')
            tool_start(in, &watch.tool,
                       ARGV("/bin/sh", "-c", script, "sh", in->data,
                            command_expand(in, command, name, FETCHED)));
    }
    if (!watch.has_found)
        return NULL;
    return instance_text(in,
                         "the WAL archive has %s, which another server has written, such as the "
                         "trial of a restore. A restore would follow that timeline, and lack "
                         "commits: stop that server, and remove the files whose names begin with "
                         "%.8s from the archive",
                         name, name);
}

void archive_watch_cancel(void)
{
    tool_kill(&watch.tool);
    memset(&watch, 0, sizeof watch);
}
