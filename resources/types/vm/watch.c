#include "resources/types/vm/watch.h"

#include <libvirt/libvirt-qemu.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>

#include "base/clock.h"
#include "resources/driver/driver.h"
#include "resources/driver/qemu.h"
#include "resources/driver/threads.h"
#include "resources/types/vm/connection.h"
#include "resources/types/vm/definition.h"

enum { POLL_MS = 5000, POLL_SOON_MS = 500, PING_S = 5, STOP_EVENT_WAIT_MS = 3000 };
/* A guest that lacks space is resumed this often, and has recovered once it has run for so long. */
enum { RETRY_SPACE_MS = 3000 };
enum { AGENT_COMMAND_TIMEOUT = 112 };      /* An error code that the headers of libvirt 9 lack. */
constexpr int EVENT_STOPPED_RECREATED = 7; /* An event's detail, since libvirt 11.6. */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int health_fd;
/* The state of the watched guest, protected by the mutex `lock`. */
static struct watched {
    char uuid[GUEST_UUID_BYTES]; /* The guest's UUID; "": no guest is watched yet. */
    uint32_t heartbeat_ms;
    bool poll_now, should_resume, retries_full_disks;
    bool has_stopped; /* `stop_reason` is final. */
    enum stop_reason stop_reason;
    enum health health;
    struct disk_error disk_error;
    struct host_use host_use;
    enum pause_state pause_state;
    bool is_clock_behind;
} watched;

/* -------------------------------------------------------------------- events */

/* `before` is the reason from earlier events: a stop event does not say who wanted the shutdown. */
static enum stop_reason stop_reason_of_event(int detail, enum stop_reason before)
{
    switch (detail) {
    case VIR_DOMAIN_EVENT_STOPPED_SHUTDOWN:
        return before != STOPPED_UNKNOWN ? before : STOPPED_SHUT_DOWN;
    case VIR_DOMAIN_EVENT_STOPPED_DESTROYED:
        return STOPPED_DESTROYED;
    case VIR_DOMAIN_EVENT_STOPPED_CRASHED:
        return STOPPED_PANICKED;
    case VIR_DOMAIN_EVENT_STOPPED_MIGRATED:
        return STOPPED_MIGRATED;
    case VIR_DOMAIN_EVENT_STOPPED_SAVED:
        return STOPPED_SAVED;
    case VIR_DOMAIN_EVENT_STOPPED_FROM_SNAPSHOT:
        return STOPPED_REVERTED;
    case EVENT_STOPPED_RECREATED:
        return STOPPED_REBOOTED;
    default:
        return STOPPED_DIED;
    }
}

static int on_lifecycle_event(virConnectPtr, virDomainPtr domain, int event, int detail, void *)
{
    char uuid[VIR_UUID_STRING_BUFLEN] = "?";

    virDomainGetUUIDString(domain, uuid);
    pthread_mutex_lock(&lock);
    if (strcmp(uuid, watched.uuid) == 0) {
        if (event == VIR_DOMAIN_EVENT_STARTED || event == VIR_DOMAIN_EVENT_RESUMED) {
            watched.has_stopped = false;
            watched.stop_reason = STOPPED_UNKNOWN;
        } else if (event == VIR_DOMAIN_EVENT_STOPPED && !watched.has_stopped) {
            watched.has_stopped = true;
            watched.stop_reason = stop_reason_of_event(detail, watched.stop_reason);
        } else if (event == VIR_DOMAIN_EVENT_SHUTDOWN && watched.stop_reason == STOPPED_UNKNOWN) {
            watched.stop_reason =
                detail == VIR_DOMAIN_EVENT_SHUTDOWN_HOST ? STOPPED_SIGNALLED : STOPPED_SHUT_DOWN;
        }
        watched.is_clock_behind |=
            event == VIR_DOMAIN_EVENT_SUSPENDED || event == VIR_DOMAIN_EVENT_PMSUSPENDED;
        watched.poll_now = true;
        pthread_cond_broadcast(&changed);
    }
    pthread_mutex_unlock(&lock);
    return 0;
}

/* --------------------------------------------------------------------- polls */

/* Since when each symptom has lasted without a break; 0: it is absent. A libvirtd that does not
 * answer is a break: it says nothing about the guest. */
struct since {
    uint64_t silent_ms, panicked_ms;
    uint64_t full_ms;    /* The guest has been paused for lack of space, without a resume. */
    uint64_t resumed_ms; /* The guest has run again after such a pause. */
};

