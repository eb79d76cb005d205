#include "resources/monitor/lease.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/vm_pause.h"
#include "resources/guardian/lease_end.h"

/* Pauses that follow each other within this time are one series: see missed_by(). */
enum { SERIES_MS = 60000 };

struct lease {
    uint64_t incarnation;
    /* All times except `noticed_ms` are on the lease's clock, which is ahead of clock_boot_ms() by
     * `missed_ms`. */
    struct pause_meter meter;
    uint64_t missed_ms;
    uint64_t noticed_ms, before_ms; /* `noticed_ms`: when the last pause was noticed, on
                                     * clock_boot_ms(). `before_ms`: the value of `missed_ms` before
                                     * that pause's series began. */
    uint64_t deadline_ms;           /* As set; 0: not enforced. */
    uint64_t length_ms;
    uint64_t end_ms; /* See lease_end_ms(): the more services run, the earlier. */
    uint64_t remind_ms;
    unsigned running;
    bool over, watched;      /* `watched`: look for pauses. */
    struct lease_end *shared; /* `end_ms` for guardians. */
    void (*expired)(void *data);
    void (*late)(void *data);
    void *data;
    int timer; /* A timerfd: libuv's timers stand still while the machine is suspended. */
    uv_poll_t poll;
};

/* Get when to check for pauses again, on clock_slewed_ms(); 0: never. A pause shows only in the
 * difference between a check before it and one after it. After an unnoticed pause, this node could
 * keep a lease that the other nodes regard as expired. */
static uint64_t next_look_ms(const struct lease *l)
{
    if (!l->watched)
        return 0;
    return clock_slewed_ms() + (l->running > 0 || l->meter.ticks == 0 ? LOOK_MS : LOOK_MS_IDLE);
}

static void lease_arm(const struct lease *l)
{
    struct itimerspec at = {0};
    uint64_t at_ms = l->over ? 0 : l->end_ms, look_ms = next_look_ms(l);

    if (l->remind_ms != 0 && (at_ms == 0 || l->remind_ms < at_ms))
        at_ms = l->remind_ms;
    if (at_ms != 0)
        at_ms = clock_timer_ms(at_ms > l->missed_ms ? at_ms - l->missed_ms : 1);
    if (look_ms != 0 && (at_ms == 0 || look_ms < at_ms))
        at_ms = look_ms;
    at.it_value.tv_sec = (time_t)(at_ms / 1000);
    at.it_value.tv_nsec = (long)(at_ms % 1000 * 1000000);
    /* A zero time disarms the timer, as it should without a deadline. */
    timerfd_settime(l->timer, TFD_TIMER_ABSTIME, &at, NULL);
}

/* Give the guardians the end of the lease on clock_boot_ms(), the clock that they read. */
static void lease_share(struct lease *l)
{
    uint64_t at_ms = l->end_ms > l->missed_ms ? l->end_ms - l->missed_ms : 1;

    lease_end_set(l->shared, l->end_ms == 0 ? 0 : at_ms);
}

/* Compute the lease's expiry time from its deadline and the number of running services. Once the
 * lease has expired, that time no longer changes. */
static void lease_follow(struct lease *l)
{
    uint64_t allowance_ms = (uint64_t)l->running * ALLOWANCE_US / 1000;

    if (l->over)
        return;
    if (allowance_ms > l->length_ms / 2)
        allowance_ms = l->length_ms / 2;
    l->end_ms = l->deadline_ms > allowance_ms ? l->deadline_ms - allowance_ms : l->deadline_ms;
    lease_share(l);
    lease_arm(l);
}

/* Find out whether the machine was paused, and add the pause to the lease's clock. Call this before
 * anything that depends on that clock. */
static void look_for_pause(struct lease *l)
{
    uint64_t ms = vm_pause_poll(&l->meter), now_ms = clock_boot_ms();

    if (ms == 0)
        return;
    log_warn("lease", "this machine was paused for %" PRIu64 " ms with its clocks stopped", ms);
    if (l->noticed_ms == 0 || now_ms - l->noticed_ms > SERIES_MS)
        l->before_ms = l->missed_ms;
    l->missed_ms += ms;
    l->noticed_ms = now_ms;
    lease_share(l);
    lease_arm(l);
}

/* Get what to add to a renewal's deadline, to convert it from clock_boot_ms() to the lease's clock.
 * The renewal was asked for at `asked_ms`. If that was before the last pause was noticed, leave out
 * all pauses of the last series. Then the deadline may be too early, which is safe, and the next
 * renewal is exact again. */
