/* The last resort of a node that cannot stop its resources: it resets itself.
 *
 * When the lease has expired and something still runs (a process that the kernel does not let go),
 * no signal helps, and another node is about to start the same service. Therefore the monitor arms
 * the node's hardware watchdog: it opens the device and does not feed it. The machine is then
 * reset. If all stops before the reset, the monitor disarms the watchdog: it writes the magic
 * 'V' and closes the device. If a reboot is configured instead of the watchdog, the machine is
 * rebooted at once, without syncing anything: a sync may hang on the same disk as the process.
 *
 * The watchdog is armed at no other time, so a monitor that dies or is upgraded causes no reset.
 * But a resource with SelfFencing may go on when all its processes are gone. While such a resource
 * runs, the watchdog is held: open and fed as self_fencing.h says.
 *
 * Invariant: once the watchdog is held, no countdown begins that might end later than `latest_ms`
 * (clock_boot_ms(); UINT64_MAX: no limit), and arming the watchdog never makes the reset later.
 *
 * All timeouts here are the seconds from the last feed to the reset. A driver's timeout may be
 * less: the timer of Intel's chipsets resets the machine only when it has run out twice. A driver
 * may also refuse a short timeout, or round it. So the functions below look for the shortest
 * timeout that the driver accepts, and rely on the value that the driver then reports.
 *
 * A driver that was loaded with `nowayout` ignores the 'V': then the node is reset in any case.
 * Loop thread only. */
#ifndef HOLDFAST_RESOURCES_WATCHDOG_H
#define HOLDFAST_RESOURCES_WATCHDOG_H

#include <stddef.h>
#include <stdint.h>

#include "resources/os/watchdog_list.h"

struct watchdog {
    enum self_fence how;
    const char *device; /* Path, usually /dev/watchdog; borrowed. */
    const char *configured; /* The path that the configuration names; NULL: none. */
    const char *root;       /* For watchdog_list(). */
    const char *sysrq;  /* Path, usually /proc/sysrq-trigger; borrowed. */
    int fd;             /* -1: not armed and not held. */
    bool held;
    unsigned expiries;  /* How often its timer runs out before the reset. */
    unsigned timeout_s; /* Time-out of the last hold; 0: not held since it was opened. */
    unsigned least_s;   /* The shortest timeout that the driver takes; 0: not known. */
    uint64_t fed_ms;    /* Time of the last feed, or slightly before. */
    /* ioctl(), or a test's replacement. */
    int (*control)(int fd, unsigned long request, void *argument);
};

void watchdog_init(struct watchdog *w, enum self_fence how, const char *device, const char *sysrq);
/* Reset this node: at once, or when the watchdog's time is over, unless it is disarmed before.
 * Calling it again changes nothing. A watchdog that was held is fed no more, and gets the shortest
 * timeout only if that brings the reset forward. Returns 0, or why the node cannot be reset. */
[[nodiscard]] uint32_t watchdog_arm(struct watchdog *w);
bool watchdog_is_armed(const struct watchdog *w);
/* Get why the open watchdog cannot guard a disk; NULL if it can. */
const char *watchdog_flaw(const struct watchdog *w);
/* Open the watchdog and hold it. Set the shortest timeout of at least `*seconds` that the driver
 * accepts. If that is more than `most_s`, set the driver's shortest timeout instead. *seconds
 * receives the timeout that was set. From now on, call watchdog_feed() at intervals shorter than
 * this timeout.
 *
 * If the watchdog is held already, its timeout may change, but never to a longer one. If it is
 * armed, it is held from now on. Returns ERROR_INVALID_STATE if the timeout would be more than
 * `most_s`, or the reset might come after `latest_ms`. Any other error code comes with a message.
 * After an error the watchdog is unchanged. */
[[nodiscard]] uint32_t watchdog_hold(struct watchdog *w, unsigned *seconds, unsigned most_s,
                                     uint64_t latest_ms, char *message, size_t size);
/* Feed a watchdog that is held. ERROR_INVALID_STATE: the reset might then come after `latest_ms`,
 * so the device was not touched. */
[[nodiscard]] uint32_t watchdog_feed(struct watchdog *w, uint64_t latest_ms);
/* Disarm the watchdog, since all has stopped. Returns 0, also if it was not armed; on an error the
 * watchdog may still fire. */
[[nodiscard]] uint32_t watchdog_disarm(struct watchdog *w);

#endif
