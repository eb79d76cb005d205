/* The driver of a copy of a replicated PostgreSQL. The copies agree through the cluster's state
 * (cluster.h), by the rules of rules.h. Each driver runs a reconcile loop (round.h), and so needs
 * no notifications: no slow copy can hold up a failover.
 *
 * A copy is Online while its driver manages it, also when its server does not run: during its base
 * backup, or as the last primary that waits for its promotion.
 *
 * Invariant: a server runs as a primary only while a HOLD_ROLE exists. Any other start is that of a
 * standby. That record is dropped when the server has exited, or after the guardian's kill. */
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/types/postgresql/clients/status_port.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/primary.h"
#include "resources/types/postgresql/promotion.h"
#include "resources/types/postgresql/repairs/repair.h"
#include "resources/types/postgresql/round.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/shutdown.h"
#include "resources/types/postgresql/tablespaces.h"
#include "resources/types/postgresql/takeover/rehearsal.h"
#include "resources/types/postgresql/upkeep.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

enum {
    BUSY_MS = 10,
    POLL_MS = 100, /* Polling interval for changes in the cluster state. */
    ROUND_MS = 500,
    FIRST_VIEW_MS = 8000,
    FIRST_ANSWER_MS = 3000,
    NODE_BYTES_MAX = 63, /* The limit of an application_name. */
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct instance copy;
static bool knows_promise; /* A former driver's published promises have been loaded. */
static uint64_t round_ms;

static bool is_valid_application_name(const char *name)
{
    return name[strspn(name, NAME_CHARACTERS)] == '\0' && name[0] != '.' &&
           strlen(name) <= NODE_BYTES_MAX;
}

static enum driver_outcome refuse_on_error(const char *fault)
{
    return fault != NULL ? driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA, "%s", fault)
                         : DRIVER_DONE;
}

static const char *advise_on_user(int error)
{
    if (error == ENOENT)
        return "install PostgreSQL's server, or correct User";
    if (error == EACCES)
        return "holdfastd lacks CAP_SETUID or CAP_SETGID; give both to its container or unit";
    return getuid() != 0 ? "run holdfastd as root, or set User to the account that it runs as"
                         : "set User to another account";
}

/* Become the database's user, and set the paths. Returns NULL, or what is wrong. */
static const char *set_up_instance(struct driver *d, bool creates)
{
    copy.d = d;
    copy.user = arena_printf(&d->arena, "%s", driver_text(d, "User"));
    copy.password = "";
    if (!is_valid_application_name(d->node) || !is_valid_application_name(d->copy.instance))
        return "the names of the node and of the resource must have at most 63 letters, "
               "digits and _-.";
    if (!account_switch_to_user(&copy))
        return instance_text(&copy, "the server cannot run as the user %s: %s", copy.user,
                             advise_on_user(errno));
    return directory_init_paths(&copy, creates);
}

static enum driver_outcome init_instance(struct driver *d, bool creates)
{
    if (copy.data != NULL)
        return DRIVER_DONE;
    if (d->copy.instance == NULL)
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "this type replicates, so its group needs Copies. For a database on a "
            "shared disk, use the type `process`");
    return refuse_on_error(set_up_instance(d, creates));
}

/* ----------------------------------------------------------- reconcile loop */

static bool load_cluster_state(void)
{
    if (!cluster_read_state(&copy))
        return false;
    if (!knows_promise) {
        const struct copy_report former = cluster_get_own_status(&copy);

        copy.report.fenced = former.fenced;
        copy.report.offers_slots = former.offers_slots;
        copy.report.failover_slots = former.failover_slots;
    }
    knows_promise = true;
    return true;
}

static enum driver_outcome schedule_next_reconcile(enum driver_outcome outcome)
{
    driver_schedule_wakeup(copy.is_busy ? BUSY_MS : POLL_MS);
    return outcome;
}

static enum driver_outcome run_reconcile_pass(void)
{
    copy.is_busy = false;
    round_ms = clock_boot_ms();
    enum driver_outcome outcome = reconcile_pg_instance(&copy, NULL);

    if (outcome != DRIVER_DONE && driver_in_maintenance()) /* Keep a failed copy from promotion. */
        cluster_write_score(&copy, 0);
    return schedule_next_reconcile(outcome);
}

static enum driver_outcome postgresql_on_poll_timer(struct driver *)
{
    bool has_changed = load_cluster_state() && cluster_state_has_changed();

    if (has_changed || copy.is_busy || elapsed_ms(round_ms) >= ROUND_MS || server_exit_is_pending())
        return run_reconcile_pass();
    return schedule_next_reconcile(DRIVER_DONE);
}

/* Skip the user's health checks during a base backup or recovery, or while waiting for a primary:
 * they would fail the instance. Skip them on an asynchronous primary with a stuck process, too: a
 * standby would replace it, against invariant 9 of rules.h. HangTimeout still applies. */
static void skip_checks_unless_serving(void)
{
    if (server_is_recovering() ||
        (is_asynchronous_primary(&copy) && server_survey(&copy).stuck_ms >= ROUND_MS) ||
        (copy.report.role != ROLE_PRIMARY && copy.report.role != ROLE_STANDBY &&
         copy.report.role != ROLE_DETACHED))
        driver_report_readiness_unknown();
}

static enum driver_outcome postgresql_check(struct driver *, bool)
{
    load_cluster_state();
    enum driver_outcome outcome = run_reconcile_pass();
    skip_checks_unless_serving();
    return outcome;
}

/* ----------------------------------------------------------------- starting */

