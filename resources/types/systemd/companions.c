#include "resources/types/systemd/companions.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/handover.h"
#include "resources/types/systemd/jobs.h"
#include "resources/types/systemd/unit_cgroup.h"

enum { POLL_MS = 50, POLL_MS_MAX = 1000 };

void companions_release(struct companions *c)
{
    const int *fds = (void *)c->locks.data;

    for (size_t i = 0; i < c->locks.len / sizeof *fds; i++)
        close(fds[i]);
    bytes_release(&c->locks);
    arena_release(&c->arena);
    *c = (struct companions){0};
}

/* Returns false if another driver has the lock. Other errors show when the gate is opened. */
static bool try_lock_start(struct companions *c, struct driver *d, const char *unit)
{
    int fd = gate_lock_start(d, unit);

    if (fd < 0)
        return errno != EWOULDBLOCK;
    bytes_append(&c->locks, &fd, sizeof fd);
    return true;
}

static bool try_lock_all_starts(struct companions *c, struct driver *d, const char *own)
{
    for (const struct pulled *p = c->pulled; p != NULL; p = p->next)
        if (p->verdict == PULLED_ALLOWED && !try_lock_start(c, d, p->unit.id))
            return false;
    return try_lock_start(c, d, own);
}

static const struct pulled *find_blocked_requirement(const struct companions *c)
{
    for (const struct pulled *p = c->pulled; p != NULL; p = p->next)
        if (p->is_required && p->why != NULL)
            return p;
    return NULL;
}

static enum driver_outcome refuse_for_required_unit(const struct service *s, const struct pulled *p)
{
    enum driver_outcome outcome = p->verdict == PULLED_ELSEWHERE ? DRIVER_NOT_HERE : DRIVER_FAILED;

    /* A refused unit that runs is left alone, so no other node may start it. */
    if (!service_is_down(s) ||
        (p->verdict == PULLED_OFFLINE && roster_state_is(p->resource, "Offline")))
        outcome = DRIVER_NOWHERE;
    return driver_set_answer(outcome, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                             "%s requires %s, whose resource %s %s", s->id, p->unit.id,
                             value_text(p->resource, "name"), p->why);
}

enum driver_outcome companions_wait_until_startable(struct companions *c, struct driver *d,
                                                    struct manager *m, const struct service *s)
{
    bool has_reported = false;

    for (int wait_ms = POLL_MS;; wait_ms += wait_ms < POLL_MS_MAX ? POLL_MS : 0) {
        if (pulled_find(d, m, s, &c->arena, &c->pulled) < 0)
            return driver_fail(ERROR_SERVICE_REQUEST_TIMEOUT, "cannot check what %s pulls in: %s",
                               s->id, m->error);
        const struct pulled *obstacle = find_blocked_requirement(c);
        if (obstacle == NULL && try_lock_all_starts(c, d, s->id))
            return DRIVER_DONE;
        if (obstacle == NULL || (obstacle->verdict == PULLED_LATER && obstacle->unit.job != 0))
            jobs_extend_start(d, m, obstacle != NULL ? obstacle->unit.id : s->id);
        bool is_late = clock_boot_ms() + (uint64_t)wait_ms * 2 >= m->deadline_ms;
        if (obstacle != NULL && (is_late || obstacle->verdict != PULLED_LATER))
            return refuse_for_required_unit(s, obstacle);
        if (is_late)
            return driver_fail(ERROR_RESOURCE_CALL_TIMED_OUT,
                               "%s still waits for the start of another resource's unit after "
                               "StartTimeout: see `systemctl list-jobs`",
                               s->id);
        if (obstacle != NULL && !has_reported)
            driver_log("waiting for %s, whose resource %s", obstacle->unit.id, obstacle->why);
        has_reported |= obstacle != NULL;
        companions_release(c);
        poll(NULL, 0, wait_ms);
    }
}

/* Give a stopped unit a gate if it is a resource, and remove that of a deleted resource. A unit
 * that its own resource will refuse stays as it is. Returns as manager_call(). */
static int update_gate(struct driver *d, struct manager *m, struct pulled *p)
{
    struct service *s = &p->unit;
    int rc = service_read(m, s->id, &d->call, s);
    bool is_resource = p->resource != NULL;

    if (rc < 0 || !service_is_down(s))
        return rc;
    bool has_gate = gate_is_loaded(s, &d->call);
    if (!is_resource)
        return has_gate && gate_remove(d, s->id) ? manager_invoke(m, "Reload", "") : 0;
    if (has_gate
            ? p->verdict != PULLED_ALLOWED
            : strcmp(s->standard_input, "null") != 0 || strcmp(s->unit_file_state, "enabled") == 0)
        return 0;
    return gate_load(d, m, s, p->verdict == PULLED_ALLOWED ? GATE_PLAIN : GATE_ANY);
}

