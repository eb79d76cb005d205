/* Decides when this node resets itself, and keeps the watchdog ready for it.
 *
 * For all resources: suppose that a resource is killed because the lease has expired. If it still
 * runs half a second later, the watchdog is armed, or the machine is rebooted, as configured
 * (watchdog.h).
 *
 * For resources with SelfFencing, the watchdog is held from their start. Such a resource may go on
 * in the kernel or in a device when all its processes are gone. So while one runs, the monitor
 * holds the watchdog open and feeds it, but only as long as a countdown that begins now would still
 * reset the node in time.
 *
 * A resource whose disk has the guard `watchdog` is such a resource, too, from its driver's request
 * on. With SELF_FENCE_AUTO nothing else opens a watchdog, except a test that the operator asks for.
 *
 * Invariant: if such a resource does not stop, its node is reset before a limit: lease expiry plus
 * the resource's budget. This holds whatever happens to the monitor or the kernel, because the
 * watchdog is fed at time t only if t + its timeout is not later than that limit. The expiry time
 * is the one that the monitor was given; the other nodes assume the same one or a later one. Only a
 * feed restarts the countdown. All feeds go through device_restart() in watchdog.c, which refuses
 * those that come too late. The effect of a refusal depends on the purpose of the feed:
 *
 *   the timer's usual feed  the watchdog is not fed until the lease is renewed;
 *   to arm the watchdog     the present countdown goes on: arming never makes the reset later;
 *   to admit a resource     that resource does not start, and is tried again later;
 *   to hold an armed one    the watchdog gets the shortest timeout, or stays armed if that is too
 *                           late as well.
 *
 * A countdown that was in time when it began stays in time. Renewals move lease expiry
 * later. Starting more services moves it earlier (lease_set_running()), but the other nodes still
 * wait for as long as before. The smallest budget becomes smaller only when a resource is admitted,
 * and that resource starts only if the new countdown is in time for it, too.
 *
 * The timeout may be at most the budget plus half of a lease: just before the next renewal, it is
 * possible that only half of the lease is left. A budget is required: lease expiry alone must
 * not reset a node whose resource can be stopped gracefully. The resource is killed
 * SELF_FENCING_MARGIN_MS before the reset, so that the watchdog can be closed in time.
 *
 * If the monitor dies, the watchdog goes on counting, because resources may still run. No other
 * monitor may touch the watchdog then, so the daemon starts none while a mark is set
 * (base/os/reset_mark.h). The mark is set before the watchdog is held, and cleared when nothing
 * needs the watchdog any more. Another process sets and clears the mark, since the disk may hang
 * (mark_writer.h): a resource is not admitted before the mark is set, and nothing waits until it is
 * cleared.
 *
 * Loop thread only. */
#ifndef HOLDFAST_RESOURCES_SELF_FENCING_H
#define HOLDFAST_RESOURCES_SELF_FENCING_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "net/loop_timer.h"
#include "resources/monitor/watchdog.h"

enum {
    SELF_FENCING_BUDGET_MS_MIN = 500, /* Least budget of a resource that needs the watchdog. */
    SELF_FENCING_MARGIN_MS = 300,
    SELF_FENCING_FEED_MS = 100,
    SELF_FENCING_TRIAL_MS =
        5000, /* Added to twice the timeout: some drivers reset only after two timeouts. */
};

struct lease;
struct mark_writer;

/* Needs of this node's resources, passed to self_fencing_update(). */
struct self_fencing_facts {
    bool overdue;       /* A resource is being killed because the lease has expired. */
    bool guarded;       /* A resource with SelfFencing may run. */
    uint32_t budget_ms; /* The least budget of all such resources. */
};

struct self_fencing { /* Embedded; private. */
    struct watchdog watchdog;
    struct watchdog_entry chosen; /* What `watchdog.device` points to, if none is configured. */
    const struct lease *lease;
    struct mark_writer *marks;
    struct self_fencing_facts facts;
    struct loop_timer overdue, trial;
    uv_timer_t feed;
    bool marked;   /* The mark of base/os/reset_mark.h may be set. */
    bool starving; /* The watchdog is not fed, and that was logged. */
    void (*broken)(const char *text, void *data);
    void *data;
};

/* `broken` is called when the watchdog can no longer be fed: stop the resources that need it. It
 * may call self_fencing_update(). `lease` and `marks` are borrowed. */
void self_fencing_init(struct self_fencing *v, uv_loop_t *loop, const struct watchdog *watchdog,
                       const struct lease *lease, struct mark_writer *marks,
                       void (*broken)(const char *text, void *data), void *data);
/* Hold and feed the watchdog for a resource that is about to start and needs it. Returns 0 on
 * success. Returns ERROR_RETRY if the resource must wait until the lease is renewed or the disk
 * answers. Any other error code comes with the reason in `message`. */
[[nodiscard]] uint32_t self_fencing_admit(struct self_fencing *v, uint32_t budget_ms, char *message,
                                          size_t size);
/* Like self_fencing_admit(), for the guard of a disk: take the first watchdog that is fit for that
 * and fast enough. *ret_flags gets its DISK_FLAG_* bits. Returns ERROR_NOT_FOUND only if loading
 * softdog would help. */
[[nodiscard]] uint32_t self_fencing_admit_disk(struct self_fencing *v, uint32_t budget_ms,
                                               uint32_t *ret_flags, char *message, size_t size);
/* Test whether the watchdog resets the node: feed it once more and then stop feeding it. According
 * to the driver, the reset is due within *ret_timeout_s. If the node has not been reset
 * *ret_lasts_ms after that feed, the test is over, and everything goes on as before. Start no
 * resource during the test. Returns 0, or an error code with the reason in `message`. */
[[nodiscard]] uint32_t self_fencing_try(struct self_fencing *v, unsigned *ret_timeout_s,
                                        uint32_t *ret_lasts_ms, char *message, size_t size);
bool self_fencing_is_trying(const struct self_fencing *v);
/* Act on the facts. Call this after each change of them. */
void self_fencing_update(struct self_fencing *v, const struct self_fencing_facts *facts);
/* Call it when nothing runs any more. The handles are closed once the loop has run. */
void self_fencing_close(struct self_fencing *v);

#endif
