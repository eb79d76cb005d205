#include "resources/monitor/watchdog.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/reboot.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"

enum { TIMEOUT_S = 1 }; /* The shortest timeout: the resource has outlived its lease already. */
enum { TRIES_S = 60 };  /* Longest timeout to try if the driver does not report its current one. */
enum { TOO_LATE = -1 }; /* Differs from every errno. */

static int device_control(int fd, unsigned long request, void *argument)
{
    return ioctl(fd, request, argument);
}

void watchdog_init(struct watchdog *w, enum self_fence how, const char *device, const char *sysrq)
{
    *w = (struct watchdog){.how = how,
                           .device = device != NULL ? device : "/dev/watchdog",
                           .configured = device,
                           .root = "",
                           .sysrq = sysrq,
                           .fd = -1,
                           .expiries = 1,
                           .control = device_control};
}

bool watchdog_is_armed(const struct watchdog *w)
{
    return w->fd >= 0;
}

/* Returns 0 or an errno. A driver takes a write as a whole or refuses it. */
static int write_byte(int fd, char byte)
{
    ssize_t n;

    do
        n = write(fd, &byte, 1);
    while (n < 0 && errno == EINTR);
    return n == 1 ? 0 : n < 0 ? errno : EIO;
}

/* Return how often the timer runs out before the reset. Intel's TCO timer resets the machine when
 * it has run out for the second time, and both of its drivers set the length of a single countdown.
 * For the oldest chipsets, iTCO_wdt halves that time itself. Then the reset comes sooner than
 * expected, which does no harm. */
static unsigned device_expiries(const struct watchdog *w)
{
    static const char *const twice[] = {"iTCO_wdt", "wdat_wdt"};
    struct watchdog_info info = {0};

    if (w->control(w->fd, WDIOC_GETSUPPORT, &info) != 0)
        return 1;
    for (unsigned i = 0; i < sizeof twice / sizeof twice[0]; i++)
        if (strncmp((const char *)info.identity, twice[i], sizeof info.identity) == 0)
            return 2;
    return 1;
}

const char *watchdog_flaw(const struct watchdog *w)
{
    struct watchdog_info info = {0};

    w->control(w->fd, WDIOC_GETSUPPORT, &info);
    return why_watchdog_options_unfit(info.options);
}

/* O_NONBLOCK: a path that is a pipe without a reader must not stop the monitor. */
static int device_open(struct watchdog *w)
{
    w->fd = open(w->device, O_WRONLY | O_CLOEXEC | O_NONBLOCK);
    if (w->fd < 0)
        return errno;
    w->expiries = device_expiries(w);
    return 0;
}

/* Set the timeout to `seconds`; with many drivers this also feeds the watchdog. If `seconds` is 0,
 * only feed it. No other function sets the timeout or feeds the watchdog, so this one can keep the
 * invariant of watchdog.h.
 *
 * `most_s` is the longest timeout that the driver may have afterwards; 0: not known, which is
 * allowed only while no resource depends on the watchdog. Returns 0, an errno, or TOO_LATE. With
 * TOO_LATE the device was not touched. If this process is frozen between reading the clock and
 * writing to the device, the feed is late by that time; only the kernel could prevent this. */
static int device_restart(struct watchdog *w, unsigned seconds, unsigned most_s, uint64_t latest_ms)
{
    uint64_t now_ms = clock_boot_ms();
    int wanted = (int)(seconds > w->expiries ? seconds / w->expiries : 1), errnum;

    assert(most_s != 0 || (w->timeout_s == 0 && latest_ms == UINT64_MAX));
    if (now_ms + (uint64_t)most_s * 1000 > latest_ms)
        return TOO_LATE;
    if (seconds != 0)
        return w->control(w->fd, WDIOC_SETTIMEOUT, &wanted) == 0 ? 0 : errno;
    errnum = write_byte(w->fd, '\0');
    if (errnum == 0)
        w->fed_ms = now_ms;
    return errnum;
}

