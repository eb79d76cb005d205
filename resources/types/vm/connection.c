#include "resources/types/vm/connection.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"
#include "resources/driver/driver.h"
#include "resources/driver/qemu.h"
#include "resources/driver/threads.h"

enum { KEEPALIVE_S = 2, KEEPALIVES_MISSED_MAX = 4, AGAIN_MS = 250, HANG_MS = 2000, POLL_MS = 5000 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static const char *address;
static virConnectDomainEventCallback event_handler;
/* The mutex `lock` protects the following variables. */
static virConnectPtr current;                /* The connection to libvirtd; NULL: none. */
static bool is_lost;                         /* libvirtd has closed the connection `current`. */
static char refusal[CONNECTION_ERROR_BYTES]; /* Why the last connection attempt failed. */
static uint64_t refused_ms;                  /* When the last connection attempt failed. */

/* libvirt would print each error, also those that the driver expects. */
static void ignore_libvirt_error(void *, virErrorPtr) {}

static void on_connection_closed(virConnectPtr connection, int, void *)
{
    pthread_mutex_lock(&lock);
    is_lost |= connection == current;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
}

static void *run_libvirt_event_loop(void *unused)
{
    for (;;)
        virEventRunDefaultImpl();
    return unused;
}

/* Share the libvirt connection with the other threads until it is lost. */
static void share_connection_until_lost(virConnectPtr connection)
{
    /* libvirt takes all event handlers as one type. Compilers accept a cast between function types
     * only by way of void (*)(void). */
    void (*handler)(void) = (void (*)(void))event_handler;
    int events;

    virConnectSetKeepAlive(connection, KEEPALIVE_S, KEEPALIVES_MISSED_MAX);
    virConnectRegisterCloseCallback(connection, on_connection_closed, NULL, NULL);
    events = virConnectDomainEventRegisterAny(connection, NULL, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
                                              VIR_DOMAIN_EVENT_CALLBACK(handler), NULL, NULL);
    pthread_mutex_lock(&lock);
    current = connection;
    is_lost = false;
    pthread_cond_broadcast(&changed);
    /* on_connection_closed() may have come before `current` was set. libvirt calls it with its own
     * lock taken, so libvirt is asked only without this file's lock. */
    for (bool alive = true; alive && !is_lost;) {
        pthread_mutex_unlock(&lock);
        alive = virConnectIsAlive(connection) == 1;
        pthread_mutex_lock(&lock);
        if (alive && !is_lost)
            thread_wait(&changed, &lock, driver_clock_ms() + POLL_MS);
    }
    current = NULL;
    pthread_mutex_unlock(&lock);
    if (events >= 0)
        virConnectDomainEventDeregisterAny(connection, events);
    virConnectUnregisterCloseCallback(connection, on_connection_closed);
}

/* libvirtd locks driver.pid beside the PID files of its guests. */
static void report_libvirtd(void)
{
    driver_report_helper(HELPER_MANAGER, qemu_pid(address, "driver"));
}

static void *reconnect_thread(void *unused)
{
    for (bool again = false;; poll(NULL, 0, AGAIN_MS)) {
        report_libvirtd();
        virConnectPtr connection = virConnectOpen(address);

        report_libvirtd(); /* The connection may have started it. */
        if (connection == NULL) {
            pthread_mutex_lock(&lock);
            snprintf(refusal, sizeof refusal, "%s", virGetLastErrorMessage());
            refused_ms = driver_clock_ms();
            pthread_mutex_unlock(&lock);
            continue;
        }
        if (again)
            driver_log("libvirtd answers again");
        share_connection_until_lost(connection);
        virConnectClose(connection);
        driver_log("libvirtd has exited or hangs; that does not stop the guest");
        again = true;
    }
    return unused;
}

void connection_start(const char *uri, virConnectDomainEventCallback on_event)
{
    address = uri;
    event_handler = on_event;
    virInitialize();
    virSetErrorFunc(NULL, ignore_libvirt_error);
    virEventRegisterDefaultImpl();
    thread_start(run_libvirt_event_loop, NULL);
    thread_start(reconnect_thread, NULL);
}

virConnectPtr connection_get(uint32_t limit_ms)
{
    uint64_t until_ms = driver_clock_ms() + limit_ms;
    virConnectPtr connection;

    pthread_mutex_lock(&lock);
    while ((current == NULL || is_lost) && thread_wait(&changed, &lock, until_ms))
        continue;
    connection = is_lost ? NULL : current;
    if (connection != NULL)
        virConnectRef(connection);
    pthread_mutex_unlock(&lock);
    return connection;
}

virDomainPtr connection_get_guest(const char *uuid, uint32_t limit_ms)
{
    virConnectPtr connection = connection_get(limit_ms);
    virDomainPtr domain;

    if (connection == NULL)
        return NULL;
    domain = virDomainLookupByUUIDString(connection, uuid);
    virConnectClose(connection);
    return domain;
}

/* Shared, under the lock, by connection_open_remote() and its thread. The last user frees it. */
struct opening {
    char *uri;
    virConnectPtr connection;
    char error[CONNECTION_ERROR_BYTES];
    bool is_done, is_abandoned;
};

static void connection_attempt_free(struct opening *o)
{
    free(o->uri);
    free(o);
}

static void *remote_connect_thread(void *argument)
{
    struct opening *o = argument;
    bool is_last;

    o->connection = virConnectOpen(o->uri);
    if (o->connection != NULL)
        virConnectSetKeepAlive(o->connection, KEEPALIVE_S, KEEPALIVES_MISSED_MAX);
    else
        snprintf(o->error, sizeof o->error, "%s", virGetLastErrorMessage());
    pthread_mutex_lock(&lock);
    o->is_done = true;
    is_last = o->is_abandoned;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
    if (is_last && o->connection != NULL)
        virConnectClose(o->connection);
    if (is_last)
        connection_attempt_free(o);
    return NULL;
}

virConnectPtr connection_open_remote(const char *uri, uint32_t limit_ms,
                                     char error[CONNECTION_ERROR_BYTES])
{
    struct opening *o = xcalloc(1, sizeof *o);
    uint64_t until_ms = driver_clock_ms() + limit_ms;
    virConnectPtr connection = NULL;
    bool is_done;

    o->uri = xstrdup(uri);
    thread_start(remote_connect_thread, o);
    pthread_mutex_lock(&lock);
    while (!o->is_done && thread_wait(&changed, &lock, until_ms))
        continue;
    is_done = o->is_done;
    o->is_abandoned = !is_done;
    pthread_mutex_unlock(&lock);
    snprintf(error, CONNECTION_ERROR_BYTES, "%s", is_done ? o->error : "libvirtd does not answer");
    if (is_done) {
        connection = o->connection;
        connection_attempt_free(o);
    }
    return connection;
}

bool connection_get_error(char text[CONNECTION_ERROR_BYTES])
{
    bool refused;

    pthread_mutex_lock(&lock);
    refused = refused_ms != 0 && driver_clock_ms() - refused_ms < HANG_MS;
    snprintf(text, CONNECTION_ERROR_BYTES, "%s", refused ? refusal : "libvirtd does not answer");
    pthread_mutex_unlock(&lock);
    return refused;
}
