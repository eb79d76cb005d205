#include "resources/types/systemd/timer_gate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/types/systemd/handover.h"
#include "resources/types/systemd/runtime_file.h"
#include "resources/types/systemd/steps/step_gate.h"

#define DROP_IN "zz-holdfast-timer.conf"

/* Opening a FIFO read-only would wait for a writer, so the shell briefly opens it for both. */
static const char admit_text[] =
    "[Unit]\n"
    "Description=Holdfast's admission of a run of %i.service\n"
    "DefaultDependencies=no\n"
    "StartLimitIntervalSec=0\n"
    "CollectMode=inactive-or-failed\n"
    "ConditionPathExists=" PERMITS "/%i.service.fifo\n"
    "[Service]\n"
    "Type=oneshot\n"
    "SuccessExitStatus=SIGTERM\n"
    "ExecStart=/bin/sh -c 'exec 3<>\"$$0.fifo\" <\"$$0.fifo\" 3>&-; \\\n"
    "    until test -e \"$$0.start\"; do read -r line || exit 0; done' " PERMITS "/%i.service\n";

static int fifo = -1; /* Static is safe: each driver process serves one timer. */

const char *timer_helper_unit_name(struct driver *d, const char *service)
{
    return arena_printf(&d->call, ADMIT "%s", service);
}

static bool add_drop_in(struct driver *d, const char *unit, const char *text)
{
    const char *dir = arena_printf(&d->call, RUNTIME_UNITS "/%s.d", unit);

    return (mkdir(dir, 0755) == 0 || errno == EEXIST) &&
           runtime_file_write(arena_printf(&d->call, "%s/" DROP_IN, dir), text, &d->call);
}

static bool timer_drop_in_is_loaded(const struct service *s)
{
    for (const char **path = s->drop_in_paths; *path != NULL; path++)
        if (strstr(*path, "/" DROP_IN) != NULL)
            return !s->need_daemon_reload;
    return false;
}

int timer_load_drop_ins(struct driver *d, struct manager *m, const char *timer,
                        struct service *service)
{
    /* ExecCondition only removes the start permit file. With "-", a failed rm skips no run. */
    static const char service_text[] =
        "[Unit]\nWants=" ADMIT "%n\nAfter=" ADMIT "%n\n"
        "[Service]\nExecCondition=-+/bin/rm -f " PERMITS "/%n.start\n";
    const char *timer_text = arena_printf(
        &d->call, "[Unit]\nAssertPathExists=%s\nBefore=%s\n[Timer]\nRemainAfterElapse=yes\n",
        permit_path(d, service->id, "fifo"), handover_helper_unit_name(&d->call));
    struct service loaded;

    if (!runtime_file_write(RUNTIME_UNITS "/" ADMIT ".service", admit_text, &d->call) ||
        !add_drop_in(d, service->id, service_text) || !add_drop_in(d, timer, timer_text)) {
        snprintf(m->error, sizeof m->error, "cannot write a drop-in: %s", strerror(errno));
        return -EIO;
    }
    int rc = unit_load_drop_in(d, m, service, GATE_OWN);

    rc = rc < 0 ? rc : service_read(m, timer, &d->call, &loaded);
    if (rc < 0 || (timer_drop_in_is_loaded(service) && timer_drop_in_is_loaded(&loaded)))
        return rc;
    return manager_invoke(m, "Reload", "");
}

bool timer_intercept_starts(struct driver *d, const char *service)
{
    const char *path = permit_path(d, service, "fifo");
    struct stat found;

    /* The helper unit's shell creates a regular file if the FIFO has just been removed. */
    if (fifo < 0 && stat(path, &found) == 0 && !S_ISFIFO(found.st_mode))
        unlink(path);
    if (fifo < 0 && (mkfifo(path, 0600) == 0 || errno == EEXIST))
        fifo = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    return fifo >= 0;
}

bool timer_is_managed(struct driver *d, const char *service)
{
    return access(permit_path(d, service, "fifo"), F_OK) == 0;
}

void timer_stop_intercepting(struct driver *d, const char *service)
{
    unlink(permit_path(d, service, "fifo"));
}

bool timer_allow_one_start(struct driver *d, const char *service)
{
    struct hold hold = {.kind = HOLD_PERMIT};

    hold.permit.forbids_suspension = true;
    snprintf(hold.path, sizeof hold.path, "%s", permit_path(d, service, "exec"));
    return holds_add(d->holds, &hold) && unit_allow_start(d, service) && write(fifo, "\n", 1) == 1;
}

bool timer_start_is_allowed(struct driver *d, const char *service)
{
    return access(permit_path(d, service, "start"), F_OK) == 0;
}

void timer_block_starts(struct driver *d)
{
    struct hold hold;

    for (unsigned at = 0; holds_next(d->holds, HOLD_PERMIT, &at, &hold);)
        unlink(hold.path);
}
