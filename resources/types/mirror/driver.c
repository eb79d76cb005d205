/* The driver of a copy of a mirror. The copies agree through the cluster's state (cluster.h), by
 * the rules of rules.h, in rounds (round.h).
 *
 * A copy is Online while its driver manages the device, also without a usable disk.
 *
 * Invariant: the device is mounted as a primary only while a HOLD_ROLE exists. That record is
 * dropped by a demotion or a stop, once the kernel shows a secondary. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/drbd/clients.h"
#include "resources/driver/claim.h"
#include "resources/types/mirror/cluster.h"
#include "resources/types/mirror/device.h"
#include "resources/types/mirror/file_system.h"
#include "resources/types/mirror/prerequisites.h"
#include "resources/types/mirror/rehearsal.h"
#include "resources/types/mirror/report.h"
#include "resources/types/mirror/round.h"

constexpr uint32_t ROUND_MS = 200;
constexpr uint32_t BUSY_MS = 20;
constexpr uint32_t CHANGE_MS = 30000; /* The time for a promotion, a demotion or a stop. */
constexpr uint32_t CLEAN_UP_MS = 600000;
/* A frozen primary that cannot mark its peer waits this long for DRBD to reconnect. */
constexpr uint32_t FROZEN_MS = 15000;
/* A step that fails for this long is shown to the operator. */
constexpr uint32_t FAILING_MS = 3000;

/* Static state is safe: each driver process serves one copy. */
static struct mirror copy = {.copy_percent = -1};

static void set_up_copy(struct driver *d)
{
    const char *path = getenv("PATH");

    if (copy.d != nullptr)
        return;
    copy.d = d;
    copy.minor = driver_number(d, "Minor");
    setenv("PATH",
           arena_printf(&d->call, "%s:/usr/sbin:/sbin", path != nullptr ? path : "/usr/bin"), 1);
    cluster_read_view(&copy);
}

/* Return whether `condition` has held for `ms` without a break. */
static bool has_lasted(bool condition, uint64_t *since_ms, uint32_t ms)
{
    if (!condition)
        *since_ms = 0;
    else if (*since_ms == 0)
        *since_ms = clock_boot_ms();
    return condition && clock_boot_ms() - *since_ms >= ms;
}

/* ------------------------------------------------------------------- running */

static void warn(enum mirror_topic topic, const char *text)
{
    driver_report_notice(topic, NOTICE_WARNING, "%s", text != nullptr ? text : "");
}

static enum driver_outcome mirror_run_round(struct driver *d)
{
    static uint64_t failing_since_ms, frozen_since_ms;
    const struct mirror_facts *f = &copy.facts;
    bool is_promoted =
        holds_find(d->holds, HOLD_ROLE, nullptr) && device_read_state(&copy).is_primary;

    driver_schedule_wakeup(ROUND_MS);
    round_run(&copy, is_promoted ? GOAL_PRIMARY : GOAL_STANDBY);
    report_warn_of_state(&copy);
    warn(TOPIC_FAILED_STEP, has_lasted(round_failure() != nullptr, &failing_since_ms, FAILING_MS)
                                ? round_failure()
                                : nullptr);
    const char *error = file_system_continue_growing(&copy);

    if (error != nullptr || copy.record.bytes >= copy.bytes || !f->device.is_primary)
        warn(TOPIC_GROWTH, error);
    if (copy.disk_path == nullptr)
        return driver_fail(ERROR_RESOURCE_FAILED, "Disks no longer gives this node a disk");
    if (has_lasted(f->device.is_frozen && f->view.is_known && !mirror_is_current(f),
                   &frozen_since_ms, FROZEN_MS))
        return driver_fail(ERROR_RESOURCE_FAILED,
                           "the writes are frozen, and this disk cannot go on without its peer");
    return DRIVER_DONE;
}

static enum driver_outcome mirror_check(struct driver *d, bool)
{
    warn(TOPIC_BLOCKED_CLIENTS, drbd_clients_unblock(mirror_run_file(&copy, "blocked"), &d->call));
    return mirror_run_round(d);
}

static enum driver_outcome mirror_find(struct driver *d)
{
    static bool has_claim;

    set_up_copy(d);
    has_claim = has_claim || claim_try_lock(device_path(&copy));
    if (!has_claim)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                                 "another mirror uses %s: choose another Minor",
                                 device_path(&copy));
    driver_report_suspendable(SUSPEND_BY_DEFAULT, nullptr);
    driver_schedule_wakeup(0);
    return DRIVER_DONE;
}

static enum driver_outcome refuse_start(const char *lack)
{
    return lack != nullptr ? driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_SUPPORTED, "%s", lack)
                           : DRIVER_DONE;
}

static enum driver_outcome mirror_online(struct driver *d)
{
    const struct hold undo = {.kind = HOLD_UNDO, .undo.limit_ms = CLEAN_UP_MS};