static bool hold_and_lend_permit(struct driver *d, const char *own, const struct service *s)
{
    struct hold undo = {.kind = HOLD_UNDO};

    undo.undo.limit_ms = driver_number(d, "StopTimeout");
    undo.undo.note = UNDO_OF_COMPANIONS;
    return (!service_needs_undo(s) || holds_take(d->holds, &undo)) &&
           unit_cgroup_hold(d, s, CGROUP_OF_COMPANION) && gate_lend_permits(d, own, s->id);
}

enum driver_outcome companions_permit(struct companions *c, struct driver *d, struct manager *m)
{
    for (struct pulled *p = c->pulled; p != NULL; p = p->next) {
        const char *unit = p->unit.id;

        if (update_gate(d, m, p) < 0)
            return driver_fail(ERROR_RESOURCE_FAILED, "cannot prepare %s, which %s pulls in: %s",
                               unit, m->unit, m->error);
        if (p->verdict != PULLED_ALLOWED || service_is_idle(&p->unit) ||
            !gate_is_loaded(&p->unit, &d->call))
            continue;
        manager_invoke(m, "ResetFailedUnit", "s", unit); /* Clears the unit's start count. */
        if (!hold_and_lend_permit(d, m->unit, &p->unit) && p->is_required)
            return driver_fail(
                error_from_errno(errno),
                "cannot start %s along with %s (%s): add a dependency on resource %s", unit,
                m->unit, errno == ENOSPC ? "too many units" : strerror(errno),
                value_text(p->resource, "name"));
    }
    return DRIVER_DONE;
}

bool companions_are_busy(struct driver *d, struct manager *m)
{
    struct service s;
    struct hold hold;

    for (unsigned at = 0; unit_cgroup_next(d, CGROUP_OF_COMPANION, &at, &hold);)
        if (service_read(m, unit_cgroup_unit_name(&hold), &d->call, &s) < 0 || s.job != 0)
            return true;
    return false;
}

static void drop_companion_undo_holds(struct driver *d)
{
    struct hold hold;

    for (unsigned at = 0; holds_next(d->holds, HOLD_UNDO, &at, &hold);)
        if (hold.undo.note == UNDO_OF_COMPANIONS)
            holds_drop_one(d->holds, &hold);
}

bool companions_drop_taken_over(struct driver *d)
{
    bool any_taken = false, any_left = false;
    struct hold hold;

    for (unsigned at = 0; unit_cgroup_next(d, CGROUP_OF_COMPANION, &at, &hold);) {
        if (gate_is_lent(d, unit_cgroup_unit_name(&hold))) {
            any_left = true;
        } else {
            holds_drop_one(d->holds, &hold);
            any_taken = true;
        }
    }
    if (any_taken && !any_left)
        drop_companion_undo_holds(d);
    return any_left;
}

/* Returns whether the unit is not starting any more. */
static bool cancel_start(struct driver *d, struct manager *m, const char *unit)
{
    struct service s;

    while (service_read(m, unit, &d->call, &s) == 0) {
        if (strcmp(s.active_state, "activating") != 0)
            return true;
        manager_invoke(m, "StopUnit", "ss", unit, "ignore-dependencies");
        poll(NULL, 0, POLL_MS);
    }
    return false;
}

/* Returns whether the unit is down. */
static bool stop_companion(struct driver *d, struct manager *m, const char *unit)
{
    struct service s;

    while (service_read(m, unit, &d->call, &s) == 0) {
        if (service_is_down(&s))
            return gate_end_loan(d, unit);
        if (service_is_up(&s)) {
            gate_allow_commands(d, m->unit); /* The companion's permit is a link to this one. */
            manager_invoke(m, "StopUnit", "ss", unit,
                           handover_has_begun(m, &d->call) ? "ignore-dependencies" : "replace");
        }
        poll(NULL, 0, POLL_MS);
    }
    return false;
}

/* In a clean-up the cgroup holds are already dropped, so find the units by their permits. */
void companions_stop(struct driver *d, struct manager *m)
{
    bool are_down = true;

    companions_drop_taken_over(d);
    if (m->unit[0] == '\0') /* systemd has not answered yet. */
        return;
    const char **units = gate_borrowers(d, m->unit);
    /* A stop renews the shared permit, which must not let a half-done start go on. */
    if (*units != NULL && !cancel_start(d, m, m->unit))
        return;
    for (const char **unit = units; *unit != NULL; unit++)
        if (!cancel_start(d, m, *unit))
            return;
    for (const char **unit = units; *unit != NULL; unit++)
        are_down &= stop_companion(d, m, *unit);
    if (are_down)
        drop_companion_undo_holds(d);
}
