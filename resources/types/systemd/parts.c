#include "resources/types/systemd/parts.h"

#include <errno.h>
#include <poll.h>

#include "base/array.h"
#include "resources/types/systemd/companions.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/handover.h"

enum { POLL_MS = 20 };

static struct hold undo_of_parts(const struct driver *d)
{
    struct hold hold = {.kind = HOLD_UNDO};

    hold.undo.limit_ms = driver_number(d, "StopTimeout");
    hold.undo.note = UNDO_OF_PARTS;
    return hold;
}

bool parts_may_include(const char *unit)
{
    struct arena a = {0};
    bool is_resource = gate_exists(unit, &a);

    arena_release(&a);
    return !is_resource;
}

/* Get the part number `at`; NULL after the last. A resource that only requires the unit is no part:
 * it has its own guardian, and its own policy for failures. */
static const char *part_at(const struct service *s, unsigned at)
{
    const char **const lists[] = {s->consists_of, s->propagates_stop_to, s->required_by,
                                  s->requisite_of, s->bound_by};

    for (size_t i = 0; i < COUNT(lists); i++)
        for (const char **name = lists[i]; *name != NULL; name++)
            if ((lists[i] == s->consists_of || parts_may_include(*name)) && at-- == 0)
                return *name;
    return NULL;
}

void parts_update_hold(struct driver *d, const struct service *s)
{
    const struct hold hold = undo_of_parts(d);
    struct service counted = *s;

    counted.bound_by = service_is_up(s) ? (const char *[]){NULL} : s->bound_by;
    if (part_at(&counted, 0) != NULL)
        holds_take(d->holds, &hold);
    else
        holds_drop_one(d->holds, &hold);
}

bool parts_are_held(const struct driver *d)
{
    struct hold hold;

    for (unsigned at = 0; holds_next(d->holds, HOLD_UNDO, &at, &hold);)
        if (hold.undo.note == UNDO_OF_PARTS)
            return true;
    return false;
}

/* Wait for the units that systemd passes the job on to as well: a target stops before its own
 * parts. Returns false if the deadline has passed. */
static bool await_part_stop(struct driver *d, struct manager *m, const char *part, unsigned depth)
{
    enum { DEPTH_MAX = 3 }; /* Units may be parts of each other. */
    struct service s;
    int rc;

    while ((rc = service_read(m, part, &d->call, &s)) == 0 && s.job != 0 && !service_is_down(&s))
        poll(NULL, 0, POLL_MS);
    if (rc < 0 || depth == DEPTH_MAX)
        return rc != -ETIMEDOUT;
    for (unsigned at = 0; (part = part_at(&s, at)) != NULL; at++)
        if (!await_part_stop(d, m, part, depth + 1))
            return false;
    return true;
}

void parts_stop(struct driver *d, struct manager *m, const struct service *s)
{
    const struct hold hold = undo_of_parts(d);
    const char *part;

    if (!parts_are_held(d))
        return;
    /* At a shutdown an ordinary job may wait for the handover, which waits for this stop. */
    const char *mode = handover_has_begun(m, &d->call) ? "ignore-dependencies" : "replace";
    for (unsigned at = 0; (part = part_at(s, at)) != NULL; at++)
        /* A part with RefuseManualStop= takes only a job that is passed on. */
        if (manager_invoke(m, "StopUnit", "ss", part, mode) < 0)
            manager_invoke(m, "StopUnit", "ss", s->id, mode);
    for (unsigned at = 0; (part = part_at(s, at)) != NULL; at++) {
        if (!await_part_stop(d, m, part, 0)) {
            driver_log("%s or one of its parts has not stopped with %s: see `systemctl list-jobs`",
                       part, s->id);
            return;
        }
    }
    holds_drop_one(d->holds, &hold);
}
