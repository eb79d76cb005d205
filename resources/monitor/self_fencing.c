#include "resources/monitor/self_fencing.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/disk_guard.h"
#include "base/error.h"
#include "base/log/log.h"
#include "resources/monitor/lease.h"
#include "resources/monitor/mark_writer.h"

/* SIGKILL takes milliseconds, on an overloaded machine hundreds of them. */
enum { OVERDUE_MS = 500, TIMEOUT_S_MAX = 60 };
enum { LAST_READ_MS = 10 }; /* The last part of OVERDUE_MS: see on_almost_overdue(). */

/* --------------------------------------------------------------- any resource */

/* Arm the watchdog, because the lease has expired and something still runs. It stays armed only
 * until everything has stopped: if it were always armed, a fault of the monitor alone would reset
 * the machine. */
static void on_overdue(void *data)
{
    struct self_fencing *v = data;

    log_error("fence",
              "the lease expired and a resource cannot be stopped: this node is fencing itself");
    uv_timer_stop(&v->feed); /* A watchdog that is held resets the node if it is not fed. */
    (void)watchdog_arm(&v->watchdog);
}

/* Let the loop read what has arrived before the node fences itself. If the monitor has stood still,
 * everything may have stopped long ago, and libuv may run timers before it reads the reports. */
static void on_almost_overdue(void *data)
{
    struct self_fencing *v = data;

    uv_update_time(v->overdue.handle.loop);
    loop_timer_start(&v->overdue, on_overdue, LAST_READ_MS, 0);
}

/* ---------------------------------------------------------------- SelfFencing */

/* Get the longest timeout that resources with this budget allow: see self_fencing.h. The length of
 * a lease that is not enforced is 0. */
static uint64_t room_ms(const struct self_fencing *v, uint32_t budget_ms)
{
    return lease_length_ms(v->lease) / 2 + budget_ms;
}

/* Get the time by which the node must be reset if a resource with this budget runs. The time is on
 * clock_boot_ms(), which is the watchdog's clock. */
static uint64_t latest_ms(const struct self_fencing *v, uint32_t budget_ms)
{
    uint64_t end_ms = lease_end_ms(v->lease); /* 0: not enforced. */

    return end_ms == 0 ? UINT64_MAX : end_ms + budget_ms - lease_missed_ms(v->lease);
}

/* Get the longest timeout, in seconds, that would still reset the node in time if the countdown
 * began now. */
static unsigned most_s(const struct self_fencing *v, uint32_t budget_ms)
{
    uint64_t now_ms = clock_boot_ms(), until_ms = latest_ms(v, budget_ms);
    uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0, ms = room_ms(v, budget_ms);

    return (unsigned)((left_ms < ms ? left_ms : ms) / 1000);
}

static void report_starving(struct self_fencing *v)
{
    if (!v->starving)
        log_warn("fence",
                 "the lease is expiring: the watchdog is not fed, and will reset this node in %u s "
                 "unless the lease is renewed or all resources that need the watchdog stop",
                 v->watchdog.timeout_s);
    v->starving = true;
}

static void on_feed(uv_timer_t *timer)
{
    struct self_fencing *v = timer->data;
    uint32_t rc = watchdog_feed(&v->watchdog, latest_ms(v, v->facts.budget_ms));
    char text[160];

    if (rc == ERROR_INVALID_STATE) {
        report_starving(v);
        return;
    }
    if (rc == 0) {
        if (v->starving)
            log_info("fence", "the watchdog is fed again, so the pending reset is cancelled");
        v->starving = false;
        return;
    }
    uv_timer_stop(&v->feed);
    snprintf(text, sizeof text, "the watchdog %s can no longer be fed: %s", v->watchdog.device,
             error_text(rc));
    log_error("fence", "%s", text);
    v->broken(text, v->data);
}

/* Get the longest timeout that leaves three quarters of a lease for renewals: a monitor that is
 * slow for a moment must not get its node reset. */
static unsigned wanted_timeout_s(const struct self_fencing *v, uint32_t budget_ms)
{
    uint64_t seconds = (lease_length_ms(v->lease) / 4 + budget_ms) / 1000;

    return seconds < 1 ? 1 : seconds > TIMEOUT_S_MAX ? TIMEOUT_S_MAX : (unsigned)seconds;
}

/* Write to `message` that a timeout of `seconds` is too long, either for any lease or for what is
 * left of the current one. Returns the error code. */