static uint32_t code_of(int errnum)
{
    return errnum == TOO_LATE ? ERROR_INVALID_STATE : errnum == 0 ? 0 : error_from_errno(errnum);
}

/* Get the longest timeout that the driver may have after it was asked for `seconds`. `seconds`
 * must not be more than the timeout that the watchdog was last held with. A driver does not round
 * a request up beyond its present timeout, and if it refuses the request, the present timeout
 * stays. */
static unsigned device_most_s(const struct watchdog *w, unsigned seconds)
{
    return seconds <= w->least_s && w->least_s < w->timeout_s ? w->least_s : w->timeout_s;
}

static int device_get_timeout(const struct watchdog *w, unsigned *ret_seconds)
{
    int has = 0;

    if (w->control(w->fd, WDIOC_GETTIMEOUT, &has) != 0)
        return errno;
    if (has <= 0)
        return ERANGE;
    *ret_seconds = (unsigned)has * w->expiries;
    return 0;
}

/* Set the shortest timeout of at least `seconds` that the driver accepts. If the driver refuses
 * all timeouts shorter than its present one, the present one stays, and this function returns
 * EINVAL. A refused request does not feed the watchdog. */
static int device_set(struct watchdog *w, unsigned seconds, uint64_t latest_ms)
{
    unsigned has_s = TRIES_S;
    int errnum;

    if (seconds < w->least_s)
        seconds = w->least_s;
    device_get_timeout(w, &has_s);
    do {
        errnum = device_restart(w, seconds, device_most_s(w, seconds), latest_ms);
        seconds += w->expiries;
    } while (errnum == EINVAL && seconds < has_s);
    return errnum;
}

/* Let the watchdog reset the node as soon as it can. If it is already counting down, the reset
 * comes no later than without this call. So if the driver keeps its own timeout, the watchdog is
 * not fed: a feed would only delay the reset. */
static uint32_t device_arm(struct watchdog *w)
{
    bool counts = w->held;
    uint64_t latest_ms = counts ? w->fed_ms + (uint64_t)w->timeout_s * 1000 : UINT64_MAX;
    unsigned most_s = device_most_s(w, TIMEOUT_S);
    int errnum = counts ? 0 : device_open(w);

    w->held = false;
    if (errnum != 0) {
        log_error("fence", "cannot arm the watchdog %s: %s; this node cannot reset itself",
                  w->device, strerror(errnum));
        return error_from_errno(errnum);
    }
    errnum = device_set(w, TIMEOUT_S, latest_ms);
    if (errnum > 0)
        log_warn("fence",
                 "cannot set the timeout of the watchdog %s, so its current timeout applies: %s",
                 w->device, strerror(errnum));
    if (errnum != 0 && counts)
        return 0;
    /* Start the count with the timeout just set. */
    errnum = device_restart(w, 0, most_s, latest_ms);
    if (errnum == 0 || errnum == TOO_LATE)
        return 0;
    /* Leave the device open: the watchdog may be armed all the same. */
    log_error("fence", "the watchdog %s: %s", w->device, strerror(errnum));
    return error_from_errno(errnum);
}

static uint32_t reboot_now(const struct watchdog *w)
{
    int fd = open(w->sysrq, O_WRONLY | O_CLOEXEC | O_NONBLOCK);
    int errnum = fd < 0 ? errno : write_byte(fd, 'b');

    if (fd >= 0)
        close(fd);
    if (errnum == 0)
        return 0;
    log_error("fence", "%s: %s", w->sysrq, strerror(errnum));
    /* Call reboot() only if `sysrq` is the real file. Another path, such as that of a test, must
     * not cause a reboot. */
    if (strcmp(w->sysrq, "/proc/sysrq-trigger") == 0 && reboot(RB_AUTOBOOT) != 0) {
        errnum = errno;
        log_error("fence", "cannot reboot: %s", strerror(errnum));
    }
    return error_from_errno(errnum);
}

uint32_t watchdog_arm(struct watchdog *w)
{
    if (w->how == SELF_FENCE_NONE || (watchdog_is_armed(w) && !w->held))
        return 0;
    if (w->how == SELF_FENCE_REBOOT)
        return reboot_now(w);
    return device_arm(w);
}

