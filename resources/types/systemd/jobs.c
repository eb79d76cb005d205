#include "resources/types/systemd/jobs.h"

#include <sys/param.h>
#include <time.h>

#include "base/error.h"

enum { PROGRESS_MS = 500, SLOW_RESTART_MS = 10000 };
enum { TOPIC_RESTART = DRIVER_TOPICS - 1 };

void jobs_extend_start_deadline(struct driver *d, struct manager *m, const char *unit)
{
    static uint64_t due_ms;
    uint64_t now_ms = driver_clock_ms();

    if (now_ms < due_ms || now_ms >= m->deadline_ms)
        return;
    due_ms = now_ms + PROGRESS_MS;
    if (!type_has(d->type, d->properties, "StartTimeout"))
        manager_set_timeout(m, driver_number(d, "StartTimeout"));
    driver_progress((uint32_t)(m->deadline_ms - now_ms), "systemd to start %s", unit);
}

void on_unit_changed(struct manager *m, sd_bus_message *signal)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct service s;

    if (sd_bus_message_skip(signal, "s") >= 0 && service_parse(signal, &a, &s) >= 0 &&
        s.active_state[0] != '\0') {
        m->has_exited |= m->is_idle && !service_is_up(&s);
        m->is_idle = service_is_up_without_job(&s);
    }
}

static uint64_t ms_since(uint64_t at_us)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return ((uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000 - at_us) / 1000;
}

enum driver_outcome check_unit_restart(struct driver *d, const struct service *s, bool restarts)
{
    /* StopTimeout limits "deactivating"; StartTimeout all else, even a wait for other units. */
    bool stops = strcmp(s->active_state, "deactivating") == 0;
    const char *limit = stops ? "StopTimeout" : "StartTimeout";
    uint64_t phase_ms =
        ms_since(stops ? s->active_exit_us : MAX(s->inactive_enter_us, s->inactive_exit_us));

    if (restarts && ms_since(s->active_exit_us) >= SLOW_RESTART_MS)
        driver_report_notice(TOPIC_RESTART, NOTICE_WARNING,
                             "systemd is restarting or stopping %s, which is still %s: see "
                             "`systemctl list-jobs` on %s",
                             s->id, s->active_state, d->node);
    else
        driver_drop_notice(TOPIC_RESTART);
    if (!restarts || !type_has(d->type, d->properties, limit) || phase_ms < driver_number(d, limit))
        return DRIVER_DONE;
    return driver_fail(ERROR_RESOURCE_CALL_TIMED_OUT,
                       "%s was stopped or restarted outside of the cluster, and is still %s (%s) "
                       "after %s",
                       s->id, s->active_state, s->sub_state, limit);
}
