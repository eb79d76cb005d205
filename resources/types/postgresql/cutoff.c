#include "resources/types/postgresql/cutoff.h"

#include <sys/param.h>

#include "base/clock.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/sql.h"
#include "resources/types/postgresql/standby.h"

constexpr uint32_t STEP_MS = 100; /* A login that takes longer goes on at the next step. */
constexpr uint32_t STEP_EVERY_MS = 500;
constexpr uint32_t LOGIN_MS = 1500;     /* A login that takes longer has failed. */
constexpr uint32_t ROUND_MS_MAX = 3000; /* In a longer pause, this driver has observed nothing. */
/* Over a bad link, a stream comes back now and then, and delivers nothing until it times out. */
constexpr uint32_t DISTRUST_MS = 30000;

struct login {
    struct session session;
    uint64_t begun_ms, reached_ms;
    bool is_refused; /* At `reached_ms`. */
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct login primary, standby;
    unsigned turn;          /* The standby that the last step has chosen. */
    uint64_t position;      /* The end of this copy's WAL. */
    uint64_t distrusted_ms; /* Until then, a stream does not show that the primary is reached. */
    uint64_t stepped_ms, observed_ms;
    /* The time in which no commit was possible, less half of the later time in which one was. So
     * the rare commits that get through a bad link do not start the count again. */
    uint64_t blocked_ms;
} cutoff;

/* Log in as a WAL sender, as the stream does. A server that refuses the login is reached, too: it
 * may have no sender left, or recover from a crash, which its own driver judges. */
static void try_login(struct instance *in, struct login *l, unsigned copy)
{
    const char *conninfo =
        conninfo_for_hosts(in, in->view.copies[copy].hosts,
                           "replication=database application_name=holdfast", LOGIN_MS);

    if (l->session.conn == nullptr)
        l->begun_ms = clock_boot_ms();
    enum sql_outcome outcome = sql_run(&l->session, conninfo, "", STEP_MS);

    if (outcome == SQL_DONE || (outcome == SQL_UNREACHED && l->session.is_refused)) {
        l->reached_ms = clock_boot_ms();
        l->is_refused = outcome != SQL_DONE;
    }
    if (outcome != SQL_SILENT || elapsed_ms(l->begun_ms) > LOGIN_MS)
        sql_close(&l->session);
}

static bool is_cut_off(struct instance *in)
{
    const struct view *v = &in->view;
    uint64_t others = rules_near_standbys(v) & ~COPY_BIT(v->self);
    bool is_in_doubt = in->report.role == ROLE_DETACHED ||
                       (in->report.role == ROLE_STANDBY && clock_boot_ms() < cutoff.distrusted_ms);
    bool has_received_wal = standby_wal_position() > cutoff.position;
    /* A refusal is a fault only where it blocks commits. Any other primary goes on alone. */
    bool is_awaited = instance_get_numeric_property(in, "Replication") == REPLICATION_STRICT &&
                      v->copies[v->record.primary].report.waiting != 0;

    cutoff.position = standby_wal_position();
    if (!is_in_doubt || has_received_wal || (others == 0 && !is_awaited) ||
        !rules_may_follow_primary(v) || v->record.standbys.quorum == 0) {
        sql_close(&cutoff.primary.session);
        sql_close(&cutoff.standby.session);
        cutoff.primary.reached_ms = cutoff.stepped_ms = clock_boot_ms();
        cutoff.primary.is_refused = false;
        return false;
    }
    if (elapsed_ms(cutoff.stepped_ms) >= STEP_EVERY_MS) {
        cutoff.stepped_ms = clock_boot_ms();
        try_login(in, &cutoff.primary, v->record.primary);
        do
            cutoff.turn = (cutoff.turn + 1) % v->count;
        while (others != 0 && (others & COPY_BIT(cutoff.turn)) == 0);
        if (others != 0 && elapsed_ms(cutoff.primary.reached_ms) >= STEP_EVERY_MS)
            try_login(in, &cutoff.standby, cutoff.turn);
    }
    if (elapsed_ms(cutoff.primary.reached_ms) <= LOGIN_MS)
        return is_awaited && cutoff.primary.is_refused;
    return elapsed_ms(cutoff.standby.reached_ms) < LOGIN_MS + ROUND_MS_MAX;
}

void cutoff_reconcile(struct instance *in)
{
    const struct view *v = &in->view;

    in->report.is_cut_off = is_cut_off(in);
    if (in->report.is_cut_off != 0 && in->report.role == ROLE_DETACHED)
        cutoff.distrusted_ms = clock_boot_ms() + DISTRUST_MS;
    uint64_t round_ms = MIN(elapsed_ms(cutoff.observed_ms), ROUND_MS_MAX);

    cutoff.observed_ms = clock_boot_ms();
    if (!rules_primary_is_running(v) || !v->copies[v->record.primary].has_score ||
        driver_in_maintenance())
        cutoff.blocked_ms = 0;
    else if (rules_primary_is_cut_off(v))
        cutoff.blocked_ms += round_ms;
    else
        cutoff.blocked_ms -= MIN(round_ms / 2, cutoff.blocked_ms);
    if (cutoff.blocked_ms <= instance_get_numeric_property(in, "HangTimeout") ||
        !v->copies[v->self].has_score)
        return;
    driver_log(
        "deposing the primary on %s: it refuses its standbys, or they reach only each other, so "
        "it has been unable to commit for HangTimeout",
        v->copies[v->record.primary].node);
    if (cluster_delete_score_of_primary(in))
        cutoff.blocked_ms = 0;
}
