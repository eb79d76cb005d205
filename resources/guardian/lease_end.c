#include "resources/guardian/lease_end.h"

#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/clock.h"

enum { WAKE_AGAIN_NS = 50000000 };

struct lease_end *lease_end_new(void)
{
    struct sigevent wake = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGCONT};
    struct lease_end *d =
        mmap(NULL, sizeof *d, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (d == MAP_FAILED)
        return NULL;
    d->alarm = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (d->alarm >= 0 && timer_create(CLOCK_BOOTTIME, &wake, &d->waker) == 0)
        return d;
    if (d->alarm >= 0)
        close(d->alarm);
    munmap(d, sizeof *d);
    return NULL;
}

void lease_end_free(struct lease_end *d)
{
    timer_delete(d->waker);
    close(d->alarm);
    munmap(d, sizeof *d);
}

static struct itimerspec deadline_to_itimerspec(uint64_t at_ms)
{
    struct itimerspec at = {0};

    if (at_ms != 0) {
        at_ms = clock_timer_ms(at_ms);
        at.it_value.tv_sec = (time_t)(at_ms / 1000);
        at.it_value.tv_nsec = (long)(at_ms % 1000 * 1000000);
    }
    return at;
}

void lease_timer_arm(int timer, uint64_t at_ms)
{
    const struct itimerspec at = deadline_to_itimerspec(at_ms);

    timerfd_settime(timer, TFD_TIMER_ABSTIME, &at, NULL);
}

static void arm_shared_timers(const struct lease_end *d, uint64_t at_ms)
{
    struct itimerspec at = deadline_to_itimerspec(at_ms);

    timerfd_settime(d->alarm, TFD_TIMER_ABSTIME, &at, NULL);
    at.it_interval.tv_nsec = WAKE_AGAIN_NS;
    timer_settime(d->waker, TIMER_ABSTIME, &at, NULL);
}

/* The monitor process may be frozen between any two steps. Their order ensures that the shared
 * timer never fires later than the expiry time that guardians read. */
void lease_end_set(struct lease_end *d, uint64_t at_ms)
{
    uint64_t before_ms = atomic_load(&d->at_ms);
    bool is_earlier = at_ms != 0 && (before_ms == 0 || at_ms < before_ms);

    if (at_ms == before_ms)
        return;
    if (is_earlier)
        arm_shared_timers(d, at_ms);
    atomic_store(&d->at_ms, at_ms);
    if (!is_earlier)
        arm_shared_timers(d, at_ms);
}

void lease_end_fire_timer(const struct lease_end *d)
{
    static const struct itimerspec long_ago = {.it_value.tv_nsec = 1};

    timerfd_settime(d->alarm, TFD_TIMER_ABSTIME, &long_ago, NULL);
}

bool lease_end_timer_has_fired(const struct lease_end *d)
{
    struct pollfd alarm = {.fd = d->alarm, .events = POLLIN};

    return poll(&alarm, 1, 0) != 0; /* An error counts as fired, so the guardian stays awake. */
}
