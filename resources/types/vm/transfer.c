#include "resources/types/vm/transfer.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "resources/driver/driver.h"
#include "resources/types/vm/threads.h"

enum { PROGRESS_MS = 1000, AWAIT_STEP_MS = 50, ABORT_MS = 10000 };

/* Shared by the main thread and the transfer's thread, which may outlive transfer_run(). The last
 * of the two frees it. */
struct running {
    struct transfer transfer; /* With copies of the texts, and references of its own. */
    struct arena arena;
    bool has_ended, is_given_up;
    enum transfer_result result;
    char error[CONNECTION_ERROR_BYTES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t ended = PTHREAD_COND_INITIALIZER;

static struct running *running_new(const struct transfer *t)
{
    struct running *r = xcalloc(1, sizeof *r);

    r->transfer = *t;
    if (t->text != NULL)
        r->transfer.text = arena_printf(&r->arena, "%s", t->text);
    if (t->data_uri != NULL)
        r->transfer.data_uri = arena_printf(&r->arena, "%s", t->data_uri);
    if (t->domain != NULL) {
        virDomainRef(t->domain);
        r->transfer.connection = virDomainGetConnect(t->domain);
    }
    virConnectRef(r->transfer.connection);
    return r;
}

static void running_free(struct running *r)
{
    if (r->transfer.domain != NULL)
        virDomainFree(r->transfer.domain);
    virConnectClose(r->transfer.connection);
    arena_release(&r->arena);
    free(r);
}

/* libvirtd itself talks to the other node, so the migration outlives a driver that is replaced. */
static int migrate(const struct transfer *t)
{
    return virDomainMigrateToURI2(t->domain, t->text, t->data_uri, NULL,
                                  VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED |
                                      VIR_MIGRATE_AUTO_CONVERGE,
                                  NULL, 0);
}

static int await(virDomainPtr domain)
{
    virDomainJobInfo job;

    while (virDomainGetJobInfo(domain, &job) == 0) {
        if (job.type == VIR_DOMAIN_JOB_NONE)
            return 0;
        poll(NULL, 0, AWAIT_STEP_MS);
    }
    return -1;
}

static int call(const struct transfer *t)
{
    virDomainPtr created;

    switch (t->kind) {
    case TRANSFER_BOOT:
        return virDomainCreateWithFlags(t->domain,
                                        VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_FORCE_BOOT);
    case TRANSFER_CREATE:
        created = virDomainCreateXML(t->connection, t->text, VIR_DOMAIN_START_PAUSED);
        return created != NULL ? virDomainFree(created) : -1;
    case TRANSFER_RESTORE:
        return virDomainRestoreFlags(t->connection, t->text, NULL, VIR_DOMAIN_SAVE_PAUSED);
    case TRANSFER_SAVE:
        return virDomainSave(t->domain, t->text);
    case TRANSFER_MIGRATE:
        return migrate(t);
    case TRANSFER_AWAIT:
        return await(t->domain);
    }
    return -1;
}

static void *run(void *argument)
{
    struct running *r = argument;
    bool is_last;

    if (call(&r->transfer) != 0) {
        snprintf(r->error, sizeof r->error, "%s", virGetLastErrorMessage());
        r->result =
            virConnectIsAlive(r->transfer.connection) == 1 ? TRANSFER_FAILED : TRANSFER_UNKNOWN;
    }
    pthread_mutex_lock(&lock);
    r->has_ended = true;
    is_last = r->is_given_up;
    pthread_cond_broadcast(&ended);
    pthread_mutex_unlock(&lock);
    if (is_last)
        running_free(r);
    return NULL;
}

static void *run_abort(void *domain)
{
    virDomainAbortJob(domain);
    virDomainFree(domain);
    return NULL;
}

/* Wait, with the lock taken, and return whether the transfer has ended. */
static bool wait_for(const struct running *r, uint32_t limit_ms)
{
    static const char *const doing[] = {
        [TRANSFER_BOOT] = "start",      [TRANSFER_CREATE] = "start",
        [TRANSFER_RESTORE] = "restore", [TRANSFER_SAVE] = "save",
        [TRANSFER_MIGRATE] = "migrate", [TRANSFER_AWAIT] = "finish its present job with",
    };
    uint64_t until_ms = clock_boot_ms() + limit_ms;

    for (uint64_t now_ms; !r->has_ended && (now_ms = clock_boot_ms()) < until_ms;) {
        driver_progress(PROGRESS_MS, "libvirt to %s the guest", doing[r->transfer.kind]);
        thread_wait(&ended, &lock,
                    now_ms + PROGRESS_MS < until_ms ? now_ms + PROGRESS_MS : until_ms);
    }
    return r->has_ended;
}

enum transfer_result transfer_run(const struct transfer *t, char error[CONNECTION_ERROR_BYTES])
{
    struct running *r = running_new(t);
    enum transfer_result result = TRANSFER_UNKNOWN;
    bool in_time, has_ended;

    thread_start(run, r);
    pthread_mutex_lock(&lock);
    has_ended = in_time = wait_for(r, t->limit_ms);
    if (!in_time && (t->kind == TRANSFER_SAVE || t->kind == TRANSFER_MIGRATE)) {
        virDomainRef(t->domain);
        thread_start(run_abort, t->domain);
        has_ended = wait_for(r, ABORT_MS);
    }
    r->is_given_up = !has_ended;
    pthread_mutex_unlock(&lock);
    snprintf(error, CONNECTION_ERROR_BYTES, "%s",
             in_time ? r->error : "libvirt has not finished within TransferTimeout");
    if (has_ended) {
        result = r->result;
        running_free(r);
    }
    driver_progress(CONNECTION_CALL_MS, "libvirt");
    return result;
}