/* Take over the data directory and server that a former driver process or run has left. */
static enum driver_outcome inspect_existing_state(struct driver *d)
{
    enum driver_outcome outcome = init_instance(d, true);

    if (outcome != DRIVER_DONE)
        return outcome;
    if (refuse_on_error(directory_inspect_database(&copy)) != DRIVER_DONE ||
        refuse_on_error(server_adopt_running(&copy)) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    if (!server_is_tracked() &&
        refuse_on_error(directory_undo_partial_promotion(&copy)) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    /* An interrupted promotion kills the server, so a running primary was fully promoted. */
    if (holds_find(d->holds, HOLD_ROLE, NULL) && !copy.database.is_standby && server_is_tracked())
        primary_start_managing(&copy);
    driver_report_suspendable(SUSPEND_BY_DEFAULT, NULL);
    return DRIVER_DONE;
}

static enum driver_outcome postgresql_resume_managing(struct driver *d)
{
    enum driver_outcome outcome = inspect_existing_state(d);

    if (outcome != DRIVER_DONE)
        return outcome;
    if (!server_is_tracked() && holds_find(d->holds, HOLD_ROLE, NULL))
        return driver_fail(ERROR_RESOURCE_FAILED, "the primary's server has exited");
    server_reload(); /* Apply any configuration that the former driver wrote as it exited. */
    copy.is_busy = true;
    return schedule_next_reconcile(DRIVER_DONE);
}

static enum driver_outcome postgresql_online(struct driver *d)
{
    const struct hold undo = {.kind = HOLD_UNDO, .undo.limit_ms = DRIVER_SILENCE_MS};
    uint64_t begin_ms = clock_boot_ms();
    enum driver_outcome outcome = inspect_existing_state(d);

    if (outcome != DRIVER_DONE)
        return outcome;
    if (!holds_add(d->holds, &undo))
        return driver_fail_to_hold(errno);
    while (!load_cluster_state() && elapsed_ms(begin_ms) < FIRST_VIEW_MS)
        poll(NULL, 0, POLL_MS);
    /* Wait for the server, so that its failure fails the start, and its promotion score is set. */
    for (begin_ms = clock_boot_ms();; load_cluster_state()) {
        outcome = run_reconcile_pass();
        if (outcome != DRIVER_DONE || copy.report.role != ROLE_STARTING || !server_is_tracked() ||
            elapsed_ms(begin_ms) > FIRST_ANSWER_MS)
            break;
        poll(NULL, 0, BUSY_MS);
    }
    if (d->copy.promotable)
        skip_checks_unless_serving();
    return outcome == DRIVER_BROKEN ? DRIVER_FAILED : outcome;
}

static enum driver_outcome postgresql_promote_or_demote(struct driver *d, enum copy_action action)
{
    enum driver_outcome outcome = DRIVER_DONE;

    load_cluster_state();
    if (action == COPY_PROMOTE)
        outcome = promotion_promote(&copy);
    else if (action == COPY_DEMOTE)
        outcome = promotion_demote(&copy, (enum shutdown_mode)d->copy.instruction);
    copy.is_busy = true;
    driver_schedule_wakeup(0);
    return outcome;
}

/* ----------------------------------------------------------------- stopping */

static void postgresql_clean_up(struct driver *d)
{
    holds_drop(d->holds, HOLD_ROLE); /* The guardian has killed all of the server's processes. */
    holds_drop(d->holds, HOLD_UNDO);
}

static enum driver_outcome postgresql_offline(struct driver *d)
{
    bool is_instructed = d->instruction != NULL && d->instruction->type == VALUE_UINT;

    if (!holds_find(d->holds, HOLD_UNDO, NULL))
        return DRIVER_DONE; /* No start was attempted. */
    if (copy.data == NULL && inspect_existing_state(d) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (driver_stop_obeys_locks(d) && shutdown_refuse_if_locked(&copy) != DRIVER_DONE)
        return DRIVER_STAYS_ONLINE;
    repair_cancel(&copy);
    if (holds_lease_expiry_ms(d->holds) == 0 && load_cluster_state())
        cluster_delete_score_and_status(&copy);
    enum driver_outcome outcome = shutdown_server(
        &copy, is_instructed ? (enum shutdown_mode)d->instruction->uint : SHUTDOWN_FAST, false);

    tablespaces_remember(&copy); /* A restore may follow. */
    upkeep_clear_notices(&copy);
    status_port_close();
    if (outcome == DRIVER_DONE && server_has_exited_cleanly(&copy))
        postgresql_clean_up(d);
    return outcome;
}

static enum driver_outcome postgresql_could_start(struct driver *d)
{
    /* The resource name is either that of the group set's resource, or NAME@NODE of a copy. */
    if (d->copy.instance == NULL)
        d->copy.instance = arena_strndup(&d->arena, d->resource, strcspn(d->resource, "@"));
    if (value_get(d->question, "task") != NULL) {
        rehearsal_run(&copy, set_up_instance(d, false));
        return DRIVER_DONE;
    }
    enum driver_outcome outcome = init_instance(d, false);

    return outcome != DRIVER_DONE ? outcome : refuse_on_error(directory_inspect_database(&copy));
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = postgresql_online,
        .find = postgresql_resume_managing,
        .offline = postgresql_offline,
        .check = postgresql_check,
        .act = postgresql_promote_or_demote,
        .wake = postgresql_on_poll_timer,
        .clean_up = postgresql_clean_up,
        .could_start = postgresql_could_start,
    };

    return driver_main(argc, argv, &ops);
}