static enum health ping_guest_agent(virDomainPtr domain, uint32_t heartbeat_ms, uint64_t silent_ms,
                                    struct since *ret)
{
    char *answer = virDomainQemuAgentCommand(domain, "{\"execute\":\"guest-ping\"}", PING_S, 0);
    int error = virGetLastErrorCode();

    if (answer != NULL) {
        free(answer);
        return HEALTH_WELL;
    }
    if (error != VIR_ERR_AGENT_UNRESPONSIVE && error != AGENT_COMMAND_TIMEOUT &&
        error != VIR_ERR_ARGUMENT_UNSUPPORTED)
        return HEALTH_UNKNOWN;
    ret->silent_ms = silent_ms;
    driver_keep_clock_sampling(2 * (POLL_MS + PING_S * 1000)); /* Beyond the next ping. */
    return driver_clock_ms() - silent_ms >= heartbeat_ms ? HEALTH_SILENT : HEALTH_UNKNOWN;
}

static bool is_paused_by_disk_error(virDomainPtr domain)
{
    int state, reason;

    return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
           reason == VIR_DOMAIN_PAUSED_IOERROR;
}

/* Check a guest that QEMU itself may have paused. libvirt can miss the reason of such a pause. */
static enum health check_disks(virDomainPtr domain, int reason, const struct watched *w,
                               struct disk_error *ret_error)
{
    *ret_error = disk_error_read(domain);
    if (ret_error->kind == DISK_ERROR_NO_SPACE)
        return HEALTH_NO_SPACE;
    if (ret_error->kind == DISK_ERROR_OTHER)
        return HEALTH_NO_DISK;
    /* A resume clears the errors, so their absence proves nothing while one may be under way. */
    return ret_error->kind == DISK_ERROR_NONE && reason == VIR_DOMAIN_PAUSED_IOERROR &&
                   w->health != HEALTH_NO_SPACE && is_paused_by_disk_error(domain)
               ? HEALTH_NO_DISK
               : HEALTH_UNKNOWN;
}

static enum health check_guest_health(virDomainPtr domain, const struct watched *w,
                                      struct since *since, struct disk_error *ret_error)
{
    const struct since before = *since;
    uint64_t now_ms = driver_clock_ms();
    virDomainJobInfo job;
    int state, reason;

    *since = (struct since){0};
    if (domain == NULL || virDomainGetState(domain, &state, &reason, 0) != 0)
        return HEALTH_UNKNOWN;
    if (state == VIR_DOMAIN_PAUSED &&
        (reason == VIR_DOMAIN_PAUSED_IOERROR || reason == VIR_DOMAIN_PAUSED_UNKNOWN)) {
        enum health health = check_disks(domain, reason, w, ret_error);

        if (health == HEALTH_NO_SPACE)
            since->full_ms = before.full_ms != 0 ? before.full_ms : now_ms;
        return health;
    }
    /* After a panic libvirt may be about to reset the guest, or be writing a dump of it. */
    if (state == VIR_DOMAIN_CRASHED && virDomainGetJobInfo(domain, &job) == 0 &&
        job.type == VIR_DOMAIN_JOB_NONE) {
        since->panicked_ms = before.panicked_ms != 0 ? before.panicked_ms : now_ms;
        return now_ms - since->panicked_ms >= POLL_SOON_MS ? HEALTH_PANICKED : HEALTH_UNKNOWN;
    }
    if (state != VIR_DOMAIN_RUNNING)
        return HEALTH_UNKNOWN;
    if (w->health == HEALTH_NO_SPACE) {
        since->resumed_ms = before.resumed_ms != 0 ? before.resumed_ms : now_ms;
        return now_ms - since->resumed_ms >= RETRY_SPACE_MS ? HEALTH_WELL : HEALTH_UNKNOWN;
    }
    if (w->heartbeat_ms == 0)
        return HEALTH_WELL;
    return ping_guest_agent(domain, w->heartbeat_ms,
                            before.silent_ms != 0 ? before.silent_ms : now_ms, since);
}

/* libvirt's own pauses, as for a snapshot, end automatically. */
static enum pause_state pause_state_of(int state, int reason)
{
    if (state == VIR_DOMAIN_PAUSED &&
        (reason == VIR_DOMAIN_PAUSED_USER || reason == VIR_DOMAIN_PAUSED_WATCHDOG ||
         reason == VIR_DOMAIN_PAUSED_FROM_SNAPSHOT || reason == VIR_DOMAIN_PAUSED_UNKNOWN))
        return PAUSE_MANUAL;
    if (state == VIR_DOMAIN_PAUSED)
        return PAUSE_BY_LIBVIRT;
    return state == VIR_DOMAIN_PMSUSPENDED ? PAUSE_ASLEEP : PAUSE_NONE;
}

