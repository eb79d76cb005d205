#include "resources/types/systemd/parts.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "resources/types/systemd/companions.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/handover.h"

enum { POLL_MS = 20, REACHED_MAX = 256 };

static struct hold make_dependent_units_record(const struct driver *d)
{
    struct hold hold = {.kind = HOLD_UNDO};

    hold.undo.limit_ms = driver_number(d, "StopTimeout");
    hold.undo.note = UNDO_OF_PARTS;
    return hold;
}

bool unit_is_not_a_resource(const char *unit)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool is_resource = unit_has_drop_in(unit, &a);

    return !is_resource;
}

/* Get the `at`-th unit that stops along with `s`; NULL after the last. */
static const char *stopped_unit_at(const struct service *s, unsigned at, bool with_resources)
{
    const char **const lists[] = {s->consists_of, s->propagates_stop_to, s->required_by,
                                  s->requisite_of, s->bound_by};

    for (size_t i = 0; i < COUNT(lists); i++)
        for (const char **name = lists[i]; *name != NULL; name++)
            if ((with_resources || lists[i] == s->consists_of || unit_is_not_a_resource(*name)) &&
                at-- == 0)
                return *name;
    return NULL;
}

/* A resource that only requires `s` is skipped: it has its own guardian process and its own failure
 * policy. */
static const char *dependent_unit_at(const struct service *s, unsigned at)
{
    return stopped_unit_at(s, at, false);
}

bool stop_reaches_unit_of_cluster(struct driver *d, struct manager *m, const struct service *s)
{
    const char *reached[REACHED_MAX] = {s->id}, *name;
    struct service one;

    for (unsigned next = 0, count = 1; next < count; next++) {
        if (access(permit_path(d, reached[next], "exec"), F_OK) == 0 ||
            service_read(m, reached[next], &d->call, &one) < 0)
            return true;
        for (unsigned at = 0; (name = stopped_unit_at(&one, at, true)) != NULL; at++) {
            unsigned known = 0;

            while (known < count && strcmp(reached[known], name) != 0)
                known++;
            if (known == REACHED_MAX)
                return true;
            if (known == count)
                reached[count++] = name;
        }
    }
    return false;
}

void update_dependent_units_record(struct driver *d, const struct service *s)
{
    const struct hold hold = make_dependent_units_record(d);
    struct service counted = *s;

    counted.bound_by = service_is_up(s) ? (const char *[]){NULL} : s->bound_by;
    if (dependent_unit_at(&counted, 0) != NULL)
        holds_add(d->holds, &hold);
    else
        holds_drop_one_record(d->holds, &hold);
}

bool has_dependent_units_record(const struct driver *d)
{
    struct hold hold;

    for (unsigned at = 0; holds_next(d->holds, HOLD_UNDO, &at, &hold);)
        if (hold.undo.note == UNDO_OF_PARTS)
            return true;
    return false;
}

/* Also wait for the units to which systemd propagates the stop: a target stops before the units
 * that are PartOf= it. Returns false if the deadline has passed. */
static bool await_unit_stop(struct driver *d, struct manager *m, const char *part, unsigned depth)
{
    enum { DEPTH_MAX = 3 }; /* Units may be PartOf= each other. */
    struct service s;
    int rc;

    while ((rc = service_read(m, part, &d->call, &s)) == 0 && s.job != 0 && !service_is_down(&s))
        poll(NULL, 0, POLL_MS);
    if (rc < 0 || depth == DEPTH_MAX)
        return rc != -ETIMEDOUT;
    for (unsigned at = 0; (part = dependent_unit_at(&s, at)) != NULL; at++)
        if (!await_unit_stop(d, m, part, depth + 1))
            return false;
    return true;
}

void stop_dependent_units(struct driver *d, struct manager *m, const struct service *s)
{
    const struct hold hold = make_dependent_units_record(d);
    const char *part;

    if (!has_dependent_units_record(d))
        return;
    /* At shutdown an ordinary stop job may wait for Holdfast's exit, which waits for this stop. */
    const char *mode = holdfast_is_stopping(m, &d->call) ? "ignore-dependencies" : "replace";
    for (unsigned at = 0; (part = dependent_unit_at(s, at)) != NULL; at++)
        /* A unit with RefuseManualStop= accepts only a stop propagated from `s`. */
        if (manager_invoke(m, "StopUnit", "ss", part, mode) < 0)
            manager_invoke(m, "StopUnit", "ss", s->id, mode);
    for (unsigned at = 0; (part = dependent_unit_at(s, at)) != NULL; at++) {
        if (!await_unit_stop(d, m, part, 0)) {
            driver_log("%s or a dependent unit has not stopped with %s: see `systemctl list-jobs`",
                       part, s->id);
            return;
        }
    }
    holds_drop_one_record(d->holds, &hold);
}