static uint64_t missed_by(const struct lease *l, uint64_t asked_ms)
{
    return l->noticed_ms != 0 && asked_ms <= l->noticed_ms ? l->before_ms : l->missed_ms;
}

bool lease_check(struct lease *l)
{
    uint64_t now_ms;

    look_for_pause(l);
    now_ms = lease_now_ms(l);
    if (!l->over && l->end_ms != 0 && now_ms >= l->end_ms) {
        l->over = true;
        lease_arm(l);
        log_error("lease", "this node's lease (incarnation %" PRIu64 ") expired %" PRIu64 " ms ago",
                  l->incarnation, now_ms - l->end_ms);
        l->expired(l->data);
    }
    if (l->remind_ms != 0 && now_ms >= l->remind_ms) {
        lease_remind(l, 0);
        l->late(l->data);
    }
    return !l->over;
}

bool lease_is_over(const struct lease *l)
{
    return l->over;
}

void lease_set_running(struct lease *l, unsigned running)
{
    if (l->running == running)
        return;
    l->running = running;
    lease_follow(l);
}

void lease_remind(struct lease *l, uint64_t at_ms)
{
    if (l->remind_ms == at_ms)
        return;
    l->remind_ms = at_ms;
    lease_arm(l);
}

uint64_t lease_now_ms(const struct lease *l)
{
    return clock_boot_ms() + l->missed_ms;
}

uint64_t lease_missed_ms(const struct lease *l)
{
    return l->missed_ms;
}

uint64_t lease_end_ms(const struct lease *l)
{
    return l->end_ms;
}

uint64_t lease_length_ms(const struct lease *l)
{
    return l->length_ms;
}

void lease_set(struct lease *l, uint64_t incarnation, uint64_t asked_ms, uint64_t deadline_ms)
{
    uint64_t now_ms;

    /* If the old lease has expired, stop the services first: see lease.h. */
    lease_check(l);
    if (deadline_ms != 0)
        deadline_ms += missed_by(l, asked_ms);
    if (incarnation == l->incarnation && deadline_ms != 0 && deadline_ms <= l->deadline_ms)
        return;
    now_ms = lease_now_ms(l);
    if ((incarnation != l->incarnation || l->over) && (deadline_ms == 0 || deadline_ms > now_ms))
        log_info("lease", "this node acquired a lease to run resources (incarnation %" PRIu64 ")%s",
                 incarnation, deadline_ms == 0 ? ", not enforced" : "");
    if (incarnation != l->incarnation)
        l->length_ms = 0;
    if (deadline_ms > now_ms && deadline_ms - now_ms > l->length_ms)
        l->length_ms = deadline_ms - now_ms;
    l->incarnation = incarnation;
    atomic_store(&l->shared->incarnation, incarnation);
    l->deadline_ms = deadline_ms;
    l->over = false;
    lease_follow(l);
    lease_check(l);
}

const struct lease_end *lease_deadline(const struct lease *l)
{
    return l->shared;
}

uint64_t lease_incarnation(const struct lease *l)
{
    return l->incarnation;
}

static void lease_on_timer(uv_poll_t *poll, int, int)
{
    struct lease *l = poll->data;
    uint64_t times;
    ssize_t n = read(l->timer, &times, sizeof times);

    (void)n; /* Read only so that the descriptor stops being readable. */
    lease_check(l);
    lease_arm(l); /* The timer may fire early (clock_timer_ms()). */
}

uint32_t lease_open(uv_loop_t *loop, void (*expired)(void *data), void (*late)(void *data),
                    void *data, struct lease **ret)
{
    struct lease_end *shared = lease_end_new();
    struct lease *l;
    int fd;
    int rc;

    if (shared == NULL)
        return error_from_errno(errno);
    fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (fd < 0) {
        int errnum = errno;
        lease_end_free(shared);
        return error_from_errno(errnum);
    }
    l = xcalloc(1, sizeof *l);
    l->shared = shared;
    l->expired = expired;
    l->late = late;
    l->data = data;
    l->watched = clock_is_virtual();
    l->timer = fd;
    rc = uv_poll_init(loop, &l->poll, fd);
    assert(rc == 0); /* Cannot fail for a new descriptor. */
    l->poll.data = l;
    uv_poll_start(&l->poll, UV_READABLE, lease_on_timer);
    look_for_pause(l);
    lease_arm(l);
    *ret = l;
    return 0;
}

static void lease_on_closed(uv_handle_t *handle)
{
    struct lease *l = handle->data;

    close(l->timer);
    lease_end_free(l->shared);
    free(l);
}

void lease_close(struct lease *l)
{
    uv_close((uv_handle_t *)&l->poll, lease_on_closed);
}
