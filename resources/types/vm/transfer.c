#include "resources/types/vm/transfer.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"
#include "resources/driver/threads.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/jobs.h"

enum { PROGRESS_MS = 1000, STEP_MS = 100, AWAIT_STEP_MS = 50, ABORT_MS = 10000, SETTLE_MS = 1000 };
enum { SUCCESS_STEP_MS = 2, STEER_MS = 200 };

/* A libvirt call in progress, shared by the main thread, the call's thread, and threads that
 * steer or abort it. These may outlive transfer_run(). The last user frees it. */
struct running {
    struct transfer transfer; /* A copy, with its own strings and libvirt references. */
    struct arena arena;
    /* The mutex `lock` protects the following members. */
    unsigned users;
    bool is_done, is_abandoned;
    bool is_aborted;    /* The guest still runs here, and the libvirt job can no longer succeed. */
    bool has_succeeded; /* The transfer's callback of that name has returned true. */
    const char *other_job; /* Describes the awaited job if another program began it; else NULL. */
    /* Final once `is_done` is set: */
    enum transfer_result result;
    char error[CONNECTION_ERROR_BYTES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t finished = PTHREAD_COND_INITIALIZER;

static struct running *pending_transfer_new(const struct transfer *t)
{
    struct running *r = xcalloc(1, sizeof *r);

    r->transfer = *t;
    r->users = 2;
    if (t->text != NULL)
        r->transfer.text = arena_printf(&r->arena, "%s", t->text);
    if (t->data_uri != NULL)
        r->transfer.data_uri = arena_printf(&r->arena, "%s", t->data_uri);
    if (t->xml != NULL)
        r->transfer.xml = arena_printf(&r->arena, "%s", t->xml);
    if (t->domain != NULL) {
        virDomainRef(t->domain);
        r->transfer.connection = virDomainGetConnect(t->domain);
    }
    virConnectRef(r->transfer.connection);
    return r;
}

static void pending_transfer_release(struct running *r)
{
    bool is_last;

    pthread_mutex_lock(&lock);
    is_last = --r->users == 0;
    pthread_mutex_unlock(&lock);
    if (!is_last)
        return;
    if (r->transfer.domain != NULL)
        virDomainFree(r->transfer.domain);
    virConnectClose(r->transfer.connection);
    arena_release(&r->arena);
    free(r);
}

/* libvirtd itself talks to the other node, so the migration outlives a driver that is replaced. */
static int migrate_live(const struct transfer *t)
{
    unsigned long flags =
        VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED | VIR_MIGRATE_AUTO_CONVERGE;

    if (t->data_uri == NULL)
        flags |= VIR_MIGRATE_TUNNELLED;
    return virDomainMigrateToURI2(t->domain, t->text, t->data_uri, t->xml, flags, NULL, 0);
}

static const char *describe_foreign_job(int operation)
{
    switch (operation) {
    case VIR_DOMAIN_JOB_OPERATION_BACKUP:
        return "libvirt's backup job of the guest, which virsh domjobabort cancels";
    case VIR_DOMAIN_JOB_OPERATION_SNAPSHOT:
    case VIR_DOMAIN_JOB_OPERATION_SNAPSHOT_REVERT:
        return "libvirt's snapshot job of the guest";
    case VIR_DOMAIN_JOB_OPERATION_DUMP:
        return "libvirt's dump job of the guest";
    default:
        return NULL;
    }
}

static int wait_for_libvirt_job(struct running *r)
{
    for (;; poll(NULL, 0, AWAIT_STEP_MS)) {
        int type, count = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
        virTypedParameterPtr facts = NULL;
        bool is_abandoned;

        if (virDomainGetJobStats(r->transfer.domain, &type, &facts, &count, 0) != 0)
            return -1;
        virTypedParamsGetInt(facts, count, VIR_DOMAIN_JOB_OPERATION, &operation);
        virTypedParamsFree(facts, count);
        pthread_mutex_lock(&lock);
        r->other_job = describe_foreign_job(operation);
        is_abandoned = r->is_abandoned;
        pthread_mutex_unlock(&lock);
        if (type == VIR_DOMAIN_JOB_NONE || is_abandoned)
            return 0;
    }
}

/* Wait up to `ms`, and return whether the libvirt call still runs and is still waited for. */
static bool transfer_is_running_after_wait(const struct running *r, uint32_t ms)
{
    uint64_t until_ms = driver_clock_ms() + ms;
    bool result;

    pthread_mutex_lock(&lock);
    while (!r->is_done && !r->is_abandoned && thread_wait(&finished, &lock, until_ms))
        continue;
    result = !r->is_done && !r->is_abandoned;
    pthread_mutex_unlock(&lock);
    return result;
}

static int run_libvirt_transfer_call(struct running *r)
{
    const struct transfer *t = &r->transfer;
    virDomainPtr created;

    switch (t->kind) {
    case TRANSFER_CREATE:
        created = virDomainCreateXML(t->connection, t->xml, VIR_DOMAIN_START_PAUSED);
        return created != NULL ? virDomainFree(created) : -1;
    case TRANSFER_RESTORE:
        return virDomainRestoreFlags(t->connection, t->text, t->xml, VIR_DOMAIN_SAVE_PAUSED);
    case TRANSFER_SAVE:
        return virDomainSave(t->domain, t->text);
    case TRANSFER_MIGRATE:
        return migrate_live(t);
    case TRANSFER_AWAIT:
        return wait_for_libvirt_job(r);
    case TRANSFER_CLEAR:
        while (jobs_abort(t->domain, t->text) && transfer_is_running_after_wait(r, STEP_MS))
            continue;
        return 0;
    case TRANSFER_SHUT_DOWN:
        return virDomainShutdown(t->domain);
    }
    return -1;
}

static void set_flag_and_signal(bool *flag)
{
    pthread_mutex_lock(&lock);
    *flag = true;
    pthread_cond_broadcast(&finished);
    pthread_mutex_unlock(&lock);
}

/* Get the part of libvirt's last error that is about a lock; NULL: none. qemu's errors have no
 * code, and are not translated. */
static const char *find_lock_error(void)
{
    static const char *const signs[] = {"Failed to get \"", "Failed to get shared \"",
                                        "Failed to lock byte", "Lockspace resource", NULL};
    const char *found = NULL;

    for (const char *const *sign = signs; found == NULL && *sign != NULL; sign++)
        found = strstr(virGetLastErrorMessage(), *sign);
    return found;
}

static enum transfer_result classify_migration_error(void)
{
    const virError *e = virGetLastError();

    if (e == NULL)
        return TRANSFER_FAILED;
    switch (e->code) {
    case VIR_ERR_MIGRATE_UNSAFE:
        return TRANSFER_UNSAFE;
    case VIR_ERR_OPERATION_INVALID:
    case VIR_ERR_OPERATION_UNSUPPORTED:
    case VIR_ERR_NO_SUPPORT:
        return TRANSFER_REFUSED;
    case VIR_ERR_SYSTEM_ERROR:
        return e->int1 == ENOENT ? TRANSFER_NO_FILE : TRANSFER_FAILED;
    default:
        return TRANSFER_FAILED;
    }
}

static void *transfer_thread(void *argument)
{
    struct running *r = argument;

    if (run_libvirt_transfer_call(r) != 0) {
        const char *locked = r->transfer.domain == NULL ? find_lock_error() : NULL;
        [[gnu::cleanup(arena_release)]] struct arena a = {0};

        /* libvirt's error may quote the guest's definition, or the output of QEMU. */
        snprintf(r->error, sizeof r->error, "%s",
                 quote_private(locked != NULL ? locked : virGetLastErrorMessage(), &a));
        r->result = locked != NULL ? TRANSFER_LOCKED : TRANSFER_FAILED;
        if (r->transfer.kind == TRANSFER_MIGRATE)
            r->result = classify_migration_error();
        if (virConnectIsAlive(r->transfer.connection) != 1)
            r->result = TRANSFER_UNKNOWN;
    }
    set_flag_and_signal(&r->is_done);
    pending_transfer_release(r);
    return NULL;
}

/* libvirt refuses an abort until the job has begun. It accepts one that is too late, when a
 * migration has paused the guest for its last step. And the job of an aborted migration lasts for
 * as long as the other node hangs. So a guest that runs after the abort is the proof of success. */
static void *abort_thread(void *argument)
{
    struct running *r = argument;
    virDomainPtr domain = r->transfer.domain;
    int state;

    while (virDomainAbortJob(domain) != 0 && transfer_is_running_after_wait(r, STEP_MS))
        continue;
    /* Keep polling: a busy libvirt takes longer to resume a paused guest. */
    while (transfer_is_running_after_wait(r, SETTLE_MS)) {
        if (virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_RUNNING) {
            set_flag_and_signal(&r->is_aborted);
            break;
        }
    }
    pending_transfer_release(r);
    return NULL;
}

static void *steering_thread(void *argument)
{
    struct running *r = argument;

    while (transfer_is_running_after_wait(r, STEER_MS))
        r->transfer.steer(r->transfer.domain);
    pending_transfer_release(r);
    return NULL;
}

static const char *interruption_reason(const struct transfer *t)
{
    return t->interruption != NULL ? t->interruption(t->data) : NULL;
}

/* With the lock held, wait until the libvirt call has finished or is aborted. Returns NULL then,
 * and otherwise why the wait is over. */
static const char *await_transfer(struct running *r, uint64_t until_ms, bool may_interrupt)
{
    static const char *const doing[] = {
        [TRANSFER_SHUT_DOWN] = "shut down",     [TRANSFER_CREATE] = "start",
        [TRANSFER_RESTORE] = "restore",         [TRANSFER_SAVE] = "save",
        [TRANSFER_MIGRATE] = "migrate",         [TRANSFER_AWAIT] = "finish its current job on",
        [TRANSFER_CLEAR] = "abort its jobs on",
    };
    const struct transfer *t = &r->transfer;
    uint64_t progress_ms = 0, step_ms = t->has_succeeded != NULL ? SUCCESS_STEP_MS : STEP_MS;

    while (!r->is_done && !r->is_aborted) {
        r->has_succeeded = t->has_succeeded != NULL && t->has_succeeded(t->data);
        if (r->has_succeeded)
            break;
        const char *why = may_interrupt ? interruption_reason(&r->transfer) : NULL;
        uint64_t now_ms = driver_clock_ms();

        if (why == NULL && r->other_job != NULL && driver_ignores_locks(r->transfer.driver))
            why = "libvirt is busy";
        if (why != NULL || now_ms >= until_ms)
            return why != NULL ? why : "libvirt has not finished within TransferTimeout";
        if (now_ms >= progress_ms) {
            if (r->other_job != NULL)
                driver_report_notice(TOPIC_STALLED, NOTICE_INFO, "waiting for %s", r->other_job);
            driver_progress(PROGRESS_MS, "libvirt to %s the guest", doing[r->transfer.kind]);
            if (t->on_progress != NULL)
                t->on_progress(t->data);
            progress_ms = now_ms + PROGRESS_MS;
        }
        thread_wait(&finished, &lock, now_ms + step_ms < until_ms ? now_ms + step_ms : until_ms);
    }
    return NULL;
}

/* With the lock held, return whether to abort a libvirt call that is no longer waited for. Only
 * TRANSFER_CLEAR aborts another program's job. */
static bool transfer_must_be_aborted(const struct running *r)
{
    const struct transfer *t = &r->transfer;

    if (t->kind == TRANSFER_AWAIT)
        return interruption_reason(t) != NULL && r->other_job == NULL;
    return t->kind == TRANSFER_SAVE || t->kind == TRANSFER_MIGRATE;
}

enum transfer_result transfer_run(const struct transfer *t, char error[CONNECTION_ERROR_BYTES])
{
    struct running *r = pending_transfer_new(t);
    uint64_t until_ms = driver_clock_ms() + t->limit_ms;
    enum transfer_result result = TRANSFER_UNKNOWN;
    const char *why;

    thread_start(transfer_thread, r);
    pthread_mutex_lock(&lock);
    if (t->steer != NULL) {
        r->users++;
        thread_start(steering_thread, r);
    }
    why = await_transfer(r, until_ms, true);
    if (why != NULL && transfer_must_be_aborted(r)) {
        uint64_t abort_ms = driver_clock_ms() + ABORT_MS;

        r->users++;
        thread_start(abort_thread, r);
        /* A migration that is past its point of no return still gets its whole timeout. */
        await_transfer(r, t->kind != TRANSFER_SAVE && until_ms > abort_ms ? until_ms : abort_ms,
                       false);
    }
    r->is_abandoned = true;
    if (why != NULL && r->other_job != NULL)
        why = arena_printf(&r->arena, "%s; it has waited for %s", why, r->other_job);
    if (r->has_succeeded)
        result = TRANSFER_DONE;
    else if (r->is_done || r->is_aborted)
        result = r->is_done ? r->result : TRANSFER_FAILED;
    snprintf(error, CONNECTION_ERROR_BYTES, "%s", why != NULL ? why : r->is_done ? r->error : "");
    pthread_mutex_unlock(&lock);
    pending_transfer_release(r);
    if (t->kind == TRANSFER_AWAIT)
        driver_drop_notice(TOPIC_STALLED);
    driver_progress(CONNECTION_CALL_MS, "libvirt");
    return result;
}