/* A clock lag below LAG_S is left to the guest's time service, which corrects it without a jump. */
enum { LAG_S = 2, CLOCK_ATTEMPTS = 20, CLOCK_AGAIN_MS = 3000 };

static atomic_uint clock_requests; /* The clock-setting thread runs while this is not 0. */

static bool guest_clock_has_custom_offset(virDomainPtr domain)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct xml *clock = xml_find(definition_read_live(domain, &a), "clock");
    return xml_is(clock, "offset", "absolute") ||
           (xml_is(clock, "offset", "variable") && !xml_is(clock, "adjustment", "0"));
}

/* Set the guest's clock if it is behind. Returns false if that should be retried. */
static bool try_to_set_clock(virDomainPtr domain)
{
    time_t asked = time(NULL);
    unsigned nanoseconds;
    struct timespec now;
    long long seconds;

    if (virDomainGetTime(domain, &seconds, &nanoseconds, 0) == 0 && seconds > asked - LAG_S)
        return true;
    clock_gettime(CLOCK_REALTIME, &now);
    if (virDomainSetTime(domain, now.tv_sec, (unsigned)now.tv_nsec, 0) == 0)
        driver_log("set the guest's clock, which had stood still while the guest was not running");
    else if (virGetLastErrorCode() == VIR_ERR_ARGUMENT_UNSUPPORTED)
        driver_log("the guest's clock has stood still, and there is no guest agent to set it");
    else
        return false;
    return true;
}

static void set_clock_with_retries(virDomainPtr domain)
{
    if (guest_clock_has_custom_offset(domain))
        return;
    for (unsigned i = 0; i < CLOCK_ATTEMPTS; i++, poll(NULL, 0, CLOCK_AGAIN_MS))
        if (try_to_set_clock(domain))
            return;
    driver_log("cannot set the guest's clock: %s", virGetLastErrorMessage());
}

static void *clock_thread(void *domain)
{
    unsigned served;

    do {
        served = atomic_load(&clock_requests);
        set_clock_with_retries(domain);
    } while (atomic_fetch_sub(&clock_requests, served) != served);
    virDomainFree(domain);
    return NULL;
}

/* Have the guest agent set the clock of the running guest, if it is behind: the clock stands still
 * while the guest is saved, paused or asleep. Returns at once, and logs the result. */
static void correct_guest_clock(virDomainPtr domain)
{
    if (atomic_fetch_add(&clock_requests, 1) != 0)
        return;
    virDomainRef(domain);
    thread_start(clock_thread, domain);
}

static void update_pause_state(virDomainPtr domain)
{
    bool sets_clock = false;
    int state, reason;

    if (domain == NULL || virDomainGetState(domain, &state, &reason, 0) != 0)
        return;
    pthread_mutex_lock(&lock);
    if (!watched.poll_now) { /* If a new poll is already requested, `state` may be stale. */
        if (watched.pause_state != pause_state_of(state, reason))
            eventfd_write(health_fd, 1);
        watched.pause_state = pause_state_of(state, reason);
        sets_clock = watched.is_clock_behind && state == VIR_DOMAIN_RUNNING &&
                     watched.health != HEALTH_NO_SPACE;
        watched.is_clock_behind &= !sets_clock;
    }
    pthread_mutex_unlock(&lock);
    if (sets_clock)
        correct_guest_clock(domain);
}

static void retry_full_disks(virDomainPtr domain, struct since *since)
{
    bool retries;

    if (since->full_ms == 0 || driver_clock_ms() - since->full_ms < RETRY_SPACE_MS)
        return;
    since->full_ms = 0;
    pthread_mutex_lock(&lock);
    retries = watched.retries_full_disks;
    pthread_mutex_unlock(&lock);
    if (retries)
        virDomainResume(domain);
}

static void update_host_use(virDomainPtr domain, const struct watched *w)
{
    static uint64_t due_ms;
    struct host_use use;

    if (domain == NULL || (w->host_use.memory_mib != 0 && driver_clock_ms() < due_ms) ||
        !host_use_read(domain, &use))
        return;
    due_ms = driver_clock_ms() + POLL_MS / 2;
    pthread_mutex_lock(&lock);
    if (use.memory_mib != watched.host_use.memory_mib ||
        strcmp(use.links, watched.host_use.links) != 0)
        eventfd_write(health_fd, 1);
    watched.host_use = use;
    pthread_mutex_unlock(&lock);
}

