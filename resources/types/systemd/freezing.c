#include "resources/types/systemd/freezing.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/driver/shared_storage.h"
#include "resources/driver/standby_question.h"
#include "resources/types/systemd/parts.h"

/* A service notifies twice in each WatchdogSec, so this outlasts the default SuspendTimeout. */
enum { LONG_WATCHDOG_US = 60 * 1000 * 1000 };

static const char *why_never_suspendable(const struct driver *d, const struct service *s,
                                         bool has_unheld_process)
{
    if (!service_is_up(s))
        return "the unit is not active";
    if (driver_in_maintenance())
        return "the unit may be started manually";
    if (parts_are_held(d))
        return "units with PartOf= or Requires= on it would keep running";
    if (holds_find(d->holds, HOLD_UNDO, NULL))
        return "only a stop command undoes the unit's start";
    if (has_unheld_process || holds_find(d->holds, HOLD_PROCESS, NULL))
        return "a process has left the unit's cgroup";
    return NULL;
}

static const char *why_only_on_request(const struct service *s)
{
    if (service_runs_command_after_kill(s))
        return "the unit's stop commands could run after another node has taken over";
    if (s->bound_by[0] != NULL) /* After a kill, systemd stops those units. */
        return "units with BindsTo= on it would keep running";
    if (s->delegate) /* cgroup_seal() leaves them where they are. */
        return "systemd could thaw the processes in the unit's own cgroups (Delegate=)";
    if (s->watchdog_us != 0 && s->watchdog_us < LONG_WATCHDOG_US)
        return "systemd would abort the frozen unit after its WatchdogSec";
    return NULL;
}

void freezing_report_unit(struct driver *d, const struct service *s, bool has_unheld_process)
{
    struct suspendability r = {SUSPEND_NEVER, why_never_suspendable(d, s, has_unheld_process)};

    if (r.why == NULL)
        r = (struct suspendability){SUSPEND_ON_REQUEST, why_only_on_request(s)};
    if (r.why == NULL)
        r = shared_storage_rate(s->main_pid != 0 ? (pid_t)s->main_pid : getpid(), &d->call);
    driver_report_suspendable(r.rating, r.why);
}

enum driver_outcome freezing_check_watchdog(const struct driver *d, const struct service *s)
{
    uint64_t safe_s = s->watchdog_us / 2 / 1000000;

    if (s->watchdog_us < LONG_WATCHDOG_US ||
        value_number(d->question, "suspend_ms") <= safe_s * 1000)
        return DRIVER_DONE;
    return driver_fail(ERROR_TIMEOUT,
                       STANDBY_RISK
                       "systemd may abort %s after %" PRIu64 " s of a suspension: "
                       "lower SuspendTimeout to that, or raise the unit's WatchdogSec=",
                       s->id, safe_s);
}
