/* COMPAT(level 3): decides from the present state whether an operation has finished, since nodes of
 * 0.1.0 record no outcomes.
 *
 * A service that cannot report when it is ready is Online as soon as it has been started, even if
 * it exits a moment later. So it must stay Online for as long as newer nodes would watch it. */
#include <string.h>

#include "base/clock.h"
#include "clients/cli/wait/wait.h"

static bool object_will_be_recovered(const struct value *object)
{
    return value_is_true(object, "recovers") || value_get_map(object, "recovery") != NULL;
}

/* Get the run number of a resource that must stay Online for a while, because it has no readiness
 * check and this or a later operation started it; otherwise 0. The run number is the log index at
 * which the resource last began to start or stop. */
static uint64_t start_index_if_no_ready_check(const struct wait *w, const struct value *resource)
{
    bool tells_ready = true;
    uint64_t run = value_number(resource, "operation");

    value_get_bool(resource, "tells_ready", &tells_ready);
    if (tells_ready || run < w->operation)
        return 0;
    return field_equals(resource, "state", "Online") ? run : 0;
}

static uint64_t required_uptime_ms(const struct wait *w)
{
    return strcmp(w->change->want, "Online") == 0 ? START_WATCH_MS : MOVE_WATCH_MS;
}

/* Returns whether all services have stayed Online for long enough. A restart between two polls
 * raises a resource's run number, so it is enough to compare the highest number. */
static bool services_are_stable(struct wait *w, const struct value *object)
{
    uint64_t now_ms = clock_boot_ms(), newest = start_index_if_no_ready_check(w, object);

    VALUE_EACH (resource, value_get(object, "resources")) {
        uint64_t run = start_index_if_no_ready_check(w, resource);
        newest = run > newest ? run : newest;
    }
    if (newest != w->watched_run) {
        w->watched_run = newest;
        w->watched_ms = newest != 0 ? now_ms : 0;
    }
    return newest == 0 || now_ms - w->watched_ms >= required_uptime_ms(w) ||
           (w->cli->deadline_ms != 0 && now_ms + WAIT_POLL_MS >= w->cli->deadline_ms);
}

/* If another operation has begun meanwhile, wait for it too, and use the state after it. */
bool object_state_shows_completion(struct wait *w, struct arena *a, const struct value *object)
{
    uint64_t running = value_number(value_get(object, "operation"), "id");

    if (strcmp(w->change->want, "Offline") == 0 && value_is_true(object, "may_still_run"))
        return false;
    if (!group_is_settled(a, object) || (running != 0 && running == w->operation))
        return false;
    if (wait_goal_is_reached(w, a, object))
        return services_are_stable(w, object);
    /* Also check the stability of a service that is Online on another node than requested.
     * Otherwise the command could report it as running there just before it fails. */
    return !object_will_be_recovered(object) &&
           (field_equals(object, "state", "Failed") || services_are_stable(w, object));
}