/* Set a timeout and return the one that the driver then has: many drivers round, and some have
 * only one. */
static int device_take(struct watchdog *w, unsigned seconds, uint64_t latest_ms,
                       unsigned *ret_seconds)
{
    int errnum = device_set(w, seconds, latest_ms);

    if (errnum != 0 && errnum != EOPNOTSUPP && errnum != EINVAL)
        return errnum;
    return device_get_timeout(w, ret_seconds);
}

/* Set the timeout for the first time since opening. Also finds out the shortest one that the
 * driver takes, while nothing depends on the watchdog yet. */
static int device_take_first(struct watchdog *w, unsigned wanted, unsigned most_s,
                             unsigned *ret_seconds)
{
    unsigned least_s = 0;
    int errnum = device_take(w, wanted, UINT64_MAX, ret_seconds);

    if (errnum == 0)
        errnum = device_take(w, TIMEOUT_S, UINT64_MAX, &least_s);
    if (errnum != 0)
        return errnum;
    w->least_s = least_s;
    return device_take(w, *ret_seconds > most_s ? least_s : *ret_seconds, UINT64_MAX, ret_seconds);
}

/* Set the timeout back to the one that the watchdog was held with. If that fails, the timeout
 * stays shorter, and the next feed reports the error. */
static void device_restore(struct watchdog *w, uint64_t latest_ms)
{
    unsigned seconds;

    if (device_take(w, w->timeout_s, latest_ms, &seconds) == 0)
        device_restart(w, 0, w->timeout_s, latest_ms);
}

/* Set the timeout of an open device, and feed it. */
static int device_hold(struct watchdog *w, unsigned *seconds, unsigned most_s, uint64_t latest_ms,
                       const char **ret_doing)
{
    int errnum = w->timeout_s == 0 ? device_take_first(w, *seconds, most_s, seconds)
                                   : device_take(w, *seconds, latest_ms, seconds);

    *ret_doing = "does not report its timeout";
    if (errnum != 0)
        return errnum;
    if (*seconds > most_s)
        return TOO_LATE;
    *ret_doing = "cannot be fed";
    return device_restart(w, 0, *seconds, latest_ms);
}

uint32_t watchdog_hold(struct watchdog *w, unsigned *seconds, unsigned most_s, uint64_t latest_ms,
                       char *message, size_t size)
{
    bool fresh = !watchdog_is_armed(w);
    const char *doing = "cannot be opened";
    int errnum;

    if (w->timeout_s != 0 && *seconds > w->timeout_s)
        *seconds = w->timeout_s;
    if (*seconds > most_s)
        return ERROR_INVALID_STATE;
    errnum = fresh ? device_open(w) : 0;
    if (errnum == 0)
        errnum = device_hold(w, seconds, most_s, latest_ms, &doing);
    if (errnum == 0) {
        w->timeout_s = *seconds;
        w->held = true;
        return 0;
    }
    if (errnum != TOO_LATE)
        snprintf(message, size, "the watchdog %s %s: %s", w->device, doing, strerror(errnum));
    if (fresh)
        (void)watchdog_disarm(w);
    else if (w->held)
        device_restore(w, latest_ms);
    return code_of(errnum);
}

uint32_t watchdog_feed(struct watchdog *w, uint64_t latest_ms)
{
    assert(w->held);
    return code_of(device_restart(w, 0, w->timeout_s, latest_ms));
}

uint32_t watchdog_disarm(struct watchdog *w)
{
    int errnum;

    if (!watchdog_is_armed(w))
        return 0;
    errnum = write_byte(w->fd, 'V');
    if (close(w->fd) != 0 && errnum == 0)
        errnum = errno;
    w->fd = -1;
    w->held = false;
    w->timeout_s = w->least_s = 0;
    if (errnum == 0)
        return 0;
    log_error("fence", "cannot disarm the watchdog %s: %s", w->device, strerror(errnum));
    return error_from_errno(errnum);
}
