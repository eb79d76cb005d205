#include "resources/types/vm/whereabouts.h"

#include <stdlib.h>

#include "base/memory.h"
#include "resources/driver/threads.h"
#include "resources/types/vm/jobs.h"

enum { CONNECT_MS = 300 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t answered = PTHREAD_COND_INITIALIZER;
/* The one query of libvirtd, protected by the mutex `lock`. */
static enum { QUERY_NONE, QUERY_RUNS, QUERY_FOUND_OFF, QUERY_INCONCLUSIVE } query;

/* Return whether libvirt has the guest shut off, with no job open. virDomainGetJobInfo() waits for
 * a start to finish before it checks that the guest runs; virDomainGetState() would not. The jobs
 * of a libvirtd that has exited have ended with it. */
static bool libvirt_has_guest_off(const char *name)
{
    virConnectPtr connection = connection_get(CONNECT_MS);
    char error[CONNECTION_ERROR_BYTES];
    virDomainJobInfo job;

    if (connection == NULL)
        return connection_get_error(error);
    virDomainPtr domain = virDomainLookupByName(connection, name);
    bool is_off = (domain == NULL || virDomainGetJobInfo(domain, &job) != 0) &&
                  (virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ||
                   virGetLastErrorCode() == VIR_ERR_OPERATION_INVALID);

    if (domain != NULL)
        virDomainFree(domain);
    virConnectClose(connection);
    return is_off;
}

static void *query_thread(void *name)
{
    bool is_off = libvirt_has_guest_off(name);

    free(name);
    pthread_mutex_lock(&lock);
    query = is_off ? QUERY_FOUND_OFF : QUERY_INCONCLUSIVE;
    pthread_cond_broadcast(&answered);
    pthread_mutex_unlock(&lock);
    return NULL;
}

/* Take the answer of the last query, so that it is used only once. Call with the lock held. */
static bool take_answer(void)
{
    bool is_off = query == QUERY_FOUND_OFF;

    if (query != QUERY_RUNS)
        query = QUERY_NONE;
    return is_off;
}

static bool libvirt_confirms_guest_is_off(const char *name, uint32_t wait_ms)
{
    uint64_t until_ms = driver_clock_ms() + wait_ms;

    pthread_mutex_lock(&lock);
    if (query == QUERY_NONE) {
        query = QUERY_RUNS;
        thread_start(query_thread, xstrdup(name));
    }
    while (query == QUERY_RUNS && thread_wait(&answered, &lock, until_ms))
        continue;
    bool is_off = take_answer();
    pthread_mutex_unlock(&lock);
    return is_off;
}

static bool has_process(const struct guest *g)
{
    struct qemu q;
    enum qemu_found found = qemu_find(g->uri, g->name, &q);

    qemu_close(&q);
    return found != QEMU_NONE;
}

enum whereabouts whereabouts_find(const struct guest *g, uint32_t wait_ms)
{
    if (has_process(g)) {
        pthread_mutex_lock(&lock);
        take_answer(); /* An answer from before this process is out of date. */
        pthread_mutex_unlock(&lock);
        return jobs_read_start_phase(g) == START_IS_OVER ? GUEST_PRESENT : GUEST_STARTING;
    }
    /* libvirt records a revert in the status file before it stops QEMU. So a file without a start
     * shows that QEMU has exited for another reason, even while libvirtd hangs. */
    bool is_off = jobs_read_start_phase(g) == START_IS_OVER ||
                  libvirt_confirms_guest_is_off(g->name, wait_ms);

    return is_off && !has_process(g) ? GUEST_GONE : GUEST_STARTING;
}