static uint32_t refuse(const struct self_fencing *v, unsigned seconds, uint32_t budget_ms,
                       char *message, size_t size)
{
    uint64_t ms = room_ms(v, budget_ms), takes_ms = (uint64_t)seconds * 1000;
    unsigned long long enough_ms = takes_ms - ms + budget_ms; /* Valid only if takes_ms > ms. */
    unsigned expiries = v->watchdog.expiries;
    char how[64] = "";

    if (takes_ms > ms) {
        if (expiries > 1)
            snprintf(how, sizeof how, " (its timer has to expire %u times, %u s each)", expiries,
                     seconds / expiries);
        snprintf(message, size,
                 "the watchdog %s needs at least %u s to reset the node%s, but half a lease plus "
                 "the TerminateBudget is only %llu ms: raise the TerminateBudget to %llu ms",
                 v->watchdog.device, seconds, how, (unsigned long long)ms, enough_ms);
        return ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR;
    }
    snprintf(message, size,
             "the node's lease is about to expire: the watchdog %s would be unable to reset the "
             "node in time",
             v->watchdog.device);
    return ERROR_RETRY;
}

static uint32_t mark(struct self_fencing *v, char *message, size_t size)
{
    uint32_t rc = mark_writer_set_or_clear(v->marks, true);
    const char *dir = mark_writer_dir(v->marks);

    v->marked = true;
    if (rc == ERROR_IO_PENDING) {
        snprintf(message, size,
                 "cannot create %s/monitor.reset yet, which SelfFencing needs: the disk hangs",
                 dir);
        return ERROR_RETRY;
    }
    if (rc != 0)
        snprintf(message, size, "cannot create %s/monitor.reset, which SelfFencing needs: %s", dir,
                 error_text(rc));
    return rc;
}

/* Clear the mark, because nothing needs the watchdog. If that fails, the next self_fencing_update()
 * tries again: if this monitor died with the mark set, the node would wait for a reset in vain.
 * Does not wait for a disk that hangs. */
static void unmark(struct self_fencing *v)
{
    uint32_t rc = v->marked ? mark_writer_set_or_clear(v->marks, false) : 0;

    if (rc != 0 && rc != ERROR_IO_PENDING)
        log_warn("fence", "%s/monitor.reset cannot be removed: %s", mark_writer_dir(v->marks),
                 error_text(rc));
    v->marked = rc != 0;
}

/* Hold the watchdog with a timeout of `seconds`. Whatever this returns, the node is still reset in
 * time for the resources that run already. If it returns 0, this also holds for a resource with a
 * budget of `budget_ms`. */
static uint32_t hold(struct self_fencing *v, unsigned seconds, uint32_t budget_ms, char *message,
                     size_t size)
{
    bool guarded = v->facts.guarded;
    uint32_t rc =
        watchdog_hold(&v->watchdog, &seconds, most_s(v, budget_ms),
                      guarded ? latest_ms(v, v->facts.budget_ms) : UINT64_MAX, message, size);

    if (rc == ERROR_INVALID_STATE)
        return refuse(v, seconds, budget_ms, message, size);
    if (rc != 0)
        return rc;
    if (seconds > most_s(v, budget_ms)) { /* Opening the device took too long. */
        if (!guarded)
            (void)watchdog_disarm(&v->watchdog);
        return refuse(v, seconds, budget_ms, message, size);
    }
    v->facts.budget_ms = budget_ms;
    v->starving = false;
    uv_timer_start(&v->feed, on_feed, SELF_FENCING_FEED_MS, SELF_FENCING_FEED_MS);
    return 0;
}

static uint32_t admit(struct self_fencing *v, uint32_t budget_ms, char *message, size_t size)
{
    uint32_t least_ms =
        v->facts.guarded && v->facts.budget_ms < budget_ms ? v->facts.budget_ms : budget_ms;
    uint32_t rc;

    if (watchdog_is_armed(&v->watchdog) && !v->watchdog.held) {
        snprintf(message, size, "this node is about to fence itself");
        return ERROR_INVALID_STATE;
    }
    rc = mark(v, message, size);
    if (rc == 0)
        rc = hold(v, wanted_timeout_s(v, least_ms), least_ms, message, size);
    if (rc != 0 && !v->facts.guarded)
        unmark(v);
    return rc;
}