    if (d->copy.instance == nullptr)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                                 "a mirror runs on two nodes, so its group needs Copies");
    set_up_copy(d);
    enum driver_outcome outcome = refuse_start(prerequisites_find_lack(&copy));

    if (outcome == DRIVER_DONE)
        outcome = mirror_find(d);
    if (outcome != DRIVER_DONE)
        return outcome;
    if (!holds_find(d->holds, HOLD_UNDO, nullptr) && !holds_add(d->holds, &undo))
        return driver_fail_to_hold(errno);
    outcome = mirror_run_round(d);
    if (outcome == DRIVER_DONE && !copy.facts.device.exists)
        return driver_fail(ERROR_RESOURCE_FAILED, "%s", round_failure());
    return outcome;
}

/* -------------------------------------------------------------- changing roles */

/* Run rounds until `is_over`, or for `limit_ms`. Returns the last result of `is_over`. */
static bool pursue_goal(enum mirror_goal goal, bool (*is_over)(void), uint64_t limit_ms)
{
    for (uint64_t end_ms = driver_clock_ms() + limit_ms;; poll(nullptr, 0, BUSY_MS)) {
        round_run(&copy, goal);
        if (is_over() || driver_clock_ms() >= end_ms)
            return is_over();
        driver_progress(0, "%s", round_failure() != nullptr ? round_failure() : "waiting for DRBD");
    }
}

static enum driver_outcome fail_with_cause(const char *otherwise)
{
    return driver_fail(ERROR_RESOURCE_FAILED, "%s",
                       round_failure() != nullptr ? round_failure() : otherwise);
}

static bool promotion_is_decided(void)
{
    const struct mirror_facts *f = &copy.facts;

    return f->device.is_primary ||
           (f->view.is_known && !mirror_is_current(f) && !f->view.accepts_loss);
}

static bool is_demoted(void)
{
    return !copy.facts.device.is_primary;
}

static bool is_removed(void)
{
    return !copy.facts.device.exists;
}

/* A copy takes as long as its data needs, so it has no limit. */
static enum driver_outcome seed_file_system(void)
{
    while (copy.record.is_seeding) {
        const char *error = file_system_continue_seeding(&copy);

        if (error != nullptr)
            return driver_fail(ERROR_RESOURCE_FAILED, "%s", error);
        if (copy.copy_percent >= 0) {
            driver_progress(0, "copying the data: %d %%", copy.copy_percent);
            poll(nullptr, 0, ROUND_MS);
        }
        round_run(&copy, GOAL_PRIMARY);
    }
    return DRIVER_DONE;
}

static enum driver_outcome mirror_promote_or_demote(struct driver *d, enum copy_action action)
{
    driver_schedule_wakeup(0);
    if (action == COPY_PROMOTE) {
        pursue_goal(GOAL_PRIMARY, promotion_is_decided, CHANGE_MS);
        return copy.facts.device.is_primary
                   ? seed_file_system()
                   : fail_with_cause("this disk may lack acknowledged writes");
    }
    if (action == COPY_DEMOTE) {
        if (!pursue_goal(GOAL_STANDBY, is_demoted, CHANGE_MS))
            return fail_with_cause("the device's writes are frozen");
        holds_drop(d->holds, HOLD_ROLE);
    }
    return DRIVER_DONE;
}

/* ------------------------------------------------------------------ stopping */

static enum driver_outcome mirror_offline(struct driver *d)
{
    struct hold undo;

    if (!holds_find(d->holds, HOLD_UNDO, &undo))
        return DRIVER_DONE; /* No start was attempted. */
    set_up_copy(d);
    if (!pursue_goal(GOAL_STOPPED, is_demoted, (uint64_t)CHANGE_MS + undo.undo.note))
        return fail_with_cause("the device's writes are frozen");
    holds_drop(d->holds, HOLD_ROLE);
    if (!pursue_goal(GOAL_STOPPED, is_removed, CHANGE_MS))
        return fail_with_cause("the device cannot be removed");
    holds_drop(d->holds, HOLD_UNDO);
    return DRIVER_DONE;
}

static void mirror_clean_up(struct driver *d)
{
    mirror_offline(d);
}

/* A copy starts without a usable disk, too, so only the rehearsal of a new mirror inspects that. */
static enum driver_outcome mirror_could_start(struct driver *d)
{
    if (d->copy.instance == nullptr)
        d->copy.instance = arena_strndup(&d->arena, d->resource, strcspn(d->resource, "@"));
    set_up_copy(d);
    if (value_get(d->question, "task") != nullptr) {
        rehearsal_run(&copy);
        return DRIVER_DONE;
    }
    return refuse_start(prerequisites_find_lack(&copy));
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = mirror_online,
        .find = mirror_find,
        .offline = mirror_offline,
        .check = mirror_check,
        .act = mirror_promote_or_demote,
        .wake = mirror_run_round,
        .clean_up = mirror_clean_up,
        .could_start = mirror_could_start,
    };

    return driver_main(argc, argv, &ops);
}
