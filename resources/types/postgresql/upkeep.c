#include "resources/types/postgresql/upkeep.h"

#include "base/array.h"
#include "base/clock.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/backups/backup.h"
#include "resources/types/postgresql/clients/reachability.h"
#include "resources/types/postgresql/config/access.h"
#include "resources/types/postgresql/config/advice.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/served/served.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/slots/capture.h"
#include "resources/types/postgresql/tablespaces.h"

enum { UPKEEP_EVERY_MS = 2000 };

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static uint64_t last_ms;

/* Only a start tries the settings that wait for one, so their present values are the good ones. */
static void record_working_settings(struct instance *in)
{
    const struct session *s =
        server_query(in, "SELECT name, reset_val FROM pg_settings WHERE pending_restart AND "
                         "source <> 'command line' AND "
                         "NOT starts_with(name, '" RECOVERY_TARGET "') ORDER BY name");
    const char *held = "";

    if (s == NULL)
        return;
    for (int row = 0; row < PQntuples(s->result); row++)
        held =
            instance_text(in, "%s%s = %s # as at the last start\n", held, sql_text(s, row, "name"),
                          given_quote(sql_text(s, row, "reset_val"), &in->arena));
    settings_record_reload(in, held);
}

void upkeep_sync_configuration(struct instance *in, bool is_urgent)
{
    bool changed = false;

    backup_update_lock(in, false);
    if (!is_urgent && elapsed_ms(last_ms) < UPKEEP_EVERY_MS)
        return;
    const char *fault = settings_update(in, &changed), *of_access = access_update(in, &changed);

    if (changed)
        server_reload();
    last_ms = changed ? 0 : clock_boot_ms(); /* The next call checks the reload's effect. */
    const char *of_server = advice_update(in);

    fault = fault != NULL ? fault : of_access != NULL ? of_access : of_server;
    notice_warn(TOPIC_CONFIGURATION,
                fault != NULL ? instance_text(in,
                                              "the server keeps its last good configuration, "
                                              "because %s. Correct it",
                                              fault)
                              : NULL);
    tablespaces_remember(in);
    capture_reconcile(in);
    /* A promotion must not wait for the comparison, and a reload must take effect before it. */
    if (!is_urgent && !changed && served_check(in, fault != NULL)) {
        changed = true;
        last_ms = 0;
    }
    if (!is_urgent && !changed && of_server == NULL &&
        in->report.served[SERVED_TLS] != SERVED_BROKEN)
        record_working_settings(in);
    reachability_check(in, changed);
}

void upkeep_clear_notices(struct instance *in)
{
    static const enum topic topics[] = {TOPIC_STRANGER, TOPIC_CONFIGURATION, TOPIC_LOST_SLOT,
                                        TOPIC_CAPTURE,  TOPIC_RETENTION,     TOPIC_RESTART,
                                        TOPIC_SOCKETS,  TOPIC_CHECKPOINT};

    in->report.restart = in->report.offers_slots = in->report.is_closed = 0;
    for (size_t i = 0; i < COUNT(topics); i++)
        notice_warn(topics[i], NULL);
    advice_clear();
    last_ms = 0;
    reachability_reset();
    served_reset(in);
    archive_pause(in);
    backup_update_lock(in, false);
}