uint32_t self_fencing_admit(struct self_fencing *v, uint32_t budget_ms, char *message, size_t size)
{
    if (v->watchdog.how != SELF_FENCE_WATCHDOG) {
        snprintf(
            message, size,
            "SelfFencing is set, but this node's configuration has no [fencing] self = watchdog");
        return ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR;
    }
    if (budget_ms < SELF_FENCING_BUDGET_MS_MIN) {
        snprintf(message, size, "SelfFencing needs a TerminateBudget of at least %u ms",
                 (unsigned)SELF_FENCING_BUDGET_MS_MIN);
        return ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR;
    }
    return admit(v, budget_ms, message, size);
}

/* ---------------------------------------------------------------------- disks */

/* Admit a disk with the present device. Older kernels show some flaws only once it is open. */
static uint32_t admit_disk(struct self_fencing *v, uint32_t budget_ms, char *message, size_t size)
{
    const struct self_fencing_facts before = v->facts;
    uint32_t rc = admit(v, budget_ms, message, size);
    const char *flaw = rc == 0 ? watchdog_flaw(&v->watchdog) : NULL;

    if (flaw == NULL)
        return rc;
    snprintf(message, size, "the watchdog %s %s", v->watchdog.device, flaw);
    self_fencing_update(v, &before);
    return ERROR_NOT_SUPPORTED;
}

uint32_t self_fencing_admit_disk(struct self_fencing *v, uint32_t budget_ms, uint32_t *ret_flags,
                                 char *message, size_t size)
{
    struct watchdog *w = &v->watchdog;
    bool is_open = watchdog_is_armed(w);
    bool chooses = w->how == SELF_FENCE_AUTO && w->configured == NULL && !is_open;
    struct watchdog_list list;

    if (self_fencing_is_trying(v)) {
        snprintf(message, size, "a watchdog test is about to reset the node");
        return ERROR_INVALID_STATE;
    }
    watchdog_list(w->root, w->how, chooses ? NULL : w->device, is_open, &list);
    snprintf(message, size, "%s", list.why);
    for (unsigned i = 0; v->marks != NULL && i < list.count; i++) {
        if (chooses) {
            v->chosen = list.entries[i];
            w->device = v->chosen.path;
        }
        uint32_t rc = admit_disk(v, budget_ms, message, size);
        if (rc == 0)
            *ret_flags = list.entries[i].is_softdog ? DISK_FLAG_SOFTDOG : 0;
        if (rc == 0 && !is_open)
            log_info("fence", "holding the watchdog %s, with a timeout of %u s", w->device,
                     w->timeout_s);
        if (rc == 0 || rc == ERROR_RETRY)
            return rc;
    }
    return list.softdog_helps ? ERROR_NOT_FOUND : ERROR_NOT_SUPPORTED;
}

/* -------------------------------------------------------------------- testing */

bool self_fencing_is_trying(const struct self_fencing *v)
{
    return loop_timer_is_pending(&v->trial);
}

/* The node was not reset: feed the watchdog again if something needs it, else close it. */
static void on_trial_over(void *data)
{
    struct self_fencing *v = data;
    struct self_fencing_facts facts = v->facts;

    log_error("fence", "the test of the watchdog %s failed: it has not reset this node within %u s",
              v->watchdog.device, v->watchdog.timeout_s);
    if (facts.guarded && v->watchdog.held)
        uv_timer_start(&v->feed, on_feed, 0, SELF_FENCING_FEED_MS);
    self_fencing_update(v, &facts);
}

/* Open the watchdog that a disk would get, with the timeout that it would get. */
static uint32_t hold_as_for_disk(struct self_fencing *v, char *message, size_t size)
{
    uint32_t flags, rc = self_fencing_admit_disk(v, DISK_WATCHDOG_BUDGET_MS, &flags, message, size);
    size_t len = strlen(message);

    if (rc != ERROR_NOT_FOUND)
        return rc;
    snprintf(message + len, size - len,
             ". A disk would use softdog: to test that, first run `modprobe softdog` there");
    return ERROR_NOT_SUPPORTED;
}

/* If the watchdog is held, feed it for the last time. Otherwise open it with its shortest
 * timeout. */
static uint32_t feed_last(struct self_fencing *v, char *message, size_t size)
{
    unsigned seconds = 1;
    uint32_t rc;

    if (!v->watchdog.held && v->watchdog.how == SELF_FENCE_AUTO)
        return hold_as_for_disk(v, message, size);
    if (!v->watchdog.held)
        return watchdog_hold(&v->watchdog, &seconds, UINT_MAX, UINT64_MAX, message, size);
    rc = watchdog_feed(&v->watchdog, latest_ms(v, v->facts.budget_ms));
    if (rc != 0)
        snprintf(message, size, "the watchdog %s cannot be fed: %s", v->watchdog.device,
                 rc == ERROR_INVALID_STATE ? "the node's lease is about to expire"
                                           : error_text(rc));
    return rc;
}

