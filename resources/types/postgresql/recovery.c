#include "resources/types/postgresql/recovery.h"

#include <inttypes.h>

#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/backups/archive_watch.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/tool.h"

static const char *with_restore_command(struct instance *in, const char *role, const char *command)
{
    return instance_text(in, "%srestore_command = %s\n", role, given_quote(command, &in->arena));
}

/* The backup tool's own restore_command is in postgresql.auto.conf, and overrides this one. Without
 * hot_standby, no client sees the past, and no limit has to match that of the former primary. */
static const char *run_prepared_recovery(struct instance *in, const char *role)
{
    driver_log("recovering the backup that was restored into %s", in->data);
    return server_start(in, with_restore_command(in, role, settings_restore_command(in)),
                        ARGV("-c", "hot_standby=off", "-c", "recovery_target_action=promote"));
}

const char *recovery_start_server(struct instance *in, const char *role)
{
    const char *command = settings_restore_command(in);

    if (in->database.is_prepared)
        return run_prepared_recovery(in, role);
    /* The server would wait for each answer, until it is killed as hung. */
    if (command[0] != '\0' &&
        archive_watch_hangs(in, instance_get_numeric_property(in, "HangTimeout") / 2)) {
        driver_log("restore_command hangs, so the new timeline skips only the numbers that the "
                   "archive was known to have");
        command = "";
    }
    if (server_is_tracked() && command[0] == '\0')
        return server_write_role_conf(in, role);
    /* Only a start can keep the server from following a later timeline that the archive has. */
    if (server_is_tracked())
        server_stop(in, SHUTDOWN_FAST, false);
    if (!server_is_tracked() && !archive_prepare_standby(in))
        return "this copy must first archive or set aside the WAL that the archive lacks: see its "
               "warning";
    archive_hand_over(in);
    const char *fault =
        server_is_tracked() ? "the standby does not shut down" : directory_make_standby(in);

    if (fault != NULL)
        return fault;
    archive_forget_waiting_files(in, false);
    if (command[0] != '\0')
        role = with_restore_command(
            in, role,
            instance_text(in, "case %%f in *.history) ;; *) exit 1;; esac; (%s\n) || exit 1",
                          command));
    return server_start(in, role,
                        ARGV("-c", instance_text(in, "recovery_target_timeline=%" PRIu64,
                                                 in->database.wal_timeline)));
}
