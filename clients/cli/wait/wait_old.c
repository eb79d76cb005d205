/* COMPAT(level 3): evaluates a call by the present state, if the node has no outcome of it: nodes
 * of 0.1.0 have none.
 *
 * A service that cannot report when it is ready is Online as soon as it has been started, even if
 * it exits a moment later. So it must stay Online for as long as newer nodes would watch it. */
#include <string.h>

#include "base/clock.h"
#include "clients/cli/output/output.h"
#include "clients/cli/wait/wait.h"

/* Returns whether the cluster is about to restart the object or to fail it over. */
static bool will_recover(const struct value *object)
{
    return value_is_true(object, "recovers") || value_get_map(object, "recovery") != NULL;
}

/* Get the run of a resource that must stay Online for a while, because it has no readiness check
 * and this operation or a later one started it; otherwise 0. A run's number is the index at which
 * the resource last began to start or stop. */
static uint64_t run_to_watch(const struct wait *w, const struct value *resource)
{
    bool tells_ready = true;
    uint64_t run = value_number(resource, "operation");

    value_get_bool(resource, "tells_ready", &tells_ready);
    if (tells_ready || run < w->operation)
        return 0;
    return field_equals(resource, "state", "Online") ? run : 0;
}

static uint64_t watch_time_ms(const struct wait *w)
{
    return strcmp(w->change->want, "Online") == 0 ? START_WATCH_MS : MOVE_WATCH_MS;
}

/* Returns whether all services have stayed Online for long enough. A restart between two polls
 * begins a run with a higher number, so it is enough to compare the newest one. */
static bool services_are_stable(struct wait *w, const struct value *object)
{
    uint64_t now_ms = clock_boot_ms(), newest = run_to_watch(w, object);

    VALUE_EACH (resource, value_get(object, "resources")) {
        uint64_t run = run_to_watch(w, resource);
        newest = run > newest ? run : newest;
    }
    if (newest != w->watched_run) {
        w->watched_run = newest;
        w->watched_ms = newest != 0 ? now_ms : 0;
    }
    return newest == 0 || now_ms - w->watched_ms >= watch_time_ms(w) ||
           (w->cli->deadline_ms != 0 && now_ms + WAIT_POLL_MS >= w->cli->deadline_ms);
}

/* If another operation has begun meanwhile, wait for that one too, and take its final state. */
bool wait_is_over_by_state(struct wait *w, struct arena *a, const struct value *object)
{
    uint64_t running = value_number(value_get(object, "operation"), "id");

    if (strcmp(w->change->want, "Offline") == 0 && value_is_true(object, "may_still_run"))
        return false;
    if (!group_is_settled(a, object) || (running != 0 && running == w->operation))
        return false;
    if (wait_goal_is_reached(w, a, object))
        return services_are_stable(w, object);
    /* A service that is Online on the wrong node must also stay Online for a while. Otherwise the
     * report would suggest that the service is safe on that node. */
    return !will_recover(object) &&
           (field_equals(object, "state", "Failed") || services_are_stable(w, object));
}