uint32_t self_fencing_try(struct self_fencing *v, unsigned *ret_timeout_s, uint32_t *ret_lasts_ms,
                          char *message, size_t size)
{
    uint32_t rc;

    if (v->watchdog.how != SELF_FENCE_WATCHDOG && v->watchdog.how != SELF_FENCE_AUTO) {
        snprintf(message, size,
                 "the node uses no watchdog: set [fencing] self = watchdog in its configuration, "
                 "drain it, and restart its holdfastd");
        return ERROR_NOT_SUPPORTED;
    }
    if (self_fencing_is_trying(v) || (watchdog_is_armed(&v->watchdog) && !v->watchdog.held)) {
        snprintf(message, size, "the node is already about to be reset");
        return ERROR_INVALID_STATE;
    }
    rc = feed_last(v, message, size);
    if (rc != 0)
        return rc;
    uv_timer_stop(&v->feed);
    *ret_timeout_s = v->watchdog.timeout_s;
    *ret_lasts_ms = 2000 * v->watchdog.timeout_s + SELF_FENCING_TRIAL_MS;
    loop_timer_start(&v->trial, on_trial_over, *ret_lasts_ms, 0);
    log_warn("fence",
             "testing the watchdog %s: it is no longer fed, and should reset this node in %u s",
             v->watchdog.device, *ret_timeout_s);
    return 0;
}

/* ----------------------------------------------- any resource and SelfFencing */

/* Hold an armed watchdog again. Use the usual timeout, or the shortest one if the usual one would
 * expire too late. If even the shortest one would expire too late, the present countdown goes on:
 * the resources that still run have no more time than that anyway. */
static void hold_again(struct self_fencing *v)
{
    uint32_t budget_ms = v->facts.budget_ms;
    char message[256];
    uint32_t rc = hold(v, wanted_timeout_s(v, budget_ms), budget_ms, message, sizeof message);

    if (rc == ERROR_RETRY)
        rc = hold(v, 1, budget_ms, message, sizeof message);
    if (rc != 0 && rc != ERROR_RETRY)
        v->broken(message, v->data);
}

static void stand_down(struct self_fencing *v)
{
    if (v->facts.guarded) {
        hold_again(v);
        return;
    }
    if (watchdog_disarm(&v->watchdog) == 0)
        log_info("fence",
                 "all resources that need the watchdog have stopped: the watchdog is disarmed");
}

void self_fencing_update(struct self_fencing *v, const struct self_fencing_facts *facts)
{
    bool armed = watchdog_is_armed(&v->watchdog) && !v->watchdog.held;

    v->facts = *facts;
    if (facts->overdue && !armed && v->watchdog.how != SELF_FENCE_NONE &&
        v->watchdog.how != SELF_FENCE_AUTO && !loop_timer_is_pending(&v->overdue))
        loop_timer_start(&v->overdue, on_almost_overdue, OVERDUE_MS - LAST_READ_MS, 0);
    if (!facts->overdue)
        loop_timer_stop(&v->overdue);
    if (self_fencing_is_trying(v))
        return; /* on_trial_over() calls this again. */
    if (!facts->overdue && armed)
        stand_down(v);
    if (facts->guarded)
        return;
    if (v->watchdog.held) {
        uv_timer_stop(&v->feed);
        (void)watchdog_disarm(&v->watchdog);
    }
    unmark(v); /* If the watchdog is still armed, it is armed for a resource whose guardian holds
                * the monitor's lock. */
}

void self_fencing_init(struct self_fencing *v, uv_loop_t *loop, const struct watchdog *watchdog,
                       const struct lease *lease, struct mark_writer *marks,
                       void (*broken)(const char *text, void *data), void *data)
{
    *v = (struct self_fencing){
        .watchdog = *watchdog, .lease = lease, .marks = marks, .broken = broken, .data = data};
    loop_timer_init(&v->overdue, loop, v);
    uv_timer_init(loop, &v->feed);
    v->feed.data = v;
    loop_timer_init(&v->trial, loop, v);
}

void self_fencing_close(struct self_fencing *v)
{
    assert(!v->facts.guarded);
    uv_close((uv_handle_t *)&v->overdue.handle, NULL);
    uv_close((uv_handle_t *)&v->feed, NULL);
    uv_close((uv_handle_t *)&v->trial.handle, NULL);
    (void)watchdog_disarm(&v->watchdog);
    unmark(v);
}