static void poll_guest(const struct watched *w, struct since *since)
{
    virDomainPtr domain = connection_get_guest(w->uuid, POLL_MS);
    struct disk_error error = {0};
    bool resumed = false;
    enum health health;
    int state;

    if (w->should_resume && domain != NULL && virDomainGetState(domain, &state, NULL, 0) == 0)
        resumed = state != VIR_DOMAIN_PAUSED || virDomainResume(domain) == 0;
    update_pause_state(domain);
    update_host_use(domain, w);
    health = check_guest_health(domain, w, since, &error);
    retry_full_disks(domain, since);
    if (domain != NULL)
        virDomainFree(domain);
    pthread_mutex_lock(&lock);
    watched.should_resume &= !resumed;
    if (health != HEALTH_UNKNOWN &&
        (health != watched.health || strcmp(error.disk, watched.disk_error.disk) != 0)) {
        watched.health = health;
        watched.disk_error = error;
        eventfd_write(health_fd, 1);
    }
    pthread_mutex_unlock(&lock);
}

static uint32_t poll_delay_ms(const struct since *since)
{
    if (watched.should_resume || since->panicked_ms != 0 || since->resumed_ms != 0)
        return POLL_SOON_MS;
    if (watched.health == HEALTH_NO_SPACE)
        return RETRY_SPACE_MS / 2;
    if (watched.heartbeat_ms != 0 && watched.heartbeat_ms / 4 < POLL_MS)
        return watched.heartbeat_ms / 4 > POLL_SOON_MS ? watched.heartbeat_ms / 4 : POLL_SOON_MS;
    return POLL_MS;
}

static void *watch_thread(void *unused)
{
    struct since since = {0};

    for (;;) {
        uint64_t polled_ms = driver_clock_ms();
        struct watched copy;

        pthread_mutex_lock(&lock);
        while (!watched.poll_now && thread_wait(&changed, &lock, polled_ms + poll_delay_ms(&since)))
            continue;
        watched.poll_now = false;
        copy = watched;
        pthread_mutex_unlock(&lock);
        if (copy.uuid[0] != '\0')
            poll_guest(&copy, &since);
    }
    return unused;
}

/* ------------------------------------------------------- for the main thread */

int watch_start(const char *uri)
{
    health_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    connection_start(uri, on_lifecycle_event);
    thread_start(watch_thread, NULL);
    return health_fd;
}

void watch_guest(const char *uuid, uint32_t heartbeat_ms)
{
    pthread_mutex_lock(&lock);
    watched = (struct watched){.heartbeat_ms = heartbeat_ms, .poll_now = true};
    snprintf(watched.uuid, sizeof watched.uuid, "%s", uuid);
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
}

void watch_clear_wakeup(void)
{
    eventfd_t count;

    eventfd_read(health_fd, &count);
}

enum health watch_get_health(struct disk_error *ret_error)
{
    enum health health;

    pthread_mutex_lock(&lock);
    health = watched.health;
    *ret_error = watched.disk_error;
    pthread_mutex_unlock(&lock);
    return health;
}

struct host_use watch_get_host_use(void)
{
    struct host_use use;

    pthread_mutex_lock(&lock);
    use = watched.host_use;
    pthread_mutex_unlock(&lock);
    return use;
}

void watch_retry_full_disks(bool retries)
{
    pthread_mutex_lock(&lock);
    watched.retries_full_disks = retries;
    pthread_mutex_unlock(&lock);
}

enum pause_state watch_get_pause_state(void)
{
    enum pause_state pause_state;

    pthread_mutex_lock(&lock);
    pause_state = watched.should_resume ? PAUSE_UNKNOWN : watched.pause_state;
    pthread_mutex_unlock(&lock);
    return pause_state;
}

void watch_on_guest_resumed(bool has_stood_still)
{
    pthread_mutex_lock(&lock);
    watched.pause_state = PAUSE_UNKNOWN;
    watched.is_clock_behind = has_stood_still;
    watched.poll_now = true;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
}

enum stop_reason watch_await_stop_reason(void)
{
    uint64_t until_ms = driver_clock_ms() + STOP_EVENT_WAIT_MS;
    enum stop_reason stop_reason;

    pthread_mutex_lock(&lock);
    while (watched.uuid[0] != '\0' && !watched.has_stopped &&
           thread_wait(&changed, &lock, until_ms))
        continue;
    stop_reason = watched.stop_reason;
    pthread_mutex_unlock(&lock);
    return stop_reason;
}

void watch_request_resume(bool should_resume)
{
    pthread_mutex_lock(&lock);
    watched.should_resume = should_resume;
    watched.poll_now |= should_resume;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
}
